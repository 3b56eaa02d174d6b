// A small orchestrator with the public names of ThemisDB's, and its behaviour where that matters to a lock:
// - each copy of a schedule has a random ID, which is the lock's key, and names need not be unique;
// - it locks before it checks the window, asks for the holder after each refusal, and releases without a result;
// - the default TTL is the maintenance window, here four hours, and 30 s;
// - a cancellation is noticed between tasks, and leaves last_run_state stale, or "success" if it came during the last task;
// - a task's exception releases the lock while it unwinds the stack, and leaves the job running for good, without a message;
// - a task without a handler is left out, and the job then ends as skipped, with a progress of 100 and last_run_state "success";
// - stop() cancels all jobs, and waits for them; scheduler.hpp has the threads;
// - no mutex that the adapter needs is held while the lock is called, and none is recursive.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <shared_mutex>
#include <string>
#include <vector>

namespace themis::maintenance
{

struct IDistributedLock {
    virtual ~IDistributedLock() = default;
    [[nodiscard]] virtual bool tryAcquire(const std::string &key, std::int64_t ttl_ms) = 0;
    virtual void release(const std::string &key) = 0;
    [[nodiscard]] virtual std::string getHolderNodeId(const std::string &key) const = 0;
    [[nodiscard]] virtual std::string nodeId() const = 0;
};

enum class MaintenanceTaskType { MVCC_CLEANUP, STORAGE_COMPACTION };

struct IMaintenanceTaskHandler {
    virtual ~IMaintenanceTaskHandler() = default;
    [[nodiscard]] virtual std::string execute(const std::string &job_id, MaintenanceTaskType task_type) = 0;
    [[nodiscard]] virtual std::string handlerName() const = 0;
};

enum class MaintenanceJobState { PENDING, RUNNING, SUCCEEDED, FAILED, CANCELLED, SKIPPED };

struct MaintenanceScheduleEntry {
    std::string id, name, description, tenant_id, cron_expression, last_run_state, last_job_id;
    std::vector<MaintenanceTaskType> tasks;
    bool enabled = true, enforce_window = true;
    int window_start_hour = 2, window_end_hour = 6;
    std::int64_t lock_ttl_ms = 0, created_at_ms = 0;
};

struct OrchestratorJob {
    std::string id, schedule_id, error_message;
    MaintenanceJobState state = MaintenanceJobState::RUNNING;
    double progress_pct = 0;
    std::int64_t started_at_ms = 0;
    bool forced = false;
};

class Orchestrator
{
  public:
    using State = MaintenanceJobState;
    using Task = std::function<std::string()>; // returns an error, or nothing; null if it has no handler

    std::function<void(const std::string &line)> debug = [](const std::string &) {};
    std::function<void()> onCancel = [] {};

    void stop()
    {
        isRunning_ = false;
        for (const OrchestratorJob &job : listJobs(true)) {
            cancelJob(job.id);
        }
        const std::scoped_lock idle(gate_);
    }

    bool isRunning() const noexcept
    {
        return isRunning_;
    }

    void setDistributedLock(std::shared_ptr<IDistributedLock> lock)
    {
        lock_ = std::move(lock);
    }

    void registerTaskHandler(MaintenanceTaskType type, std::shared_ptr<IMaintenanceTaskHandler> handler)
    {
        handlers_[type] = std::move(handler);
    }

    Task taskOf(MaintenanceTaskType type) const
    {
        return [handler = handlers_.at(type), type] { return handler->execute("", type); };
    }

    std::string createSchedule(MaintenanceScheduleEntry entry)
    {
        const std::scoped_lock guard(mutex_);
        entry.id = randomId();
        entry.created_at_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
        schedules_[entry.id] = entry;
        return entry.id;
    }

    void deleteSchedule(const std::string &id)
    {
        const std::scoped_lock guard(mutex_);
        schedules_.erase(id);
    }

    std::optional<MaintenanceScheduleEntry> getSchedule(const std::string &id) const
    {
        const std::scoped_lock guard(mutex_);
        return schedules_.count(id) != 0 ? std::optional(schedules_.at(id)) : std::nullopt;
    }

