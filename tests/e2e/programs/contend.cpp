// The DistributedLock of baton.hpp, two nodes of it, against a real cluster:
//
//   contend ENDPOINTS
//
// The schedules "expiring", "watched" and "counter" must allow short TTLs. Ends with a line `N passed, N failed`.
#include "baton.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <iostream>
#include <thread>
#include <vector>

using baton::DistributedLock;

namespace
{

int passed = 0;
int failed = 0;

void check(bool isRight, const std::string &what)
{
    (isRight ? passed : failed)++;
    std::cout << (isRight ? "ok     " : "FAILED ") << what;
    if (!isRight) {
        const baton_result &last = DistributedLock::lastResult();
        std::cout << " (last: " << last.status << " " << last.code << " " << last.text << ")";
    }
    std::cout << std::endl;
}

// Polls, with a deadline.
template <typename Condition> bool soon(Condition condition)
{
    for (int i = 0; i < 1000; i++) {
        if (condition()) {
            return true;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return false;
}

void testFiring(DistributedLock &a, DistributedLock &b)
{
    baton_request request{};
    request.ttl_ms = 60000;
    request.occurrence = "2026-03-01T03:00:00Z";
    check(a.acquire("firing", request) && a.occurrence("firing") == request.occurrence, "a firing is acquired");
    check(!b.acquire("firing", request) && (DistributedLock::lastResult().facts & BATON_SAME_OCCURRENCE) != 0,
          "a peer learns that the same firing is running");
    baton_ending ending{};
    ending.outcome = BATON_ENDED;
    ending.message = "result unknown & 100% \xff";
    a.report("firing", ending);
    check(DistributedLock::lastResult().status == BATON_OK && a.occurrence("firing").empty(), "its end is reported");
    check(!b.acquire("firing", request) && std::string(DistributedLock::lastResult().code) == "occurrence_done",
          "a firing that has ended isn't granted again");
}

void testAcquireAndRelease(DistributedLock &a, DistributedLock &b)
{
    check(a.getHolderNodeId("backup").empty(), "a free lock has no holder");
    check(a.tryAcquire("backup", 60000), "a free lock is acquired");
    check(a.getHolderNodeId("backup") == "node-a" && b.getHolderNodeId("backup") == "node-a", "both see its holder");
    check(a.token("backup") > 0 && b.token("backup") == 0, "only the holder has a token");
    check(!b.tryAcquire("backup", 60000), "a lock that a peer holds isn't acquired");
    check(DistributedLock::lastResult().status == BATON_HELD &&
              std::string(DistributedLock::lastResult().holder) == "node-a",
          "and the result names the peer");
    b.release("backup");
    check(a.getHolderNodeId("backup") == "node-a", "release without holding does nothing");
    check(!a.tryAcquire("backup", 60000), "the same node is refused a second time");
    check(DistributedLock::lastResult().status == BATON_HELD, "as held, by itself");
    const std::uint64_t first = a.token("backup");
    a.release("backup");
    check(a.getHolderNodeId("backup").empty() && a.token("backup") == 0, "released, it is free");
    check(b.tryAcquire("backup", 60000) && b.token("backup") > first, "and the peer gets it, with a higher token");
    b.release("backup", BATON_FAILED);
}

void testSameNodeElsewhere(const std::string &endpoints, DistributedLock &a)
{
    DistributedLock again(endpoints, "node-a");
    check(a.tryAcquire("twice", 60000) && !again.tryAcquire("twice", 60000),
          "the same node is refused from another process as well");
    a.release("twice");
}

void testExpiry(DistributedLock &a, DistributedLock &b)
{
    check(a.tryAcquire("expiring", 400), "a lock of 400 ms");
    check(soon([&] { return b.tryAcquire("expiring", 400); }), "is the peer's after it has expired");
    check(a.leftMs("expiring") == 0 && a.token("expiring") == 0, "and nothing is left of it for the first holder");
    check(soon([&] { return a.tryAcquire("expiring", 60000); }), "who gets it again later");
    b.release("expiring");
    check(a.getHolderNodeId("expiring") == "node-a", "and keeps it when the peer releases what had expired");
    a.release("expiring");
}

void testTtl(const std::string &endpoints, DistributedLock &a)
{
    const std::int64_t wanted = 1234567;
    baton_options options{};
    options.endpoints = endpoints.c_str();
    baton_client *client = nullptr;
    std::uint64_t ttl = 0;
    check(a.tryAcquire("ttl", wanted) && baton_open(&options, &client, nullptr) == BATON_OK, "a TTL of 1234567 ms");
    (void)baton_show(
        client, "ttl",
        [](void *context, const baton_held *held) { *static_cast<std::uint64_t *>(context) = held->ttl_ms; }, &ttl,
        nullptr);
    baton_close(client);
    check(ttl == static_cast<std::uint64_t>(wanted), "is passed on unchanged");
    a.release("ttl");
    check(!a.tryAcquire("ttl", 1000), "one that is shorter than the rule allows is refused");
    const baton_result &last = DistributedLock::lastResult();
    check(last.status == BATON_REFUSED && std::string(last.code) == "ttl_too_short" && last.minimum_ms == 30000,
          "and the result says which would do");
    check(!a.tryAcquire("ttl", 0) && !a.tryAcquire("ttl", -1) && last.status == BATON_INVALID,
          "0 and less never is one");
}

void testKeys(DistributedLock &a, DistributedLock &b)
{
    const std::string keys[] = {"", "_tmp", "a b/c", "~", "x~~", "x~~_tmp", "caf\xc3\xa9", "a~20b", "a%20b", "\n"};
    bool isReversible = true;
    for (const std::string &key : keys) {
        isReversible = isReversible && baton::keyOf(baton::scheduleOf(key)) == key;
    }
    check(isReversible, "every key comes back from its schedule");
    check(baton::scheduleOf("a b/c") == "a~20b~2Fc" && baton::scheduleOf("_tmp") == "x~~_tmp" &&
              baton::scheduleOf("db.main:0@eu-1") == "db.main:0@eu-1",
          "as it is written in baton.hpp");
    check(a.tryAcquire("a b/c", 60000) && b.getHolderNodeId("a b/c") == "node-a" && b.getHolderNodeId("a b").empty(),
          "keys of any bytes are locks of their own");
    a.release("a b/c");
    check(!a.tryAcquire(std::string(300, 'k'), 60000) && DistributedLock::lastResult().status == BATON_INVALID,
          "one that is too long is refused");
}

void testUnreachable()
{
    baton::Options options;
    options.timeoutMs = 300;
    std::atomic<int> lines{0};
    options.log = [&](baton_level, const char *line) {
        lines += std::string(line).find("schedule s skipped — lock service unavailable: ") == 0 ? 1 : 0;
    };
    DistributedLock nowhere("http://127.0.0.1:1,http://127.0.0.1:2", "node-a", options);
    check(!nowhere.tryAcquire("s", 60000), "an unreachable cluster grants nothing");
    check(DistributedLock::lastResult().status == BATON_UNAVAILABLE && lines == 1, "and isn't called held by a peer");
    check(nowhere.getHolderNodeId("s") == DistributedLock::unknownHolder, "nor is the lock called free");
    nowhere.release("s");
    bool isThrown = false;
    try {
        DistributedLock wrong("ftp://a", "node-a");
    } catch (const std::invalid_argument &) {
        isThrown = true;
    }
    check(isThrown, "only what can't be right is thrown");
}

// The callback releases the lock itself, and asks for it again.
void testWatch(const std::string &endpoints)
{
    std::atomic<int> over{0};
    std::atomic<bool> isAgain{false};
    DistributedLock *self = nullptr;
    baton::Options options;
    options.watch = [&](const std::string &key, baton_event event) {
        if (event == BATON_OVER && over++ == 0) {
            self->release(key, BATON_FAILED);
            isAgain = soon([&] { return self->tryAcquire(key, 60000); });
        }
    };
    DistributedLock lock(endpoints, "node-a", options);
    self = &lock;
    check(lock.tryAcquire("watched", 500) && soon([&] { return isAgain.load(); }),
          "without renewals the end is told, and the callback may release and acquire");
    lock.release("watched");
}

void testRenew(const std::string &endpoints, DistributedLock &b)
{
    std::atomic<int> renewed{0};
    baton::Options options;
    options.renew = true;
    options.watch = [&](const std::string &, baton_event event) { renewed += event == BATON_RENEWED ? 1 : 0; };
    DistributedLock lock(endpoints, "node-a", options);
    check(lock.tryAcquire("watched", 1000) && soon([&] { return renewed >= 5; }) && !b.tryAcquire("watched", 1000),
          "with renewals it lasts longer than its TTL");
    lock.release("watched");
}

void testEachHost(const std::string &endpoints)
{
    baton::Options options;
    options.eachHost = true;
    options.pauseMs = 500;
    DistributedLock a(endpoints, "node-a", options);
    DistributedLock b(endpoints, "node-b", options);
    check(a.tryAcquire("rolling", 60000), "the first node of a rolling job gets its turn");
    baton_request request{};
    request.ttl_ms = 60000;
    request.wait_ms = 1;
    check(!b.acquire("rolling", request), "a request's own wait limits the wait for a turn");
    a.release("rolling");
    check(b.tryAcquire("rolling", 60000), "otherwise a node waits for its turn, here through the pause");
    b.release("rolling");
}

// Each holder reads a number and writes one more: whoever isn't alone loses some.
void testContention(DistributedLock &a, DistributedLock &b)
{
    const int threads = 4;
    const int rounds = 5;
    std::atomic<int> counter{0};
    std::atomic<bool> isOrdered{true};
    std::atomic<int> inside{0};
    std::atomic<std::uint64_t> last{0};
    std::vector<std::thread> all;
    for (int i = 0; i < threads; i++) {
        DistributedLock &mine = i % 2 == 0 ? a : b;
        all.emplace_back([&] {
            for (int done = 0; done < rounds;) {
                if (!mine.tryAcquire("counter", 30000)) {
                    std::this_thread::yield();
                    continue;
                }
                isOrdered = isOrdered && inside++ == 0 && mine.token("counter") > last;
                last = mine.token("counter");
                const int before = counter;
                counter = before + 1;
                inside--;
                mine.release("counter");
                done++;
            }
        });
    }
    for (std::thread &thread : all) {
        thread.join();
    }
    check(counter == threads * rounds && isOrdered,
          "four threads of two nodes are never inside at once, and tokens grow");
}

} // namespace

int main(int argc, char **argv)
{
    if (argc != 2) {
        return 64;
    }
    const std::string endpoints = argv[1];
    DistributedLock a(endpoints, "node-a");
    DistributedLock b(endpoints, "node-b");
    check(a.nodeId() == "node-a", "a node knows its name");
    testAcquireAndRelease(a, b);
    testFiring(a, b);
    testSameNodeElsewhere(endpoints, a);
    testExpiry(a, b);
    testTtl(endpoints, a);
    testKeys(a, b);
    testUnreachable();
    testWatch(endpoints);
    testRenew(endpoints, b);
    testEachHost(endpoints);
    testContention(a, b);
    std::cout << passed << " passed, " << failed << " failed" << std::endl;
    return failed == 0 ? 0 : 1;
}
