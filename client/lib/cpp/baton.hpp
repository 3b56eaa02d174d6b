// baton.hpp: baton as the distributed lock that many schedulers already have an interface for. C++17, header only; links libbaton.
//
//     baton::DistributedLock lock("http://10.0.0.1:7420,http://10.0.0.2:7420", "node-a");
//     if (lock.tryAcquire("compaction", 900000)) {
//         …
//         lock.release("compaction");
//     }
//
// It fails closed: without an answer of the service, tryAcquire is false. Nothing here throws because of the network; only the
// constructor throws, std::invalid_argument, when it is given something that can't be right, and memory may run out.
//
// Any thread may use one object; calls on different threads don't wait for each other's answers.
//
// A lock lasts for its TTL, which is passed on unchanged, and isn't renewed unless Options::renew says so.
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

// A key as the schedule's id, and back. Keys of A-Z a-z 0-9 . _ : @ - that begin with a letter or digit are their own ids. Any
// other byte becomes ~ and two hexadecimal digits ("a b/c" is "a~20b~2Fc"), and what then doesn't begin with a letter or digit
// gets "x~~" in front ("_tmp" is "x~~_tmp"). No two keys have the same id. An id has at most 256 bytes.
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

// The key whose id this is; an id that no key has comes back as it is.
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

struct Options {
    std::string tokenFile;       // see baton_options; empty: none
    std::string caFile;          // empty: the system's
    std::uint64_t timeoutMs = 0; // of a call in all; 0: the default
    std::uint64_t graceMs = 0;   // what stopping a job takes: BATON_OVER comes so much earlier
    bool renew = false;          // keep each lock beyond its TTL, until it is released
    // Told what becomes of a lock that is held: BATON_LOST, BATON_REVOKED, BATON_NEAR, BATON_OVER, and BATON_RENEWED. On a thread
    // of the library; it may call anything here, must not throw, and should come back soon.
    std::function<void(const std::string &key, baton_event event)> watch;
    // A line that the library has to say. On any thread, also on several at once.
    std::function<void(baton_level level, const char *line)> log;
    // Each job runs on every node in turn. The members after it are optional: see baton_constraints.
    bool eachHost = false;
    std::uint64_t parallel = 0;
    std::uint64_t pauseMs = 0;
    std::string onError{};
    std::string group{}; // also without eachHost
};

class DistributedLock
{
  public:
    // What getHolderNodeId answers when nobody can say: no node has such a name, for it has spaces.
    static constexpr const char *unknownHolder = "(lock service unavailable)";

    // `endpoints`: URLs, comma-separated. `nodeId`: unique among the nodes; empty: the host's name.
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

    // Locks that are still held aren't released: nobody knows whether their jobs have ended. They expire.
    ~DistributedLock()
    {
        std::map<std::string, std::unique_ptr<Held>> held; // gone before the rest, since callbacks may still run
        const std::lock_guard<std::mutex> guard(mutex_);
        held.swap(held_);
    }
    DistributedLock(const DistributedLock &) = delete;
    DistributedLock &operator=(const DistributedLock &) = delete;

    // Whether this node has the lock now. False also when it has it already: a second job must not run beside the first.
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

    // Likewise, with all that baton.h can ask for: an occurrence or BATON_FIRING, a timetable, a wait. The request's schedule is
    // `key`, and its grace and constraints are those of the Options unless it has its own.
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

    // Does nothing when this node doesn't hold the lock.
    void release(const std::string &key)
    {
        release(key, BATON_SUCCEEDED);
    }

    // Likewise, and says how the job ended.
    void release(const std::string &key, baton_outcome outcome)
    {
        threadResult() = {};
        std::unique_ptr<Held> held = take(key);
        if (held) {
            (void)baton_release(held->lock, outcome, &threadResult());
            giveBack(std::move(held->client));
        }
    }

    // Likewise, with an exit code and a message. During an outage it blocks until the lock's deadline: see baton_report.
    void report(const std::string &key, const baton_ending &ending)
    {
        threadResult() = {};
        std::unique_ptr<Held> held = take(key);
        if (held) {
            (void)baton_report(held->lock, &ending, &threadResult());
            giveBack(std::move(held->client));
        }
    }

    // Who holds the lock: empty when it is free, unknownHolder when the service gives no answer. With eachHost, that is
    // this node's own lock.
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

    // What became of this thread's last call, on whichever object: who holds the lock, why it was refused (code, minimum_ms), or
    // why the service is unavailable.
    static const baton_result &lastResult()
    {
        return threadResult();
    }

    // The fencing token of a lock that this node holds, to hand to what the job writes to; 0 when it doesn't hold it.
    std::uint64_t token(const std::string &key) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto found = held_.find(key);
        return found != held_.end() && baton_lock_left_ms(found->second->lock) > 0
                   ? baton_lock_token(found->second->lock)
                   : 0;
    }

    // The firing of a lock that this node holds, as the service named it; else empty.
    std::string occurrence(const std::string &key) const
    {
        const std::lock_guard<std::mutex> guard(mutex_);
        const auto found = held_.find(key);
        const char *name = found != held_.end() ? baton_lock_occurrence(found->second->lock) : nullptr;
        return name != nullptr ? name : "";
    }

    // How long the job may still run; 0 when this node doesn't hold the lock.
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

    // A lock and the client that it came from, which is nobody else's meanwhile.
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
        const std::string key = held->key; // the callback may release the lock
        owner->options_.watch(key, event);
    }

    static const char *orNull(const std::string &text)
    {
        return text.empty() ? nullptr : text.c_str();
    }

    // `request` may then point to `constraints`.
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

    // A client that no other thread uses; null: none can be had.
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
        (void)take(key); // one that has expired; its thread ends outside of the mutex, which callbacks may want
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
    mutable std::mutex mutex_; // guards what follows; never held while the service is asked
    mutable std::vector<Client> idle_;
    std::map<std::string, std::unique_ptr<Held>> held_;
};

} // namespace baton

#endif