    std::vector<MaintenanceScheduleEntry> listSchedules() const
    {
        const std::scoped_lock guard(mutex_);
        std::vector<MaintenanceScheduleEntry> schedules;
        for (const auto &[id, schedule] : schedules_) {
            schedules.push_back(schedule);
        }
        return schedules;
    }

    std::optional<OrchestratorJob> getJob(const std::string &id) const
    {
        const std::scoped_lock guard(mutex_);
        return jobs_.count(id) != 0 ? std::optional(jobs_.at(id)) : std::nullopt;
    }

    std::vector<OrchestratorJob> listJobs(bool onlyActive) const
    {
        const std::scoped_lock guard(mutex_);
        std::vector<OrchestratorJob> jobs;
        for (const auto &[id, job] : jobs_) {
            if (!onlyActive || job.state == State::RUNNING) {
                jobs.push_back(job);
            }
        }
        return jobs;
    }

    void cancelJob(const std::string &id)
    {
        const std::scoped_lock guard(mutex_);
        if (jobs_.at(id).state == State::RUNNING) {
            jobs_.at(id).state = State::CANCELLED;
            onCancel();
        }
    }

    // Runs on the caller's thread, and returns the job's final state.
    State execute(OrchestratorJob job, bool isInWindow, const std::vector<Task> &tasks)
    {
        const std::shared_lock busy(gate_);
        job.id = randomId();
        {
            const std::scoped_lock guard(mutex_);
            jobs_[job.id] = job;
        }
        const std::int64_t ttlMs = getSchedule(job.schedule_id)->lock_ttl_ms;
        if (!lock_->tryAcquire(job.schedule_id, ttlMs > 0 ? ttlMs : 4 * 3600000 + 30000)) {
            const std::string holder = lock_->getHolderNodeId(job.schedule_id);
            debug("schedule " + job.schedule_id + " skipped — lock held by peer " +
                  (holder.empty() ? "<unknown>" : holder));
            finish(job, State::SKIPPED, "");
            return State::SKIPPED;
        }
        try {
            const Releaser releaser{*lock_, job.schedule_id};
            isInWindow ? runTasks(job, tasks) : finish(job, State::SKIPPED, "not in the window");
        } catch (...) { // as the task scheduler, which calls the orchestrator
        }
        return getJob(job.id)->state;
    }

  private:
    struct Releaser {
        IDistributedLock &lock;
        std::string key;
        ~Releaser()
        {
            lock.release(key);
        }
    };

    static std::string randomId()
    {
        std::random_device random;
        return std::to_string(random()) + "-" + std::to_string(random());
    }

    void runTasks(OrchestratorJob job, const std::vector<Task> &tasks)
    {
        std::string errors;
        bool lacksHandler = false;
        for (const Task &task : tasks) {
            if (getJob(job.id)->state == State::CANCELLED) {
                return;
            }
            if (task) {
                errors += task();
            } else {
                lacksHandler = true;
            }
        }
        job.progress_pct = 100;
        if (!errors.empty()) {
            finish(job, State::FAILED, errors);
        } else if (lacksHandler) {
            finish(job, State::SKIPPED, "a task has no handler");
        } else {
            finish(job, State::SUCCEEDED, "");
        }
    }

    void finish(const OrchestratorJob &job, State state, const std::string &error)
    {
        const std::scoped_lock guard(mutex_);
        if (OrchestratorJob &stored = jobs_.at(job.id); stored.state != State::CANCELLED) {
            stored.state = state;
            stored.error_message = error;
            stored.progress_pct = job.progress_pct;
        }
        if (const auto schedule = schedules_.find(job.schedule_id); schedule != schedules_.end()) {
            schedule->second.last_job_id = job.id;
            schedule->second.last_run_state = state == State::FAILED    ? "failed"
                                              : job.progress_pct == 100 ? "success"
                                                                        : "skipped";
        }
    }

    std::atomic<bool> isRunning_{true};
    std::shared_mutex gate_; // each job holds a share, so that stop() can wait for all
    mutable std::mutex mutex_;
    std::map<std::string, MaintenanceScheduleEntry> schedules_;
    std::map<std::string, OrchestratorJob> jobs_;
    std::map<MaintenanceTaskType, std::shared_ptr<IMaintenanceTaskHandler>> handlers_;
    std::shared_ptr<IDistributedLock> lock_; // destroyed before the schedules
};

} // namespace themis::maintenance
