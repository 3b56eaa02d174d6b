// An adapter that makes baton the distributed lock of ThemisDB's maintenance orchestrator. C++17, header only; link
// with libbaton. A "node" here is a ThemisDB node, and a "schedule" and a "job" are ThemisDB's: a job is one run of a
// schedule.
//
//     #include <baton/themisdb.hpp>
//     baton::themisdb::attach(orchestrator, "http://10.0.0.1:7420,http://10.0.0.2:7420,http://10.0.0.3:7420");
//
// Each firing of a schedule then runs on one node, its result is recorded, and a job that loses its lock is cancelled.
// With Options::eachHost it runs on every node in turn. docs/guides/themisdb.md has the details.
//
// The orchestrator's types are template parameters, so this header needs no header of ThemisDB. The adapter calls the
// orchestrator's getSchedule, listSchedules, listJobs, getJob, cancelJob and isRunning. It does so inside its own
// methods, and from a renewal thread between tryAcquire and the end of release. It relies on the orchestrator holding
// none of its mutexes while it calls the adapter's methods.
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

// Identifies a ThemisDB schedule to the callbacks Options::estimateMs and Options::eachHost.
struct Schedule {
    std::string id; // the ID of this node's copy of the schedule
    std::string tenant;
    std::string name;
};

// The settings of a rolling schedule, which runs on every node in turn.
struct EachHost {
    std::uint64_t parallel = 1; // how many nodes may run at a time, or BATON_PARALLEL_ALL
    std::uint64_t pauseMs = 0;  // the pause after one node's run before the next starts, to let the node settle
    // After a node has failed, "stop" halts the other nodes, and "continue" lets them run. Empty means "stop", except
    // with BATON_PARALLEL_ALL.
    std::string onError{};
    // The schedules of one group share their slots, pause and halt. Options::prefix is prepended to the name. Empty: no
    // group.
    std::string group{};
};

struct Options {
    std::string nodeId;    // this node's name, which must differ on each node; empty: the host name
    std::string tokenFile; // the file with the API token; empty: none
    std::string caFile;    // a PEM file with the CAs to trust; empty: the system's CAs
    // Prepended to all lock names. ThemisDB clusters that share a baton service need different prefixes.
    std::string prefix = "themisdb:";
    std::string timezone;           // the IANA name of the process's time zone; empty: from TZ or /etc/localtime
    std::uint64_t attempts = 1;     // how often a firing may be started, if earlier attempts fail
    std::uint64_t timeoutMs = 700;  // the time limit for each request, including all endpoints and retries
    std::uint64_t minTtlMs = 30000; // a shorter TTL is raised to this, so that a lock survives a leader election
    // A job that starts up to this long after the end of a firing's minute still counts as that firing, unless it was
    // triggered with `force`.
    std::uint64_t lateMs = 86400000;
    std::uint64_t shutdownMs = 5000; // how long the destructor, or exit(), waits for results that are still unsent
    // Receives warnings and errors, but not skips, which the orchestrator logs itself. It may be called on any thread
    // until the orchestrator is destroyed, but never concurrently, and must not throw. Default: print to standard
    // error.
    std::function<void(baton_level level, const char *line)> log;
    // Returns how long a job of the schedule is expected to take, or 0 if that is unknown. With an estimate, the TTL is
    // at least the estimate plus 30 s, and ThemisDB's default TTL is not used. Called on the job's thread before each
    // acquire, and must not throw.
    std::function<std::uint64_t(const Schedule &schedule)> estimateMs = nullptr;
    // Returns an EachHost to run the schedule on every node in turn, or std::nullopt to run it on one node. Called like
    // estimateMs, and also by getHolderNodeId.
    std::function<std::optional<EachHost>(const Schedule &schedule)> eachHost = nullptr;
    // How many jobs of this node may wait for their turn at a time. Each occupies a slot of ThemisDB's scheduler, so
    // keep this below the scheduler's max_concurrent_tasks, which is 4 by default.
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

constexpr std::uint64_t marginMs = 30000; // how much longer than the estimate a TTL must be
// The cap for TTLs and estimates. It exceeds any TTL that the service grants, but is still valid in a request.
constexpr std::int64_t sendableMs = INT64_C(1) << 40;
// The default TTL of a rolling schedule. With ThemisDB's much longer default, a crashed node would block the round.
constexpr std::int64_t rollingTtlMs = 60000;

// What to lock, and for which firing.
struct Plan {
    std::string name;
    std::string sharedName; // a second lock to take for the occurrence, or empty; see Lock::sharesFiring
    std::string cron;       // the expression in baton's dialect; empty: declare no timetable
    std::string occurrence; // empty: a plain lock
    bool isLate = false;    // the job started after its firing's minute, so it may come from triggerNow
    std::int64_t ttlMs = 0;
    std::uint64_t estimateMs = 0;
    // Set only with an occurrence: when ThemisDB was due to fire and when the job started, in ms since 1970.
    std::int64_t plannedMs = 0;
    std::int64_t startedMs = 0;
    std::optional<EachHost> eachHost;
    std::function<bool()> wantsTurn;  // whether to keep waiting for this node's turn; empty: the job doesn't wait
    std::function<bool()> isStopping; // whether the node is shutting down; used only while the job waits
};

// Converts `ms` to a duration, capped so that adding it to a time point cannot overflow.
inline std::chrono::milliseconds durationOf(std::uint64_t ms)
{
    return std::chrono::milliseconds(std::min<std::uint64_t>(ms, UINT32_MAX));
}

// The adapter's log. It drops a line that it has written within the last minute, because the scheduler retries a
// schedule throughout the firing's minute.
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

// Acquires and releases the locks of one node. This class doesn't refer to the orchestrator, because the last results
// are sent while the orchestrator is being destroyed.
class Locks
{
  public:
    Locks(std::string endpoints, const Options &options)
        : log(options.log), options_(options), zone_(options.timezone.empty() ? localZone() : options.timezone),
          waiters_(options.maxWaiting), lock_(std::move(endpoints), options.nodeId, lockOptions()),
          reports_(durationOf(options.shutdownMs))
    {
    }

