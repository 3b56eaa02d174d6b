// Part of baton/themisdb.hpp, not an interface of its own: the threads that send the results of jobs.
//
// No such thread outlives its Reports object, or runs while exit() tears down the libraries that the thread uses.
#ifndef BATON_THEMISDB_REPORTS_HPP
#define BATON_THEMISDB_REPORTS_HPP

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <future>
#include <list>
#include <mutex>
#include <set>
#include <system_error>

#include <unistd.h>

namespace baton::themisdb::detail
{

class Reports
{
  public:
    using Clock = std::chrono::steady_clock;
    // Sends one report. It must return soon after `isOver` has become true.
    using Send = std::function<void(const std::atomic<bool> &isOver)>;

    // The destructor and exit() wait at most `shutdown` for unfinished reports, and then tell them to give up.
    explicit Reports(std::chrono::milliseconds shutdown) : shutdown_(shutdown)
    {
        const std::lock_guard<std::mutex> guard(registry().mutex);
        registry().all.insert(this);
    }

    ~Reports()
    {
        finish();
        const std::lock_guard<std::mutex> guard(registry().mutex);
        registry().all.erase(this);
    }

    Reports(const Reports &) = delete;
    Reports &operator=(const Reports &) = delete;

    // Runs `send` on a new thread, and waits for it for at most `patience`; after that it continues in the background.
    // If `start` fails, calls `send` directly, with `isOver` already true.
    void run(const Send &send, std::chrono::milliseconds patience)
    {
        // The exit handler is registered as late as this, so that it runs before the destructors of the globals that
        // the log function uses.
        [[maybe_unused]] static const int registered = std::atexit(finishAll);
        if (const auto report = start(send); report.valid()) {
            (void)report.wait_for(patience);
        } else {
            send(std::atomic<bool>{true});
        }
    }

  private:
    struct Registry {
        std::mutex mutex;
        std::set<Reports *> all;
    };

    // The registry is never destroyed, because a static orchestrator's destructor may need it at any point of exit().
    static Registry &registry()
    {
        static auto *const registry = new Registry;
        return *registry;
    }

    static void finishAll()
    {
        const std::lock_guard<std::mutex> guard(registry().mutex);
        for (Reports *reports : registry().all) {
            if (reports->process_ == getpid()) { // a forked child has none of the threads
                reports->finish();
            }
        }
    }

    // Starts a thread for `send`. Returns an invalid future if that fails, or if the shutdown has begun.
    std::shared_future<void> start(const Send &send)
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        if (isClosed_) {
            return {};
        }
        running_.remove_if(
            [](const auto &report) { return report.wait_for(Clock::duration::zero()) == std::future_status::ready; });
        try {
            return running_.emplace_back(std::async(std::launch::async, send, std::cref(isOver_)));
        } catch (const std::system_error &) {
            return {};
        }
    }

    void finish()
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        isClosed_ = true;
        const Clock::time_point deadline = Clock::now() + shutdown_;
        for (const auto &report : running_) {
            (void)report.wait_until(deadline);
        }
        isOver_ = true;
        for (const auto &report : running_) {
            report.wait();
        }
    }

    const std::chrono::milliseconds shutdown_;
    const pid_t process_ = getpid();
    std::atomic<bool> isOver_{false};
    std::mutex mutex_; // guards the members below
    bool isClosed_ = false;
    std::list<std::shared_future<void>> running_;
};

// A deleter for an object that has threads. It does nothing in a forked child, which has none of the threads and would
// wait for them forever.
struct DeleteUnlessForked {
    pid_t process = getpid();

    template <class Object> void operator()(Object *object) const
    {
        if (process == getpid()) {
            delete object;
        }
    }
};

} // namespace baton::themisdb::detail

#endif
