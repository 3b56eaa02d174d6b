"""How long there is no leader: after kill -9, when one is stopped in order, and when its network falls silent. What the
milliseconds are on a quiet machine is in docs/reference/performance.md; here they are told, and bounded loosely.

BATON_FAILOVER_ROUNDS sets how many leaders are killed; tests/full.sh takes 500, and then none may take over a second."""

import http.client
import os
import re
import signal
import statistics
import threading
import time

import marks
from harness import Cluster, check, equal, unique, wait_for

ROUNDS = int(os.environ.get("BATON_FAILOVER_ROUNDS", "3"))


def grant(nodes, began, seconds=20):
    """Milliseconds from `began` until one of `nodes` grants a fresh lock, asked in turn with one key."""
    schedule, turn = unique("soon"), 0
    while time.monotonic() - began < seconds:
        node = nodes[turn % len(nodes)]
        turn += 1
        try:
            if node.acquire(schedule, key=schedule, ttl_ms=60000).status == 201:
                return (time.monotonic() - began) * 1000
        except (OSError, http.client.HTTPException):
            pass
        time.sleep(0.0005)
    return seconds * 1000


class Asking(threading.Thread):
    """Grants without a pause through `nodes`; `longest` is the most milliseconds between two."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes = nodes
        self.grants = 0
        self.longest = 0.0
        self.ending = threading.Event()

    def run(self):
        last = time.monotonic()
        while not self.ending.is_set():
            grant(self.nodes, last)
            now = time.monotonic()
            self.longest, last = max(self.longest, (now - last) * 1000), now
            self.grants += 1


def steady(cluster):
    """(leader, others), when all streams are up and a grant was given through each."""
    wait_for(lambda: all((node.health() or {}).get("status") == "ok" for node in cluster.nodes), "all streams are up", nodes=cluster.nodes)
    leader = cluster.leader()
    others = [node for node in cluster.nodes if node is not leader]
    for node in others:
        grant([node], time.monotonic())
    return leader, others


def told(name, times):
    return f"{name} {statistics.median(times):.0f} ms of {len(times)} ({min(times):.0f} to {max(times):.0f})"


def killed(cluster):
    leader, others = steady(cluster)
    began = time.monotonic()
    leader.signal(signal.SIGKILL)
    took = grant(others, began)
    leader.kill()
    leader.start()
    return took


def logged_ms(log, text):
    """When the last line with `text` was written."""
    line = [line for line in log.splitlines() if text in line][-1]
    clock = re.match(r"time=[^T]*T(\d+):(\d+):(\d+\.\d+)Z", line)
    return (int(clock[1]) * 3600 + int(clock[2]) * 60 + float(clock[3])) * 1000


def handed_over(cluster):
    """From the old leader's last word to the election of the next."""
    leader, others = steady(cluster)
    equal(leader.stop(), 0, "exit code")
    wait_for(lambda: cluster.leader(), "another leader")
    elected = max(logged_ms(node.log, "leader elected") for node in others if "leader elected" in node.log)
    leader.start()
    return elected - logged_ms(leader.log, "transferring leadership")


def stopped(cluster):
    leader, others = steady(cluster)
    asking = Asking(others)
    asking.start()
    wait_for(lambda: asking.grants > 20, "grants", pause=0.001)
    asking.longest = 0.0
    equal(leader.stop(), 0, "exit code")
    grants = asking.grants
    wait_for(lambda: asking.grants > grants + 20, "grants go on", pause=0.001)
    asking.ending.set()
    asking.join(30)
    leader.start()
    return asking.longest


def silent(cluster):
    """Its connections stay, and nothing comes over them."""
    leader, others = steady(cluster)
    began = time.monotonic()
    leader.signal(signal.SIGSTOP)
    took = grant(others, began)
    leader.signal(signal.SIGCONT)
    return took


@marks.quick
def test_a_dead_leader_is_replaced_at_once():
    """Its closed connections tell, and nobody waits for the election timeout."""
    timeout_ms = 3000
    with Cluster(flags=["--election-timeout", str(timeout_ms)]) as cluster:
        cluster.start()
        times = [killed(cluster) for _ in range(5)]
        check(min(times) < timeout_ms / 2, f"{times}")  # noise only adds time; replica/elections_test.c bounds the median
        return told("kill -9 to the next grant: median", times)


@marks.unsanitized
@marks.takes(10)
def test_there_is_soon_another_leader():
    with Cluster(default_timing=True) as cluster:
        cluster.start()
        times = {
            "kill -9 to the next grant": killed,
            "SIGTERM to the next leader": handed_over,
            "the longest time between two grants meanwhile": stopped,
            "silence to the next grant": silent,
        }
        for name, measure in times.items():
            times[name] = [measure(cluster) for _ in range(ROUNDS if measure is killed else min(ROUNDS, 30))]
            check(statistics.median(times[name]) < 5000, f"{name}: {times[name]}")
            check(measure is not killed or ROUNDS < 100 or max(times[name]) < 1000, f"{name}: {sorted(times[name])[-5:]}")
        return "medians: " + "; ".join(told(name, values) for name, values in times.items())
