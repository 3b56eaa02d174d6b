"""How long the leader's loop stands still while much happens at once, by its own baton_loop_stall_seconds."""

import concurrent.futures
import datetime
import http.client
import itertools
import os
import re
import statistics
import threading
import time

import systems
from crowd import Crowd, allow_files, connect_and_use
from growth import HOUR_MS, hold
from harness import STARTED, Cluster, check, equal, post_bytes, wait_for
from test_bounds import resident
from test_metrics import Scrape
from test_tls import Authority, certificate_of
from witness import Witness

TELLING = ["--log-level", "debug"]  # of each turn of 5 ms and more, with its CPU time
TOLD_US = 5000
LOCKS = 100000
WAITERS = 10000
SOURCES = itertools.cycle(range(1, 251))
HEALTH = b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n"
DASHBOARD = ("/health", "/cluster", "/locks?limit=50", "/freezes?limit=100", "/schedules?limit=50&consistency=stale")


def stolen_ms():
    """For how long the host has kept the processors of this virtual machine from running, all together."""
    with open("/proc/stat") as stat:
        return int(stat.readline().split()[8]) * 1000 / os.sysconf("SC_CLK_TCK")


class Turns:
    """Those of a node from now on."""

    def __init__(self, node):
        self.node, self.logged = node, len(node.log)
        self.before, self.stolen_ms = self.buckets(), stolen_ms()
        self.witness = Witness()

    def buckets(self):
        values = Scrape(self.node).values.items()
        return {float(labels[0][1]) * 1000: count for (name, labels), count in values if name == "baton_loop_stall_seconds_bucket"}

    def witnessed(self, told):
        pauses = [pause for processor in self.witness.end() for pause in processor]
        turns = [(datetime.datetime.fromisoformat(ended).timestamp(), int(wall_us) / 1e6) for ended, wall_us, _ in told]
        paused = sum(any(began < end and ended > end - took for began, ended in pauses) for end, took in turns)
        return {"long_in_pauses": paused} if self.witness.is_there else {}

    def end(self):
        """Times are upper bounds of the histogram's classes, unless the log has them."""
        counts = {bound_ms: count - self.before[bound_ms] for bound_ms, count in self.buckets().items()}
        turns = max(counts.values())

        def quantile_ms(share):
            return min(bound_ms for bound_ms, count in counts.items() if count >= share * turns)

        log = self.node.log[self.logged :]
        check("leadership ended" not in log, "it led all the time")
        told = re.findall(r"time=(\S+) .*event loop stalled.* wall_us=(\d+) cpu_us=(\d+)", log)
        longest_ms, longest_cpu_ms = (max((int(turn[i]) / 1000 for turn in told), default=quantile_ms(1)) for i in (1, 2))
        beyond = sorted((int(wall_us) / 1000 for _, wall_us, _ in told), reverse=True)[int(turns / 1000) :]
        return self.witnessed(told) | {"turns": turns, "p999_ms": beyond[0] if beyond else quantile_ms(0.999), "longest_ms": longest_ms, "longest_cpu_ms": longest_cpu_ms,
                "long": len(told), "long_by_cpu": sum(int(cpu_us) >= TOLD_US for _, _, cpu_us in told),
                "stolen_ms": stolen_ms() - self.stolen_ms, "snapshots": log.count("snapshot taken"), "rss_mb": resident(self.node) / 1e6}  # fmt: skip


