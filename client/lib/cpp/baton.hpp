// baton.hpp: baton::DistributedLock, a wrapper of libbaton with the tryAcquire/release interface that many embedded
// schedulers expect. C++17, header only; link with libbaton. A "node" here is one instance of your application, which
// baton.h calls a holder.
//
//     baton::DistributedLock lock("http://10.0.0.1:7420,http://10.0.0.2:7420", "node-a");
//     if (lock.tryAcquire("compaction", 900000)) {
//         …
//         lock.release("compaction");
//     }
//
// The lock fails closed: if the service doesn't respond, tryAcquire returns false. Network errors never throw. The only
// exceptions are std::bad_alloc, and std::invalid_argument from the constructor.
//
// One object may be used by many threads. A call doesn't wait for the requests of other threads.
//
// A lock lasts for the caller's TTL or the policy's minimum, and is not renewed unless Options::renew is set.
#ifndef BATON_HPP
#define BATON_HPP

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "baton.h"

namespace baton
{

// Returns the schedule id for a key, in the encoding of baton_escape_name. A key that consists of A-Z a-z 0-9 . _ : @ -
// and begins with a letter or digit is its own id. Any other byte becomes ~ and two hexadecimal digits ("a b/c" is
// "a~20b~2Fc"). If the key doesn't begin with a letter or digit, "x~~" is prepended ("_tmp" is "x~~_tmp"). No two keys
// have the same id. An id of more than 256 bytes can't be locked.
inline std::string scheduleOf(const std::string &key)
{
    static const char digits[] = "0123456789ABCDEF";
    const auto isAlphanumeric = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    };
    std::string id = !key.empty() && isAlphanumeric(key[0]) ? "" : "x~~";
    for (const char c : key) {
        if (isAlphanumeric(c) || c == '.' || c == '_' || c == ':' || c == '@' || c == '-') {
            id += c;
        } else {
            const auto byte = static_cast<unsigned char>(c);
            id += {'~', digits[byte >> 4], digits[byte & 15]};
        }
    }
    return id;
}

// The inverse of scheduleOf. An id that scheduleOf can't have produced is returned unchanged.
inline std::string keyOf(const std::string &id)
{
    const auto digit = [](char c) { return c >= '0' && c <= '9' ? c - '0' : c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1; };
    std::string key;
    for (std::size_t i = id.compare(0, 3, "x~~") == 0 ? 3 : 0; i < id.size(); i++) {
        if (id[i] == '~' && i + 2 < id.size() && digit(id[i + 1]) >= 0 && digit(id[i + 2]) >= 0) {
            key += static_cast<char>(digit(id[i + 1]) * 16 + digit(id[i + 2]));
            i += 2;
        } else {
            key += id[i];
        }
    }
    return scheduleOf(key) == id ? key : id;
}

// How long a rolling job waits for this node's turn if nothing else sets a limit.
inline constexpr std::int64_t turnWaitMs = 3600000;

struct Options {
    std::string tokenFile;       // the file with the API token (see baton_options); empty: none
    std::string caFile;          // a PEM file with the CAs to trust; empty: the system's CAs
    std::uint64_t timeoutMs = 0; // the time limit for one call, including all retries; 0: 10 s
    std::uint64_t graceMs = 0;   // how long a job needs to stop; BATON_OVER comes this much earlier
    bool renew = false;          // renew each lock in the background until it is released
    // Receives the events of each held lock: BATON_LOST, BATON_REVOKED, BATON_NEAR, BATON_OVER and BATON_RENEWED. It
    // runs on a thread of the library. It may call any method of the DistributedLock, must not throw, and should return
    // quickly.
    std::function<void(const std::string &key, baton_event event)> watch;
    // Receives the library's log lines. It may be called on any thread, and on several at once.
    std::function<void(baton_level level, const char *line)> log;
    // Makes each job a rolling job, which runs on every node in turn (BATON_EACH_HOST). An acquire then waits for
    // this node's turn, for up to an hour unless its request has a `wait_ms`. The members below are optional, and are
    // the fields of the same names in baton_constraints.
    bool eachHost = false;
    std::uint64_t parallel = 0;
    std::uint64_t pauseMs = 0;
    std::string onError{};
    std::string group{}; // unlike the three above, this also works without eachHost
};

class DistributedLock
{
  public:
    // What getHolderNodeId returns if the holder can't be determined. It contains spaces, so it is no valid node id.
    static constexpr const char *unknownHolder = "(lock service unavailable)";

    // `endpoints` are the service's URLs, separated by commas. `nodeId` is the name under which this node holds locks,
    // and must differ on each node; if it is empty, the host name is used. Throws std::invalid_argument if an argument
    // or an option is invalid. Makes no connection.
    explicit DistributedLock(std::string endpoints, std::string nodeId = "", Options options = {})
        : endpoints_(std::move(endpoints)), nodeId_(std::move(nodeId)), options_(std::move(options))
    {
        baton_result result{};
        Client client = open(&result);
        if (!client) {
            throw std::invalid_argument(result.text);
        }
        nodeId_ = baton_holder(client.get());
        idle_.push_back(std::move(client));
    }

