// baton as the distributed lock of ThemisDB's maintenance orchestrator. C++17, header only; links libbaton.
//
//     #include <baton/themisdb.hpp>
//     baton::themisdb::attach(orchestrator, "http://10.0.0.1:7420,http://10.0.0.2:7420,http://10.0.0.3:7420");
//
// Each firing of a schedule then runs on one node, its result is recorded, and a job that loses its lock is cancelled.
// With Options::eachHost it runs on every node in turn. docs/guides/themisdb.md has the details.
//
// The orchestrator's types are template parameters, so no header of ThemisDB is needed before this one. The adapter calls
// getSchedule, listSchedules, listJobs, getJob, cancelJob and isRunning: inside its own methods, and from a renewal thread between
// tryAcquire and the end of release. The orchestrator holds none of its mutexes when it calls those methods.
#ifndef BATON_THEMISDB_HPP
#define BATON_THEMISDB_HPP

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <optional>
#include <set>
#include <thread>

#include "baton.hpp"
#include "baton/themisdb_cron.hpp"
#include "baton/themisdb_handler.hpp"
#include "baton/themisdb_names.hpp"
#include "baton/themisdb_reports.hpp"
#include "baton/themisdb_waiters.hpp"
#include "baton/themisdb_zone.hpp"

namespace baton::themisdb
{

// The schedule of which Options::estimateMs or Options::eachHost is asked.
struct Schedule {
    std::string id; // of this node's copy
    std::string tenant;
    std::string name;
};

// How the nodes take turns at a schedule that runs on each of them.
struct EachHost {
    std::uint64_t parallel = 1; // nodes at a time, or BATON_PARALLEL_ALL
    std::uint64_t pauseMs = 0;  // for a node to settle before its slot goes to the next
    std::string onError{};      // "stop" or "continue"; empty: "stop", except with BATON_PARALLEL_ALL
    std::string group{};        // of schedules that share slots, pause and halt; Options::prefix goes before it
};

struct Options {
    std::string nodeId;               // unique among the nodes; empty: the host name
    std::string tokenFile;            // empty: none
    std::string caFile;               // empty: the system's CAs
    std::string prefix = "themisdb:"; // of lock names; ThemisDB clusters that share a service need different ones
    std::string timezone;             // IANA name of the process's local zone; empty: from TZ or /etc/localtime
    std::uint64_t attempts = 1;       // starts per firing
    std::uint64_t timeoutMs = 700;    // of each request, over all endpoints
    std::uint64_t minTtlMs = 30000;   // shorter TTLs are raised, so that a lock survives a leader election
    std::uint64_t lateMs = 86400000;  // how long after a firing's minute a job that isn't forced still belongs to it
    std::uint64_t shutdownMs = 5000;  // how long the destructor, or exit, waits for results that are still unsent
    // Gets warnings and errors, but no skips: the orchestrator logs those. Called on any thread, one at a time, until the
    // orchestrator is destroyed, and must not throw. Default: standard error.
    std::function<void(baton_level level, const char *line)> log;
    // How long a job of the schedule takes; 0: unknown. The TTL is then at least 30 s longer, and replaces ThemisDB's default.
    // Called before each request for a lock, on the job's thread, and must not throw.
    std::function<std::uint64_t(const Schedule &schedule)> estimateMs = nullptr;
    // A value runs the schedule on every node in turn, and std::nullopt on one. Called like estimateMs.
    std::function<std::optional<EachHost>(const Schedule &schedule)> eachHost = nullptr;
    // How many jobs may wait for their turn at a time. Keep it below the scheduler's max_concurrent_tasks, which is 4 by default.
    std::uint64_t maxWaiting = 3;
};

namespace detail
{

// How a job ended.
struct Ending {
    baton_outcome outcome;
    std::string message;
    const char *reason = nullptr;
};

constexpr std::uint64_t marginMs = 30000;             // of a TTL beyond the estimate
constexpr std::int64_t sendableMs = INT64_C(1) << 40; // longer than any TTL of the service
constexpr std::int64_t rollingTtlMs = 60000; // replaces ThemisDB's default, with which a crash would block the round

// What to lock, and for which firing.
struct Plan {
    std::string name;
    std::string sharedName; // empty, or a second lock to take for the occurrence: see Lock::sharesFiring
    std::string cron;       // in baton's dialect; empty: no timetable
    std::string occurrence; // empty: a plain lock
    bool isLate = false;    // the job started after its firing's minute, so it may come from triggerNow
    std::int64_t ttlMs = 0;
    std::uint64_t estimateMs = 0;
    std::int64_t plannedMs = 0; // with an occurrence: the firing and the job's start, since 1970
    std::int64_t startedMs = 0;
    std::optional<EachHost> eachHost;
    std::function<bool()> wantsTurn;  // whether to keep waiting for this node's turn; empty: the job doesn't wait
    std::function<bool()> isStopping; // with wantsTurn: whether the node shuts down
};

// Bounded, so that adding it to a time point cannot overflow.
inline std::chrono::milliseconds durationOf(std::uint64_t ms)
{
    return std::chrono::milliseconds(std::min<std::uint64_t>(ms, UINT32_MAX));
}

// The scheduler retries a schedule throughout its minute, so equal lines are logged once a minute.
class Log
{
  public:
    explicit Log(decltype(Options::log) sink) : sink_(sink ? std::move(sink) : toStandardError)
    {
    }

