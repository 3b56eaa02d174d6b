"""What more locks cost: the next acquire, memory, and renewing many at once."""

import http.client
import itertools
import json
import re
import statistics
import time

import callgrind
import systems
from crowd import Crowd
from harness import STARTED, Cluster, equal, post_bytes, wait_for
from test_bounds import resident

HELD = (1, 1000, 100000, 999000)  # the last leaves room below the limit of a million for what is measured
HOUR_MS = 3600000
STRINGS_BYTES = 16 + 16 + 32  # id, holder, and the key that the node makes


def hold(node, numbers, ttl_ms=lambda number: HOUR_MS):
    requests = (post_bytes(f"/locks/schedule-{i:07}", {"holder": f"schedule-{i:07}", "ttl_ms": ttl_ms(i)}) for i in numbers)
    with Crowd(node.http_port, 64) as crowd:
        equal(crowd.ask(requests, depth=16), {201: len(numbers)}, "answers")


def acquire_instructions(node, meter, held, size):
    """Of 64 new names that lie evenly among those that are held, `size` at a time."""
    names = [f"schedule-{held * i // 64:07}.{size:02}.{i:02}" for i in range(64)]
    burst = callgrind.Burst(node, size)
    meter.begin()
    granted = [burst.acquire(names[i : i + size]) for i in range(0, len(names), size)]
    instructions = meter.end(len(names))["instructions"]
    for locks in granted:
        burst.release(locks)
    return instructions


def with_held(held):
    """A node alone: what the others of a cluster would add to each request would only make the rest look flatter."""
    STARTED.clear()  # whose logs a failure shows
    with Cluster(size=1, flags=callgrind.PATIENT) as cluster:
        node = cluster.start().leader()
        hold(node, range(held))
        node.stop(60)
        callgrind.start(node, counting=False)
        node.wait_ready(seconds=600)
        callgrind.tell(node, "instrumentation", "on")
        warm = callgrind.Burst(node, 64)
        warm.release(warm.acquire([f"warm-{i}" for i in range(64)]))
        wait_for(lambda: callgrind.take(node)["instructions"] < 2e6, "no snapshot is being written", 600, pause=0.3)
        meter = callgrind.Meter(node)
        return {"alone": acquire_instructions(node, meter, held, 1), "among_64": acquire_instructions(node, meter, held, 64)}


def table_bytes():
    """For a lock, beyond its strings; the most of several kinds of names."""
    said = systems.output("sh", "-c", '"$0" 2>&1 || :', systems.BUILD / "tests/unit/server/core/test_core_memory")
    return max(float(each) for each in re.findall(r"([\d.]+) bytes each", said))


def memory():
    """RSS per lock beyond its strings, of one node while it fills. It includes the event ring and the log since the last snapshot."""
    process_bytes = {}
    with Cluster(size=1, flags=callgrind.PATIENT) as cluster:
        node = cluster.start().leader()
        empty = resident(node)
        for before, held in itertools.pairwise((0, 100000, 250000, 500000, 750000, HELD[-1])):
            hold(node, range(before, held))
            process_bytes[str(held)] = round((resident(node) - empty) / held - STRINGS_BYTES)
    return {"process_bytes": process_bytes, "table_bytes": table_bytes()}


class Renewer:
    """Holds 1,000 locks, and renews one of them or all."""

    def __init__(self, node):
        hold(node, range(1000))
        locks = [{"schedule_id": lock["schedule_id"], "token": lock["token"]} for lock in node.request("GET", "/locks").json["locks"]]
        self.connection = http.client.HTTPConnection("127.0.0.1", node.http_port)
        self.requests = {1: (f"/locks/{locks[0]['schedule_id']}/renew", json.dumps({"token": locks[0]["token"]}).encode()),
                         1000: ("/renew", json.dumps({"locks": locks}).encode())}  # fmt: skip

    def took_ms(self, n):
        began = time.perf_counter()
        self.connection.request("POST", *self.requests[n])
        answer = self.connection.getresponse().read()
        ended = time.perf_counter()
        equal(answer.count(b'"expires_at"'), n, "renewed")
        return (ended - began) * 1000

    def median_ms(self, n, times=100):
        return round(statistics.median(self.took_ms(n) for _ in range(times)), 4)


def renewals(rounds):
    with Cluster() as cluster:
        renewer = Renewer(cluster.start().leader())
        pairs = [(renewer.median_ms(1), renewer.median_ms(1000)) for _ in range(rounds)]
        return dict(zip(("single_ms", "batch_ms"), zip(*pairs)))


def measure():
    return {"held": {str(held): with_held(held) for held in HELD}}