    // Locks that are still held are not released, because their jobs may still be running. They expire instead.
    ~DistributedLock()
    {
        // Destroy the locks before the other members, and after the mutex is unlocked: their callbacks may still be
        // running.
        std::map<std::string, std::unique_ptr<Held>> held;
        const std::lock_guard<std::mutex> guard(mutex_);
        held.swap(held_);
    }
    DistributedLock(const DistributedLock &) = delete;
    DistributedLock &operator=(const DistributedLock &) = delete;

    // Tries to acquire the lock, and returns whether it was granted. Also returns false if this node already holds the
    // lock, so that a second job can't run beside the first. After false, lastResult has the reason.
    bool tryAcquire(const std::string &key, std::int64_t ttl_ms)
    {
        if (ttl_ms <= 0) {
            threadResult() = {};
            return refuse(BATON_INVALID, "ttl_ms must be more than 0");
        }
        baton_request request{};
        request.ttl_ms = static_cast<std::uint64_t>(ttl_ms);
        return acquire(key, request);
    }

    // Like tryAcquire, but takes a full baton_request, for example with an occurrence or BATON_FIRING, a timetable or a
    // wait. `key` replaces the request's `schedule`. If the request has no `grace_ms` or no `constraints`, those of the
    // Options are used.
    bool acquire(const std::string &key, baton_request request)
    {
        baton_result &result = threadResult() = {};
        if (holds(key)) {
            (void)refuse(BATON_HELD, "this node holds the lock already");
            nodeId_.copy(result.holder, sizeof result.holder - 1);
            return false;
        }
        Client client = borrow();
        if (!client) {
            return refuse(BATON_UNAVAILABLE, "no memory or files for another connection");
        }
        const std::string schedule = scheduleOf(key);
        request.schedule = schedule.c_str();
        request.grace_ms = request.grace_ms != 0 ? request.grace_ms : options_.graceMs;
        baton_constraints constraints{};
        constrain(request, constraints);
        baton_lock *lock = nullptr;
        if (baton_acquire(client.get(), &request, &lock, &result) != BATON_OK) {
            giveBack(std::move(client));
            return false;
        }
        return hold(key, std::move(client), lock);
    }

    // Releases the lock, and reports that the job succeeded. Does nothing if this node doesn't hold the lock.
    void release(const std::string &key)
    {
        release(key, BATON_SUCCEEDED);
    }

    // Releases the lock, and reports `outcome`.
    void release(const std::string &key, baton_outcome outcome)
    {
        threadResult() = {};
        std::unique_ptr<Held> held = take(key);
        if (held) {
            (void)baton_release(held->lock, outcome, &threadResult());
            giveBack(std::move(held->client));
        }
    }

    // Releases the lock, and reports details such as an exit code and a message. During an outage it blocks until the
    // lock expires; see baton_report.
    void report(const std::string &key, const baton_ending &ending)
    {
        threadResult() = {};
        std::unique_ptr<Held> held = take(key);
        if (held) {
            (void)baton_report(held->lock, &ending, &threadResult());
            giveBack(std::move(held->client));
        }
    }

    // Returns the holder of the lock: "" if it is free, and unknownHolder if the request fails. With eachHost, each
    // node has its own lock for the key, and this looks at this node's.
    std::string getHolderNodeId(const std::string &key) const
    {
        std::string holder;
        Client client = borrow();
        baton_result &result = threadResult() = {};
        if (!client) {
            (void)refuse(BATON_UNAVAILABLE, "no memory or files for another connection");
            return unknownHolder;
        }
        const auto first = [](void *context, const baton_held *held) {
            auto *name = static_cast<std::string *>(context);
            *name = name->empty() ? held->holder : *name;
        };
        const std::string schedule = scheduleOf(key) + (options_.eachHost ? "@" + nodeId_ : "");
        const baton_status status = baton_show(client.get(), schedule.c_str(), first, &holder, &result);
        giveBack(std::move(client));
        return status == BATON_OK ? holder : unknownHolder;
    }

    std::string nodeId() const
    {
        return nodeId_;
    }

    // The result of this thread's last acquire, release, report or getHolderNodeId, on any DistributedLock. It tells
    // who holds the lock, why the request was refused (`code`, `minimum_ms`), or why the service is unavailable.
    static const baton_result &lastResult()
    {
        return threadResult();
    }