    void write(baton_level level, const std::string &line)
    {
        const auto now = std::chrono::steady_clock::now();
        const std::lock_guard<std::mutex> guard(mutex_);
        for (auto seen = recent_.begin(); seen != recent_.end();) {
            seen = now - seen->second > std::chrono::minutes(1) ? recent_.erase(seen) : std::next(seen);
        }
        if (recent_.emplace(line, now).second) {
            sink_(level, line.c_str());
        }
    }

  private:
    static void toStandardError(baton_level, const char *line)
    {
        (void)std::fprintf(stderr, "baton: %s\n", line);
    }

    std::mutex mutex_;
    decltype(Options::log) sink_;
    std::map<std::string, std::chrono::steady_clock::time_point> recent_;
};

// The locks of one node. It knows nothing of the orchestrator, which is being destroyed while the last reports are sent.
class Locks
{
  public:
    Locks(std::string endpoints, const Options &options)
        : log(options.log), options_(options), zone_(options.timezone.empty() ? localZone() : options.timezone),
          waiters_(options.maxWaiting), lock_(std::move(endpoints), options.nodeId, lockOptions()),
          reports_(durationOf(options.shutdownMs))
    {
    }

    // Empty if the lock is held now; else its holder, or in parentheses why there is none. `cancel` is called when the job must
    // stop, but not after report has begun. Clears the plan's shared name if the job may run without that lock.
    std::string acquire(Plan &plan, const std::function<void()> &cancel)
    {
        if (!plan.sharedName.empty()) {
            Plan shared = plan;
            shared.name = plan.sharedName;
            shared.cron.clear();
            if (const baton_result result = take(shared, cancel); result.status != BATON_OK) {
                if (!leavesFiringOpen(result)) {
                    return describe(result);
                }
                plan.sharedName.clear();
            }
        }
        const baton_result result = take(plan, cancel);
        if (result.status != BATON_OK && !plan.sharedName.empty()) {
            report({plan.sharedName}, {BATON_ABANDONED, ""});
        }
        return result.status == BATON_OK ? "" : describe(result);
    }

    // Waits for the responses for one timeout. After that the report continues in the background.
    void report(const std::vector<std::string> &names, const Ending &ending)
    {
        for (const std::string &name : names) {
            const std::lock_guard<std::mutex> guard(mutex_);
            cancels_[name] = nullptr;
        }
        reports_.run(
            [this, names, ending](const std::atomic<bool> &isOver) {
                for (const std::string &name : names) {
                    send(name, ending, isOver);
                }
            },
            durationOf(options_.timeoutMs));
    }

    const DistributedLock &lock() const
    {
        return lock_;
    }

    Log log;

  private:
    using Lines = std::vector<std::pair<baton_level, std::string>>;

    static constexpr std::uint64_t reportOvertimeMs = 600000;
    static constexpr std::uint64_t turnPollMs = 1000; // how soon a waiting job notices its cancellation
    static constexpr std::uint64_t stopPollMs = 100;  // and a shutdown

    // While this thread acquires, libbaton's lines wait here: a refused TTL is no error if the corrected one is accepted.
    static std::optional<Lines> &deferred()
    {
        static thread_local std::optional<Lines> lines;
        return lines;
    }

    baton::Options lockOptions()
    {
        baton::Options options;
        options.tokenFile = options_.tokenFile;
        options.caFile = options_.caFile;
        options.timeoutMs = options_.timeoutMs;
        options.renew = true;
        options.watch = [this](const std::string &name, baton_event event) {
            const std::lock_guard<std::mutex> guard(mutex_);
            const auto found = cancels_.find(name);
            if (event != BATON_RENEWED && found != cancels_.end() && found->second) {
                found->second();
            }
        };
        options.log = [this](baton_level level, const char *line) {
            if (level >= BATON_WARNING && deferred()) {
                deferred()->emplace_back(level, line);
            } else if (level >= BATON_WARNING) {
                log.write(level, line);
            }
        };
        return options;
    }

