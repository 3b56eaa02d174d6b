// A small task scheduler, with the behaviour of ThemisDB's where that matters to a lock:
// - it ticks every 10 s, and starts each task that is due and not running, so one firing is started on every tick of its minute;
// - it runs at most 4 tasks at a time, each on a thread of its own, and a task that finds no slot within its minute is lost;
// - stop() tells no task, and joins them all.
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace themis
{

class TaskScheduler
{
  public:
    static constexpr std::ptrdiff_t slots = 4;

    ~TaskScheduler()
    {
        stop();
    }

    void start(std::chrono::milliseconds tick = std::chrono::seconds(10))
    {
        loop_ = std::thread([this, tick] {
            std::unique_lock guard(mutex_);
            do {
                dispatch();
            } while (!stopped_.wait_for(guard, tick, [this] { return isStopped_; }));
        });
    }

    void stop()
    {
        {
            const std::scoped_lock guard(mutex_);
            isStopped_ = true;
        }
        stopped_.notify_all();
        if (loop_.joinable()) {
            loop_.join();
        }
        tasks_.clear();
    }

    // Stands for the clock: the task's minute begins with a function, and ends with nullptr.
    void setDue(const std::string &id, std::function<void()> function)
    {
        const std::scoped_lock guard(mutex_);
        tasks_[id].due = std::move(function);
    }

  private:
    struct Task {
        std::function<void()> due;
        std::future<void> run; // its destructor joins the thread

        bool isRunning() const
        {
            return run.valid() && run.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
        }
    };

    void dispatch()
    {
        auto taken =
            std::count_if(tasks_.begin(), tasks_.end(), [](const auto &task) { return task.second.isRunning(); });
        for (auto &[id, task] : tasks_) {
            if (task.due && !task.isRunning() && taken < slots) {
                task.run = std::async(std::launch::async, task.due);
                taken++;
            }
        }
    }

    std::mutex mutex_;
    std::condition_variable stopped_;
    bool isStopped_ = false;
    std::map<std::string, Task> tasks_;
    std::thread loop_;
};

} // namespace themis