def expiry(rounds):
    """The shortest TTL is half a minute, so the locks of all rounds are granted first; each round has a second of its own."""
    rounds = min(rounds, 10)  # a million locks
    with Cluster(flags=TELLING) as cluster:
        leader = cluster.start().leader()

        def expired():
            return Scrape(leader).get("baton_lock_expirations_total")

        first = time.monotonic() + 70 + 6 * rounds  # all must be granted 30 s before that, also on a slow machine
        ends = [first + 5 * number for number in range(rounds)]
        hold(leader, range(rounds * LOCKS), lambda i: int((ends[i // LOCKS] - time.monotonic()) * 1000) + i % 1000)
        for number, end in enumerate(ends):
            time.sleep(max(0, end - 0.5 - time.monotonic()))
            turns = Turns(leader)
            equal(expired(), number * LOCKS, "locks that have ended before their second")
            wait_for(lambda: expired() > number * LOCKS, "the first has ended", 60, pause=0.1)
            began = time.monotonic()
            wait_for(lambda: expired() >= (number + 1) * LOCKS, "they have ended", 60, pause=0.1)
            yield {"ended_in_s": time.monotonic() - began} | turns.end()


def waiters(rounds, first=None, tls=False):
    """They come, the lock goes from hand to hand a hundred times, and the rest hangs up."""
    allow_files(WAITERS + 2000)
    with Cluster(flags=TELLING) as cluster:
        if tls:
            Authority().guard(cluster)
        leader = cluster.start().leader()

        def until_waiting(n):
            wait_for(lambda: Scrape(leader).get("baton_waiting_requests") == n, f"{n} wait", 60, pause=0.2)

        for number in range(rounds):
            name = f"wanted-{number}"
            leader.acquire(name)
            turns = None if first else Turns(leader)
            with Crowd(leader.http_port, 0 if first else WAITERS, f"127.0.1.{next(SOURCES)}", leader.tls) as crowd:
                if first:
                    connect_and_use([crowd], WAITERS, first)
                    turns = Turns(leader)
                crowd.send(post_bytes(f"/locks/{name}", {"holder": f"h{i}", "ttl_ms": HOUR_MS, "wait_ms": HOUR_MS}) for i in range(WAITERS))
                until_waiting(WAITERS)
                for handed in range(100):
                    equal(leader.release(name, leader.status(name).json["holders"][0]["token"]).status, 200, "release")
                    crowd.read_until(lambda: crowd.statuses[201] > handed, "the next one has it")
            until_waiting(0)
            yield turns.end()


def kept_waiters(rounds):
    """The same on connections that were used before."""
    return waiters(rounds, HEALTH)


def tls_waiters(rounds):
    return waiters(rounds, HEALTH, tls=True)


def connect(node):
    return http.client.HTTPSConnection("127.0.0.1", node.http_port, context=node.tls, timeout=30)


def shake_hands(node, ending, shaken):
    while not ending.wait(0.01):
        shaken.append(certificate_of(node))


def watch_dashboard(node, ending):
    connection = connect(node)
    while not ending.wait(0.25):  # as often as the page does while much happens
        for path in DASHBOARD:
            connection.request("GET", path)
            answer = connection.getresponse()
            check(answer.read() and answer.status == 200, f"{path} is answered")


def read_events(node, ending):
    connection = connect(node)
    connection.request("GET", "/events")
    while not ending.is_set():
        check(connection.sock.recv(1 << 16), "a reader of events isn't closed")


def everything(rounds):
    """All behind TLS, with 100,000 locks and 1,000 policies: 5,000 requests a second, up to 100 handshakes, four dashboards and four
    readers of all events. A round lasts until a snapshot was taken, and two seconds more."""
    with Cluster(flags=TELLING) as cluster:
        hold(cluster.start().leader(), range(LOCKS))
        leader = cluster.leader()
        for i in range(1000):
            leader.request("PUT", f"/schedules/schedule-{i:07}", {"expected_every_ms": HOUR_MS})
        cluster.stop()
        Authority().guard(cluster)
        leader = cluster.start().leader()
        ending, reached, shaken = threading.Event(), [], []

        def load(seconds=2):
            reached.append(systems.load("baton", leader.http_port, 64, seconds, rate=5000, tls=True)["per_s"])

        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            others = [pool.submit(other, leader, ending) for other in 4 * [watch_dashboard, read_events]]
            others.append(pool.submit(shake_hands, leader, ending, shaken))
            try:
                for _ in range(rounds):
                    turns, began = Turns(leader), time.monotonic()
                    wait_for(lambda: load() or "snapshot taken" in leader.log[turns.logged :], "a snapshot is taken", 300)
                    load()
                    yield turns.end() | {"per_s": statistics.median(reached), "handshakes_per_s": len(shaken) / (time.monotonic() - began)}
                    shaken.clear()
                    reached.clear()
            finally:
                ending.set()
                load(0.1)  # wakes the readers
        for other in others:
            other.result()


def measure(rounds):
    """{scene: {figure: [value of each round, …]}}"""
    results = {}
    for scene in (expiry, waiters, kept_waiters, tls_waiters, everything):
        STARTED.clear()  # whose logs a failure shows
        seen = list(scene(rounds))
        results[scene.__name__] = {name: [one[name] for one in seen] for name in seen[0]}
    return results