    baton_result take(const Plan &plan, const std::function<void()> &cancel)
    {
        {
            const std::lock_guard<std::mutex> guard(mutex_);
            if (!cancels_.emplace(plan.name, cancel).second) {
                baton_result own{};
                own.status = BATON_HELD;
                lock_.nodeId().copy(own.holder, sizeof own.holder - 1);
                return own;
            }
        }
        const baton_result result = plan.wantsTurn && plan.wantsTurn() ? awaitTurn(plan) : ask(plan, 0);
        if (result.status != BATON_OK) {
            forget(plan.name);
        }
        return result;
    }

    static bool mayGetTurn(const baton_result &result)
    {
        const std::string code = result.code;
        return code == "group_full" || code == "cooling_down" || isHalted(result) ||
               std::string(result.blocked_by) == "reboot";
    }

    static bool isHalted(const baton_result &result)
    {
        const std::string obstacle = result.blocked_by;
        return obstacle == "halt" || obstacle == "host_down";
    }

    // ThemisDB asks only during the firing's minute, and a round takes longer. So the job's thread waits here, also through an outage
    // that begins meanwhile. Even the first request waits, or it would overtake the nodes before it.
    baton_result awaitTurn(const Plan &plan)
    {
        Waiters::Waiter waiter(waiters_);
        std::optional<baton_result> refusal;
        while (plan.wantsTurn()) {
            const auto pollAt = std::chrono::steady_clock::now() + durationOf(turnPollMs);
            const std::optional<baton_result> result = askUnlessStopping(plan, waiter.hasPlace() ? turnPollMs : 0);
            if (!result) {
                break;
            }
            if (result->status == BATON_OK && !plan.wantsTurn()) { // a cancelled job would fail, and halt the others
                lock_.release(plan.name, BATON_ABANDONED);
                break;
            }
            if (mayGetTurn(*result)) {
                waiter.setAdvancing(!isHalted(*result));
            } else if (result->status != BATON_UNAVAILABLE || !refusal) {
                return *result;
            }
            refusal = result;
            if (!waiter.hasPlace()) {
                log.write(BATON_WARNING, "schedule " + scheduleOf(plan.name) +
                                             ": skipped instead of waiting for its turn, because " +
                                             std::to_string(options_.maxWaiting) +
                                             " other jobs wait: end their halts, spread the schedules, or raise "
                                             "Options::maxWaiting with the scheduler's max_concurrent_tasks");
                break;
            }
            std::this_thread::sleep_until(pollAt);
        }
        baton_result withdrawn{};
        withdrawn.status = BATON_REFUSED;
        std::string("withdrawn").copy(withdrawn.code, sizeof withdrawn.code - 1);
        return refusal.value_or(withdrawn);
    }

    // The scheduler joins this thread when it stops, and a request to a silent service lasts for its whole timeout. So a shutdown
    // leaves the request to the background, where a late grant is given back.
    std::optional<baton_result> askUnlessStopping(const Plan &plan, std::uint64_t waitMs)
    {
        const auto response =
            std::async(std::launch::async | std::launch::deferred, &Locks::ask, this, plan, waitMs).share();
        while (response.wait_for(durationOf(stopPollMs)) == std::future_status::timeout && !plan.isStopping()) {
        }
        if (!plan.isStopping()) {
            return response.get();
        }
        reports_.run(
            [this, response, name = plan.name](const std::atomic<bool> &) {
                if (response.get().status == BATON_OK) {
                    lock_.release(name, BATON_ABANDONED);
                }
            },
            durationOf(turnPollMs));
        return std::nullopt;
    }

    // Whether a refusal of the shared lock is no reason to skip: a namesake is running, or the firing may have another attempt,
    // which that lock has no timetable to allow.
    bool leavesFiringOpen(const baton_result &result) const
    {
        return result.status == BATON_HELD ? (result.facts & BATON_SAME_OCCURRENCE) == 0
                                           : std::string(result.code) == "attempts_exhausted" && options_.attempts > 1;
    }

    bool askOnce(const Plan &plan, baton_request request)
    {
        baton_timetable timetable{};
        timetable.cron = plan.cron.c_str();
        timetable.timezone = zone_.c_str();
        timetable.max_attempts = options_.attempts;
        request.occurrence = plan.occurrence.empty() ? nullptr : plan.occurrence.c_str();
        request.timetable = plan.cron.empty() || zone_.empty() ? nullptr : &timetable;
        baton_constraints constraints{};
        std::string group;
        if (const std::optional<EachHost> &each = plan.eachHost) {
            group = scheduleOf(options_.prefix + each->group);
            constraints.parallel = each->parallel;
            constraints.pause_ms = each->pauseMs;
            constraints.on_error = each->onError.empty() ? nullptr : each->onError.c_str();
            constraints.group = each->group.empty() ? nullptr : group.c_str();
            request.constraints = &constraints;
            request.flags = BATON_EACH_HOST;
        }
        deferred().emplace();
        return lock_.acquire(plan.name, request);
    }