    // Acquires the plan's locks, and returns "" on success. Otherwise returns the holder of the lock, or "(none:
    // REASON)". `cancel` is called when the job must stop, but not once `report` has begun. Clears `plan.sharedName` if
    // that lock was refused and the job may run without it.
    std::string acquire(Plan &plan, const std::function<void()> &cancel)
    {
        Plan shared = plan;
        shared.name = std::exchange(shared.sharedName, "");
        shared.cron.clear();
        if (!plan.sharedName.empty()) {
            if (const baton_result result = take(shared, cancel); result.status != BATON_OK) {
                if (!leavesFiringOpen(result)) {
                    return describe(result);
                }
                plan.sharedName.clear();
            }
        }
        const baton_result result = take(plan, cancel);
        if (result.status != BATON_OK && !plan.sharedName.empty()) {
            report(shared, {BATON_ABANDONED, ""});
        }
        return result.status == BATON_OK ? "" : describe(result);
    }

    // Releases the plan's locks with the job's result. Blocks for at most Options::timeoutMs; after that, the report
    // continues in the background.
    void report(const Plan &plan, const Ending &ending)
    {
        const auto names = plan.sharedName.empty() ? std::vector{plan.name} : std::vector{plan.name, plan.sharedName};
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
    static constexpr std::uint64_t stopPollMs = 100;  // how soon a waiting job notices a shutdown

    // While this thread acquires a lock, libbaton's log lines are collected here instead of being written. Only those
    // of the last request are logged, since a refused TTL is no error if the corrected one is accepted.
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

    // Waits on the job's thread for this node's turn in a rolling job, because ThemisDB tries only during the firing's
    // minute, and a round takes longer. An outage that begins during the wait doesn't end it. Even the first request is
    // sent with a wait, or it would overtake the nodes whose turn comes earlier.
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
            // If the job was cancelled during the request, give the lock back: the job would fail, and halt the other
            // nodes.
            if (result->status == BATON_OK && !plan.wantsTurn()) {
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

    // Like `ask`, but returns std::nullopt promptly if the node shuts down. ThemisDB waits for this thread when it
    // stops, and a request to an unresponsive service lasts for its whole timeout. So at a shutdown the request
    // continues in the background, where a late grant is released.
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

    // Whether the job may go on although the shared lock was refused. It may if that lock is held for another
    // occurrence, by a schedule of the same name. It also may if the lock's single attempt is used up but
    // Options::attempts allows more: the shared lock has no timetable that could say so.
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
        if (!isHeld && result.maximum_ms != 0) { // the TTL is too long: take the maximum, and rely on renewals
            request.ttl_ms = result.maximum_ms;
            request.estimated_duration_ms = 0;
            isHeld = askOnce(plan, request);
        }
        Lines lines = *std::exchange(deferred(), std::nullopt);
        if (isHeld && static_cast<std::int64_t>(request.ttl_ms) != plan.ttlMs) {
            lines.emplace_back(BATON_WARNING, subject + "asked for a TTL of " + std::to_string(request.ttl_ms) +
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
    std::mutex mutex_; // guards cancels_, and is held while a cancel function runs
    // The cancel function for each lock name. An entry lasts from the acquire to the end of the report.
    std::map<std::string, std::function<void()>> cancels_;
    // The order of the members matters for their destruction: the threads of lock_ use the members above it, and the
    // threads of reports_ use all other members.
    DistributedLock lock_;
    Reports reports_;
};

// Returns the planned time of the latest firing at or before `startedMs`, provided that its minute ended less than
// `lateMs` before `startedMs`.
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

// Returns the TTL for a schedule without lock_ttl_ms. `windowMs` is ThemisDB's default TTL, which covers the
// maintenance window.
inline std::int64_t defaultTtlMs(const Plan &plan, std::int64_t windowMs)
{
    if (plan.estimateMs != 0) {
        return static_cast<std::int64_t>(plan.estimateMs + marginMs);
    }
    return plan.eachHost ? rollingTtlMs : windowMs;
}

// Whether a lock that is never released would cover the whole minute of a later firing, so that no node could run that
// firing. Looks at most a day ahead.
inline bool blocksNextFiring(const Cron &cron, const Plan &plan)
{
    const std::int64_t expiryMs = plan.plannedMs + std::min<std::int64_t>(plan.ttlMs, 86460000);
    for (std::int64_t atMs = plan.plannedMs + 60000; atMs + 60000 <= expiryMs; atMs += 60000) {
        if (cron.hasFiring(static_cast<std::time_t>(atMs / 1000))) {
            return true;
        }
    }
    return false;
}

// Returns when a node stops waiting for its turn: just before the next firing, or when `lateMs` has passed since the
// end of this firing's minute, whichever comes first.
inline std::int64_t windowEndMs(const Cron &cron, const Plan &plan, std::uint64_t lateMs)
{
    const std::int64_t latestMs = plan.plannedMs + 60000 + durationOf(lateMs).count();
    for (std::int64_t atMs = plan.plannedMs + 60000; atMs <= latestMs; atMs += 60000) {
        if (cron.hasFiring(static_cast<std::time_t>(atMs / 1000))) {
            return atMs - 1000;
        }
    }
    return latestMs;
}

// Returns when this node may request a firing again, after its job failed at `failedMs`; 0 means that there is no
// pause. The scheduler retries on each tick of the firing's minute, so without a pause a broken node could use up all
// attempts. The pause is short enough for a node that is alone to make all remaining attempts within that minute.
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

// Whether the job has reached the end of its task list. ThemisDB calls a job skipped if it started no task, but also if
// one task had no handler and all others ran. Only the progress tells the two apart.
template <class Job> bool hasRunItsTasks(const Job &job)
{
    bool isComplete = false;
    ifPresent(job, [&](const auto &own) -> decltype(void(own.progress_pct)) { isComplete = own.progress_pct >= 100; });
    return isComplete;
}

// Never defined. It only serves to deduce the interface type that setDistributedLock takes.
template <class Result, class Class, class Pointer>
typename std::decay_t<Pointer>::element_type *interfaceOf(Result (Class::*)(Pointer));

template <class Orchestrator>
using Interface = std::remove_pointer_t<decltype(interfaceOf(&Orchestrator::setDistributedLock))>;

} // namespace detail

// Implements themis::maintenance::IDistributedLock. Each `key` is the ID of this node's copy of a schedule.
// Thread-safe.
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

    bool tryAcquire(const std::string &key, std::int64_t ttl_ms) override
    {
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
        // A job that was cancelled during the request, as by a shutdown, starts no task. Another node may run it.
        if (isCancelled(key, !jobs.empty())) {
            locks_->report(plan, {BATON_ABANDONED, ""});
            return refuse(key, "(none: withdrawn)");
        }
        Run run{plan,
                {},
                schedule->last_job_id,
                began,
                DistributedLock::lastResult().attempts_left,
                std::uncaught_exceptions()};
        detail::thrownType().reset();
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
            locks_->report(run.mapped().plan, ending);
        }
    }

    // Returns the holder of the schedule's lock. The first call after a refused tryAcquire sends no request: it returns
    // the holder from that refusal, or "(none: REASON)", such as "(none: frozen)".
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

    // Ends all waits for a turn, and skips later jobs of rolling schedules. Stopping the orchestrator does that too.
    // Call this first in a shutdown that stops the scheduler before the orchestrator, so that running jobs can finish.
    void stopWaiting()
    {
        hasStoppedWaiting_ = true;
    }

  private:
    struct Run {
        detail::Plan plan;
        // The IDs of the jobs that were active at the acquire; ThemisDB skips all but one.
        std::vector<std::string> jobs;
        std::string previousJob; // the schedule's last_job_id at the acquire
        std::chrono::steady_clock::time_point began;
        std::uint64_t attemptsLeft;
        int exceptions; // std::uncaught_exceptions() at the acquire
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

    // Returns the function for Plan::wantsTurn, or null unless the schedule is a rolling one. Its job waits for its
    // turn until its window ends, the node shuts down, the job is cancelled, or its schedule is disabled or deleted. A
    // job that belongs to no firing has no window, and waits for an hour instead.
    template <class Jobs>
    std::function<bool()> turnConditionOf(const detail::Entry &entry, const detail::Plan &plan, const Jobs &jobs) const
    {
        if (!plan.eachHost) {
            return nullptr;
        }
        const auto cron = plan.occurrence.empty() ? std::nullopt : detail::Cron::parse(entry.cron);
        const std::int64_t waitMs = cron ? detail::windowEndMs(*cron, plan, lateMs_) - plan.startedMs : turnWaitMs;
        const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(waitMs);
        return [this, key = entry.id, wasEnabled = entry.isEnabled, end, hadJob = !jobs.empty()] {
            if (isStopping()) {
                return false;
            }
            const auto schedule = orchestrator_.getSchedule(key);
            const bool isWithdrawn = !schedule || (wasEnabled && !schedule->enabled);
            return !isWithdrawn && !isCancelled(key, hadJob) && std::chrono::steady_clock::now() < end;
        };
    }

    // Warns if the default TTL would let a crashed node block the next firing. ThemisDB's default TTL covers the
    // maintenance window. The adapter doesn't shorten it without an estimate, because a running task cannot be stopped.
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

    // Returns the schedule's active jobs, oldest first.
    static auto activeJobs(Orchestrator &orchestrator, const std::string &key)
    {
        auto jobs = orchestrator.listJobs(true);
        jobs.erase(std::remove_if(jobs.begin(), jobs.end(), [&](const auto &job) { return job.schedule_id != key; }),
                   jobs.end());
        std::sort(jobs.begin(), jobs.end(),
                  [](const auto &a, const auto &b) { return a.started_at_ms < b.started_at_ms; });
        return jobs;
    }

    // Returns the schedule's active jobs, without those in leftRunning_. The job that is requesting the lock is one of
    // them.
    auto startingJobs(const std::string &key) const
    {
        auto jobs = activeJobs(orchestrator_, key);
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto hasEnded = [this](const auto &job) { return leftRunning_.count(job.id) != 0; };
        jobs.erase(std::remove_if(jobs.begin(), jobs.end(), hasEnded), jobs.end());
        return jobs;
    }

    // Whether the job that is requesting the lock has been cancelled. `hadJob`: it was among the startingJobs at first.
    bool isCancelled(const std::string &key, bool hadJob) const
    {
        return hadJob && startingJobs(key).empty();
    }

    // Remembers the jobs of `run` that are still listed as active at the release. After a task has thrown an exception,
    // the orchestrator lists its job as running forever.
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

    // Schedules with the same name (namesakes) each get a lock name of their own. But a node that has just one of the
    // schedules locks only the plain name. To keep such a node from running the same firing, a schedule takes it under
    // the plain name too, and this function returns whether to do so.
    //
    // The plain name has only one occurrence per minute, so only one namesake can take it. That is the schedule that
    // requested this occurrence while it had no namesakes, or else the first namesake that fires in this minute.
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

    // Determines which firing the job belongs to. A delayed job of the scheduler can't be told from one of triggerNow,
    // so both count as the latest firing. A job that is forced, or whose schedule is disabled, can only be manual, and
    // gets a plain lock without an occurrence.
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
                plan.occurrence = detail::occurrenceOf(cron->firstPassOf(*firing));
                plan.cron = cron->translated();
                plan.isLate = startedMs / 1000 - *firing >= 60;
                plan.plannedMs = *firing * 1000LL;
                plan.startedMs = startedMs;
            }
        }
        return plan;
    }