    // Returns the lock's fencing token, or 0 if this node doesn't hold the lock. Pass it to the storage that the job
    // writes to.
    std::uint64_t token(const std::string &key) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto found = held_.find(key);
        return found != held_.end() && baton_lock_left_ms(found->second->lock) > 0
                   ? baton_lock_token(found->second->lock)
                   : 0;
    }

    // Returns the occurrence that the service granted with the lock, or "" if there is none or this node doesn't hold
    // the lock.
    std::string occurrence(const std::string &key) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto found = held_.find(key);
        const char *name = found != held_.end() ? baton_lock_occurrence(found->second->lock) : nullptr;
        return name != nullptr ? name : "";
    }

    // Returns how long the job may still run, or 0 if this node doesn't hold the lock.
    std::uint64_t leftMs(const std::string &key) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto found = held_.find(key);
        return found != held_.end() ? baton_lock_left_ms(found->second->lock) : 0;
    }

  private:
    struct Close {
        void operator()(baton_client *client) const
        {
            baton_close(client);
        }
    };
    using Client = std::unique_ptr<baton_client, Close>;

    // A held lock and the client that acquired it. That client is used for nothing else until the lock is released.
    struct Held {
        const DistributedLock *owner;
        std::string key;
        Client client;
        baton_lock *lock;
    };

    static baton_result &threadResult()
    {
        static thread_local baton_result result{};
        return result;
    }

    static bool refuse(baton_status status, const char *why)
    {
        baton_result &result = threadResult();
        result.status = status;
        std::string(why).copy(result.text, sizeof result.text - 1);
        return false;
    }

    static void onLog(void *context, baton_level level, const char *line) noexcept
    {
        static_cast<const DistributedLock *>(context)->options_.log(level, line);
    }

    static void onEvent(void *context, baton_lock *, baton_event event, const baton_result *) noexcept
    {
        const auto *held = static_cast<const Held *>(context);
        const DistributedLock *owner = held->owner;
        const std::string key = held->key; // a copy, because the callback may release the lock and free `held`
        owner->options_.watch(key, event);
    }

    static const char *orNull(const std::string &text)
    {
        return text.empty() ? nullptr : text.c_str();
    }

    // Applies the Options for rolling jobs and groups to `request`. `request` may point to `constraints` afterwards, so
    // the caller must keep that alive.
    void constrain(baton_request &request, baton_constraints &constraints) const
    {
        constraints.parallel = options_.parallel;
        constraints.pause_ms = options_.pauseMs;
        constraints.on_error = orNull(options_.onError);
        constraints.group = orNull(options_.group);
        const bool hasAny =
            options_.parallel != 0 || options_.pauseMs != 0 || !options_.onError.empty() || !options_.group.empty();
        if (hasAny && request.constraints == nullptr) {
            request.constraints = &constraints;
        }
        if (options_.eachHost) {
            request.flags |= BATON_EACH_HOST;
            const bool asksAgain = (request.flags & BATON_KEEP_ORDER) != 0;
            if (request.wait_ms == 0 && !asksAgain && request.decline == nullptr) {
                request.wait_ms = turnWaitMs;
            }
        }
    }

    Client open(baton_result *result) const
    {
        baton_options options{};
        options.endpoints = endpoints_.c_str();
        options.holder = orNull(nodeId_);
        options.token_file = orNull(options_.tokenFile);
        options.ca_file = orNull(options_.caFile);
        options.timeout_ms = options_.timeoutMs;
        options.log = options_.log ? onLog : nullptr;
        options.log_context = const_cast<DistributedLock *>(this);
        baton_client *client = nullptr;
        (void)baton_open(&options, &client, result);
        return Client(client);
    }

    // Takes an idle client from the pool, or opens a new one, for this thread's exclusive use. Returns null if that
    // fails.
    Client borrow() const
    {
        {
            const std::lock_guard<std::mutex> guard(mutex_);
            if (!idle_.empty()) {
                Client client = std::move(idle_.back());
                idle_.pop_back();
                return client;
            }
        }
        return open(nullptr);
    }

    void giveBack(Client client) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        idle_.push_back(std::move(client));
    }

    bool holds(const std::string &key) const
    {
        return leftMs(key) > 0;
    }

    std::unique_ptr<Held> take(const std::string &key)
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto found = held_.find(key);
        if (found == held_.end()) {
            return nullptr;
        }
        std::unique_ptr<Held> held = std::move(found->second);
        held_.erase(found);
        return held;
    }

    baton_status watch(Held *held) const
    {
        if (options_.renew) {
            return baton_keep(held->lock, options_.watch ? onEvent : nullptr, held);
        }
        return options_.watch ? baton_observe(held->lock, onEvent, held) : BATON_OK;
    }

    bool hold(const std::string &key, Client client, baton_lock *lock)
    {
        // Drop an expired lock of the same key. That joins its thread, so it must happen outside the mutex, which the
        // thread's callback may need.
        (void)take(key);
        baton_status status = BATON_OK;
        {
            const std::lock_guard<std::mutex> guard(mutex_);
            std::unique_ptr<Held> &held = held_[key];
            held = std::make_unique<Held>(Held{this, key, std::move(client), lock});
            status = watch(held.get());
        }
        if (status != BATON_OK) {
            release(key, BATON_ABANDONED);
            return refuse(BATON_UNAVAILABLE, "no memory, thread or files to watch the lock with");
        }
        return true;
    }

    std::string endpoints_;
    std::string nodeId_;
    Options options_;
    mutable std::mutex mutex_; // guards the members below; never held during a request to the service
    mutable std::vector<Client> idle_;
    std::map<std::string, std::unique_ptr<Held>> held_;
};

} // namespace baton

#endif