    baton_result ask(const Plan &plan, std::uint64_t waitMs)
    {
        const baton_result &result = DistributedLock::lastResult();
        const std::string subject = "schedule " + scheduleOf(plan.name) + ": ";
        baton_request request{};
        request.wait_ms = waitMs;
        request.estimated_duration_ms = plan.estimateMs;
        request.ttl_ms = std::max({static_cast<std::uint64_t>(std::clamp<std::int64_t>(plan.ttlMs, 1000, sendableMs)),
                                   options_.minTtlMs, plan.estimateMs != 0 ? plan.estimateMs + marginMs : 0});
        bool isHeld = askOnce(plan, request);
        if (!isHeld && result.minimum_ms != 0) {
            request.ttl_ms = result.minimum_ms;
            isHeld = askOnce(plan, request);
        }
        if (!isHeld && result.maximum_ms != 0) { // the service grants no more, so renewals have to cover the rest
            request.ttl_ms = result.maximum_ms;
            request.estimated_duration_ms = 0;
            isHeld = askOnce(plan, request);
        }
        Lines lines = *std::exchange(deferred(), std::nullopt);
        if (isHeld && static_cast<std::int64_t>(request.ttl_ms) != plan.ttlMs) {
            lines.emplace_back(BATON_WARNING, subject + "using a TTL of " + std::to_string(request.ttl_ms) +
                                                  " ms instead of " + std::to_string(plan.ttlMs) + " ms");
        }
        if (isHeld && !plan.cron.empty() && zone_.empty()) {
            lines.emplace_back(BATON_WARNING, subject + "missed firings aren't recorded, because the local time zone "
                                                        "has no name: set Options::timezone");
        }
        if (const std::string code = result.code;
            plan.isLate && (code == "occurrence_done" || code == "attempts_exhausted")) {
            lines.emplace_back(BATON_WARNING, subject + "skipped a late or manual job, because the firing " +
                                                  plan.occurrence +
                                                  " has run: use triggerNow with force to run it again");
        }
        if (result.status == BATON_INVALID && lines.empty()) {
            lines.emplace_back(BATON_ERROR, subject + result.text);
        }
        for (const auto &[level, line] : lines) {
            log.write(level, line);
        }
        return result;
    }

    static std::string describe(const baton_result &result)
    {
        if (result.status == BATON_HELD) {
            return result.holder;
        }
        if (result.status == BATON_UNAVAILABLE && result.endpoint_error[0] == 0) {
            return "(none: lock service unavailable)";
        }
        if (result.blocked_by[0] != 0) {
            return std::string("(none: blocked by ") + result.blocked_by + ")";
        }
        return std::string("(none: ") + (result.status == BATON_REFUSED ? result.code : result.text) + ")";
    }

    void send(const std::string &name, const Ending &ending, const std::atomic<bool> &isOver)
    {
        baton_ending details{};
        details.outcome = ending.outcome;
        details.reason = ending.reason;
        details.message = ending.message.c_str();
        details.overtime_ms = reportOvertimeMs;
        details.gives_up = [](const void *flag) { return static_cast<const std::atomic<bool> *>(flag)->load(); };
        details.context = &isOver;
        lock_.report(name, details);
        const baton_result &result = DistributedLock::lastResult();
        if (result.status != BATON_OK && std::string(result.code) != "lock_lost") {
            log.write(BATON_ERROR, "schedule " + scheduleOf(name) + ": the result wasn't recorded: " + result.text);
        }
        forget(name);
    }

    void forget(const std::string &name)
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        cancels_.erase(name);
    }