    // Determines how the job ended. The job's own state is preferred, because the schedule's last_run_state is
    // unreliable: it is stale after most cancellations, says "success" after a cancellation during the last task, says
    // "skipped" after an overlapping trigger, and is gone if the schedule was deleted.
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
                return {BATON_FAILED, "a task returned an error"}; // its text may contain a password
            case State::CANCELLED:
                return {BATON_FAILED, "the job was cancelled", "interrupted"};
            case State::SKIPPED:
                if (detail::hasRunItsTasks(*job)) {
                    return {BATON_ENDED, job->error_message}; // no success, because perhaps no task had a handler
                }
                skipped++;
                skipMessage = job->error_message;
                break;
            default:
                break;
            }
        }
        if (const std::optional<std::string> &type = detail::thrownType()) {
            return {BATON_FAILED, *type};
        }
        if (std::uncaught_exceptions() > run.exceptions) {
            return {BATON_FAILED, "a task threw an exception; to record its type, register the handler with "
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
    // Whether the orchestrator was ever seen running. One that was never started is not shutting down: it still runs
    // the jobs of triggerNow.
    mutable std::atomic<bool> wasRunning_{false};
    mutable std::mutex mutex_; // guards the members below; never held during a request or an orchestrator call
    std::map<std::string, Run> runs_;
    // By key: the pause after this node's last failure, during which it lets other nodes go first.
    std::map<std::string, Pause> pauses_;
    // By plain lock name: the last request that a schedule made while it had no namesakes.
    std::map<std::string, Request> soleRequests_;
    std::set<std::string> leftRunning_; // IDs of ended jobs that are still listed as running
    // By key: the last refusal, until getHolderNodeId returns it.
    mutable std::map<std::string, std::string> refusals_;
};

// Creates a Lock, and installs it as the orchestrator's distributed lock. The orchestrator keeps it alive, so the
// caller needs the returned pointer only for Lock::token and Lock::stopWaiting.
template <class Orchestrator>
std::shared_ptr<Lock<Orchestrator>> attach(Orchestrator &orchestrator, std::string endpoints,
                                           const Options &options = {})
{
    auto lock = std::make_shared<Lock<Orchestrator>>(orchestrator, std::move(endpoints), options);
    orchestrator.setDistributedLock(lock);
    return lock;
}

// Use this in place of orchestrator.registerTaskHandler. If `handler` throws, the exception's type is then recorded
// with the failed run.
template <class Orchestrator, class TaskType>
void registerTaskHandler(Orchestrator &orchestrator, TaskType type,
                         std::shared_ptr<detail::HandlerInterface<Orchestrator>> handler)
{
    using Handler = detail::StoppableHandler<detail::HandlerInterface<Orchestrator>, TaskType>;
    orchestrator.registerTaskHandler(type, handler ? std::make_shared<Handler>(std::move(handler)) : nullptr);
}

} // namespace baton::themisdb

#endif