    const Options options_;
    const std::string zone_;
    Waiters waiters_;
    std::mutex mutex_;                                     // guards cancels_, and is held while one of them runs
    std::map<std::string, std::function<void()>> cancels_; // by lock name, from the acquire to the end of the report
    DistributedLock lock_;                                 // its threads use the members above
    Reports reports_;                                      // and these threads use all of them
};

// The planned instant of the newest firing by `startedMs`, if its minute ended less than `lateMs` before.
inline std::optional<std::time_t> firingOf(const Cron &cron, std::int64_t startedMs, std::uint64_t lateMs)
{
    const std::int64_t earliestMs = startedMs - 60000 - durationOf(lateMs).count();
    for (std::int64_t atMs = startedMs / 60000 * 60000; atMs > earliestMs; atMs -= 60000) {
        if (const auto at = static_cast<std::time_t>(atMs / 1000); cron.matches(at)) {
            return at;
        }
    }
    return std::nullopt;
}

// The TTL of a schedule without lock_ttl_ms, for which ThemisDB asks for `windowMs`.
inline std::int64_t defaultTtlMs(const Plan &plan, std::int64_t windowMs)
{
    if (plan.estimateMs != 0) {
        return static_cast<std::int64_t>(plan.estimateMs + marginMs);
    }
    return plan.eachHost ? rollingTtlMs : windowMs;
}

// Whether a lock that is never released would cover the whole minute of a later firing. Looks a day ahead at most.
inline bool blocksNextFiring(const Cron &cron, const Plan &plan)
{
    const std::int64_t expiryMs = plan.plannedMs + std::min<std::int64_t>(plan.ttlMs, 86460000);
    for (std::int64_t atMs = plan.plannedMs + 60000; atMs + 60000 <= expiryMs; atMs += 60000) {
        if (cron.matches(static_cast<std::time_t>(atMs / 1000))) {
            return true;
        }
    }
    return false;
}

// When a node stops waiting for its turn: just before the next firing, or when a job would no longer belong to this one.
inline std::int64_t windowEndMs(const Cron &cron, const Plan &plan, std::uint64_t lateMs)
{
    const std::int64_t latestMs = plan.plannedMs + 60000 + durationOf(lateMs).count();
    for (std::int64_t atMs = plan.plannedMs + 60000; atMs <= latestMs; atMs += 60000) {
        if (cron.matches(static_cast<std::time_t>(atMs / 1000))) {
            return atMs - 1000;
        }
    }
    return latestMs;
}

// When a node asks again for a firing on which it failed at `failedMs`. The scheduler tries on each tick of the firing's minute,
// so without a pause a broken node could use all attempts. The pause leaves a lone node time for each that remains.
inline std::int64_t retryAtMs(const Plan &plan, std::int64_t failedMs, std::uint64_t attemptsLeft)
{
    const std::int64_t pauseMs = std::max<std::int64_t>(2000, plan.plannedMs + 15000 - failedMs);
    const std::int64_t shareMs = (plan.plannedMs + 60000 - failedMs) / static_cast<std::int64_t>(attemptsLeft + 1);
    return attemptsLeft > 0 && shareMs > 0 ? failedMs + std::min(pauseMs, shareMs) : 0;
}

inline std::string occurrenceOf(std::time_t firing)
{
    std::tm utc{};
    char text[32];
    return {text, std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&firing, &utc))};
}

// Declared only, to name the interface that setDistributedLock takes.
template <class Result, class Class, class Pointer>
typename std::decay_t<Pointer>::element_type *interfaceOf(Result (Class::*)(Pointer));

template <class Orchestrator>
using Interface = std::remove_pointer_t<decltype(interfaceOf(&Orchestrator::setDistributedLock))>;

} // namespace detail

// Implements themis::maintenance::IDistributedLock. Each `key` is the ID of this node's copy of a schedule. Thread-safe.
template <class Orchestrator> class Lock final : public detail::Interface<Orchestrator>
{
  public:
    // Throws std::invalid_argument for an invalid endpoint, node ID, token file or CA file. Makes no connection.
    Lock(Orchestrator &orchestrator, std::string endpoints, const Options &options = {})
        : orchestrator_(orchestrator), prefix_(options.prefix), lateMs_(options.lateMs),
          estimateMs_(options.estimateMs), eachHost_(options.eachHost),
          locks_(new detail::Locks(std::move(endpoints), options))
    {
    }

    bool tryAcquire(const std::string &borrowedKey, std::int64_t ttl_ms) override
    {
        // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): ThemisDB frees the original if it stops during the wait.
        const std::string key = borrowedKey;
        const auto schedule = orchestrator_.getSchedule(key);
        if (!schedule) {
            locks_->log.write(BATON_ERROR, "the orchestrator has no schedule " + key);
            return refuse(key, "(none: unknown schedule)");
        }
        const auto jobs = startingJobs(key);
        const detail::Entry entry = detail::entryOf(prefix_, *schedule);
        const std::vector<detail::Entry> namesakes = detail::namesakesOf(entry, entries());
        detail::Plan plan = planOf(entry, detail::lockNameOf(entry, namesakes), jobs);
        plan.eachHost = eachHostOf(*schedule);
        plan.wantsTurn = turnConditionOf(entry, plan, jobs);
        plan.isStopping = [this] { return isStopping(); };
        plan.sharedName = !plan.eachHost && sharesFiring(entry, namesakes, plan) ? entry.name : "";
        if (estimateMs_) {
            plan.estimateMs =
                std::min<std::uint64_t>(estimateMs_({key, schedule->tenant_id, schedule->name}), detail::sendableMs);
        }
        const bool hasDefaultTtl = schedule->lock_ttl_ms <= 0;
        plan.ttlMs = hasDefaultTtl ? detail::defaultTtlMs(plan, ttl_ms) : ttl_ms;
        if (isStopping() && wasRunning_ && plan.wantsTurn) {
            return refuse(key, "(none: this node is stopping)");
        }
        if (isHoldingBack(key, plan)) {
            return refuse(key, "(none: another node goes first)");
        }
        const auto began = std::chrono::steady_clock::now();
        const std::string refusal = locks_->acquire(plan, [orchestrator = &orchestrator_, key] {
            for (const auto &job : activeJobs(*orchestrator, key)) {
                (void)orchestrator->cancelJob(job.id);
            }
        });
        if (!refusal.empty()) {
            return refuse(key, refusal);
        }
        Run run{plan,
                {},
                schedule->last_job_id,
                began,
                DistributedLock::lastResult().attempts_left,
                std::uncaught_exceptions()};
        detail::thrownMessage().reset();
        if (hasDefaultTtl && plan.estimateMs == 0) {
            checkDefaultTtl(entry, plan);
        }
        if (namesakes.size() > 1) {
            locks_->log.write(BATON_WARNING, "schedule " + scheduleOf(entry.name) + ": " +
                                                 std::to_string(namesakes.size()) + " schedules have this name, so " +
                                                 key + " is locked as " + scheduleOf(plan.name) +
                                                 ": give each a name of its own");
        }
        std::transform(jobs.begin(), jobs.end(), std::back_inserter(run.jobs), [](const auto &job) { return job.id; });
        const std::lock_guard<std::mutex> guard(mutex_);
        refusals_.erase(key);
        runs_[key] = std::move(run);
        return true;
    }

    void release(const std::string &key) override
    {
        std::unique_lock<std::mutex> guard(mutex_);
        const auto run = runs_.extract(key);
        guard.unlock();
        if (run) {
            noteLeftRunning(key, run.mapped());
            const detail::Ending ending = endingOf(key, run.mapped());
            if (ending.outcome == BATON_FAILED && !run.mapped().plan.eachHost) {
                holdBack(key, run.mapped());
            }
            const detail::Plan &plan = run.mapped().plan;
            locks_->report(plan.sharedName.empty() ? std::vector{plan.name} : std::vector{plan.name, plan.sharedName},
                           ending);
        }
    }

    // After a refusal this needs no request: it returns the holder, or "(none: REASON)" such as "(none: frozen)".
    std::string getHolderNodeId(const std::string &key) const override
    {
        std::unique_lock<std::mutex> guard(mutex_);
        if (const auto refusal = refusals_.extract(key)) {
            return refusal.mapped();
        }
        guard.unlock();
        const auto schedule = orchestrator_.getSchedule(key);
        if (!schedule) {
            return "";
        }
        const detail::Entry entry = detail::entryOf(prefix_, *schedule);
        const std::string name = detail::lockNameOf(entry, detail::namesakesOf(entry, entries()));
        return locks_->lock().getHolderNodeId(eachHostOf(*schedule) ? name + '@' + nodeId() : name);
    }

    std::string nodeId() const override
    {
        return locks_->lock().nodeId();
    }

    // The fencing token of the schedule's running job; 0 if this node doesn't hold the lock.
    std::uint64_t token(const std::string &key) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto run = runs_.find(key);
        return run != runs_.end() ? locks_->lock().token(run->second.plan.name) : 0;
    }

    // Ends all waits for a turn, and skips later rolling firings. For a shutdown that stops the scheduler before the orchestrator.
    void stopWaiting()
    {
        hasStoppedWaiting_ = true;
    }

  private:
    struct Run {
        detail::Plan plan;
        std::vector<std::string> jobs; // active at the acquire; the orchestrator skips all but one
        std::string previousJob;       // the schedule's last_job_id then
        std::chrono::steady_clock::time_point began;
        std::uint64_t attemptsLeft;
        int exceptions; // that were unwinding the stack at the acquire
    };

    struct Request {
        std::string key;
        std::string occurrence;
    };

    struct Pause {
        std::string occurrence;
        std::int64_t untilMs;
    };

    template <class Stored> std::optional<EachHost> eachHostOf(const Stored &schedule) const
    {
        return eachHost_ ? eachHost_({schedule.id, schedule.tenant_id, schedule.name}) : std::nullopt;
    }

    bool isStopping() const
    {
        bool isRunning = true;
        detail::ifPresent(orchestrator_,
                          [&](auto &own) -> decltype(void(own.isRunning())) { isRunning = own.isRunning(); });
        if (isRunning) {
            wasRunning_ = true;
        }
        return !isRunning || hasStoppedWaiting_;
    }

    // A firing waits for its turn until its window ends, the node shuts down, its job is cancelled, or its schedule is disabled or
    // deleted.
    template <class Jobs>
    std::function<bool()> turnConditionOf(const detail::Entry &entry, const detail::Plan &plan, const Jobs &jobs) const
    {
        const auto cron = detail::Cron::parse(entry.cron);
        if (!plan.eachHost || plan.occurrence.empty() || !cron) {
            return nullptr;
        }
        const auto end = std::chrono::steady_clock::now() +
                         std::chrono::milliseconds(detail::windowEndMs(*cron, plan, lateMs_) - plan.startedMs);
        return [this, key = entry.id, end, hadJob = !jobs.empty()] {
            if (isStopping()) {
                return false;
            }
            const auto schedule = orchestrator_.getSchedule(key);
            const bool isCancelled = hadJob && startingJobs(key).empty();
            return schedule && schedule->enabled && !isCancelled && std::chrono::steady_clock::now() < end;
        };
    }

    // ThemisDB's default TTL is the maintenance window. Without an estimate it is kept, because a task cannot be stopped.
    void checkDefaultTtl(const detail::Entry &entry, const detail::Plan &plan)
    {
        const auto cron = detail::Cron::parse(entry.cron);
        if (cron && !plan.occurrence.empty() && detail::blocksNextFiring(*cron, plan)) {
            locks_->log.write(BATON_WARNING, "schedule " + scheduleOf(plan.name) + ": the default TTL of " +
                                                 std::to_string(plan.ttlMs) +
                                                 " ms outlasts the next firing, so a node that crashes blocks it: set "
                                                 "lock_ttl_ms or Options::estimateMs");
        }
    }

    void holdBack(const std::string &key, const Run &run)
    {
        const auto took =
            std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - run.began);
        const std::int64_t untilMs = detail::retryAtMs(run.plan, run.plan.startedMs + took.count(), run.attemptsLeft);
        const std::lock_guard<std::mutex> guard(mutex_);
        pauses_[key] = {run.plan.occurrence, untilMs};
    }

    bool isHoldingBack(const std::string &key, const detail::Plan &plan) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto pause = pauses_.find(key);
        return pause != pauses_.end() && pause->second.occurrence == plan.occurrence &&
               plan.startedMs < pause->second.untilMs;
    }

    // Oldest first.
    static auto activeJobs(Orchestrator &orchestrator, const std::string &key)
    {
        auto jobs = orchestrator.listJobs(true);
        jobs.erase(std::remove_if(jobs.begin(), jobs.end(), [&](const auto &job) { return job.schedule_id != key; }),
                   jobs.end());
        std::sort(jobs.begin(), jobs.end(),
                  [](const auto &a, const auto &b) { return a.started_at_ms < b.started_at_ms; });
        return jobs;
    }

    // The job that asks for the lock is among these.
    auto startingJobs(const std::string &key) const
    {
        auto jobs = activeJobs(orchestrator_, key);
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto hasEnded = [this](const auto &job) { return leftRunning_.count(job.id) != 0; };
        jobs.erase(std::remove_if(jobs.begin(), jobs.end(), hasEnded), jobs.end());
        return jobs;
    }

    // After a task's exception, the orchestrator lists the job as running for good.
    void noteLeftRunning(const std::string &key, const Run &run)
    {
        for (const auto &job : activeJobs(orchestrator_, key)) {
            if (std::find(run.jobs.begin(), run.jobs.end(), job.id) != run.jobs.end()) {
                const std::lock_guard<std::mutex> guard(mutex_);
                leftRunning_.insert(job.id);
            }
        }
    }

    std::vector<detail::Entry> entries() const
    {
        std::vector<detail::Entry> entries;
        for (const auto &schedule : detail::schedulesOf(orchestrator_, 0)) {
            entries.push_back(detail::entryOf(prefix_, schedule));
        }
        return entries;
    }

    // Whether a schedule with a lock of its own takes the firing under the name that it shares, too. That excludes the nodes
    // that use only this name: those with release 0.4.0, and those that lack the namesake. The name has one firing a minute. It
    // goes to the schedule that asked for it while it had the name alone, or else to the first that fires in that minute.
    bool sharesFiring(const detail::Entry &entry, const std::vector<detail::Entry> &namesakes, const detail::Plan &plan)
    {
        if (plan.occurrence.empty()) {
            return false;
        }
        const std::lock_guard<std::mutex> guard(mutex_);
        Request &sole = soleRequests_[entry.name];
        if (namesakes.size() == 1) {
            sole = {entry.id, plan.occurrence};
            return false;
        }
        if (sole.occurrence == plan.occurrence) {
            return sole.key == entry.id;
        }
        const auto first = std::find_if(namesakes.begin(), namesakes.end(), [&](const detail::Entry &namesake) {
            const auto cron = detail::Cron::parse(namesake.cron);
            return cron && cron->matches(static_cast<std::time_t>(plan.plannedMs / 1000));
        });
        return first != namesakes.end() && first->id == entry.id;
    }

    // Nothing tells a delayed job of the scheduler from one of triggerNow, so both belong to the last firing. A job that is
    // forced, or whose schedule is disabled, can only be manual and gets a plain lock.
    template <class Jobs> detail::Plan planOf(const detail::Entry &entry, const std::string &name, const Jobs &jobs)
    {
        detail::Plan plan;
        plan.name = name;
        const auto cron = detail::Cron::parse(entry.cron);
        if (!cron) {
            locks_->log.write(BATON_WARNING, "schedule " + scheduleOf(plan.name) + ": cannot name the firings of \"" +
                                                 entry.cron + "\", so a late node may repeat one");
        } else if (entry.isEnabled && (jobs.empty() || !jobs.front().forced)) {
            const std::int64_t startedMs = jobs.empty() ? std::time(nullptr) * 1000LL : jobs.front().started_at_ms;
            if (const auto firing = detail::firingOf(*cron, startedMs, lateMs_)) {
                plan.occurrence = detail::occurrenceOf(*firing);
                plan.cron = cron->translated();
                plan.isLate = startedMs / 1000 - *firing >= 60;
                plan.plannedMs = *firing * 1000LL;
                plan.startedMs = startedMs;
            }
        }
        return plan;
    }

    // The job's own state comes first. last_run_state is stale after most cancellations, says "success" after one in the last
    // task, and "skipped" after an overlapping trigger; and it is gone if the schedule was deleted.
    detail::Ending endingOf(const std::string &key, const Run &run) const
    {
        const auto schedule = orchestrator_.getSchedule(key);
        const std::string last = schedule && schedule->last_job_id != run.previousJob ? schedule->last_run_state : "";
        std::size_t skipped = 0;
        std::string skipMessage;
        for (const std::string &id : run.jobs) {
            const auto job = orchestrator_.getJob(id);
            if (!job) {
                continue;
            }
            using State = std::decay_t<decltype(job->state)>;
            switch (job->state) {
            case State::SUCCEEDED:
                return {BATON_SUCCEEDED, ""};
            case State::FAILED:
                return {BATON_FAILED, job->error_message};
            case State::CANCELLED:
                return {BATON_FAILED, "the job was cancelled", "interrupted"};
            case State::SKIPPED:
                skipped++;
                skipMessage = job->error_message;
                break;
            default:
                break;
            }
        }
        if (const std::optional<std::string> &message = detail::thrownMessage()) {
            return {BATON_FAILED, *message};
        }
        if (std::uncaught_exceptions() > run.exceptions) {
            return {BATON_FAILED, "a task threw an exception; to record its message, register the handler with "
                                  "baton::themisdb::registerTaskHandler"};
        }
        if (run.jobs.empty() ? last == "skipped" : skipped == run.jobs.size()) {
            return {BATON_ABANDONED, skipMessage};
        }
        if (last == "success") {
            return {BATON_SUCCEEDED, ""};
        }
        return {BATON_FAILED, last == "failed" ? "" : "the job ended without a result"};
    }

    bool refuse(const std::string &key, const std::string &holder)
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        refusals_[key] = holder;
        return false;
    }

    Orchestrator &orchestrator_;
    const std::string prefix_;
    const std::uint64_t lateMs_;
    const decltype(Options::estimateMs) estimateMs_;
    const decltype(Options::eachHost) eachHost_;
    const std::unique_ptr<detail::Locks, detail::DeleteUnlessForked> locks_;
    std::atomic<bool> hasStoppedWaiting_{false};
    mutable std::atomic<bool> wasRunning_{
        false};                // an orchestrator that was never started still runs jobs of triggerNow
    mutable std::mutex mutex_; // guards what follows; never held during a request or a call of the orchestrator
    std::map<std::string, Run> runs_;
    std::map<std::string, Pause> pauses_;                 // after this node's last failure
    std::map<std::string, Request> soleRequests_;         // by name: the last one while no other schedule had that name
    std::set<std::string> leftRunning_;                   // IDs of jobs
    mutable std::map<std::string, std::string> refusals_; // until getHolderNodeId has returned them
};

// Makes a Lock the orchestrator's distributed lock. The orchestrator owns it; the result is needed only for token and stopWaiting.
template <class Orchestrator>
std::shared_ptr<Lock<Orchestrator>> attach(Orchestrator &orchestrator, std::string endpoints,
                                           const Options &options = {})
{
    auto lock = std::make_shared<Lock<Orchestrator>>(orchestrator, std::move(endpoints), options);
    orchestrator.setDistributedLock(lock);
    return lock;
}

// As orchestrator.registerTaskHandler, and a job that `handler` ends with an exception is recorded with its message.
template <class Orchestrator, class TaskType>
void registerTaskHandler(Orchestrator &orchestrator, TaskType type,
                         std::shared_ptr<detail::HandlerInterface<Orchestrator>> handler)
{
    using Handler = detail::Handler<detail::HandlerInterface<Orchestrator>, TaskType>;
    orchestrator.registerTaskHandler(type, handler ? std::make_shared<Handler>(std::move(handler)) : nullptr);
}

} // namespace baton::themisdb

#endif
