"""The guard: what a request costs each node of three, in counts, against counts.json."""

import json
import pathlib
import platform

import callgrind
from harness import Cluster
from report import number

RECORD = pathlib.Path(__file__).with_name("counts.json")
# How much more than the record passes. Which events share a turn of the loop is left to chance, and a turn has its system calls;
# the C library chooses its routines by the processor.
ALLOWED = {"instructions": 1.15, "system calls": 1.25, "allocations": 1.1, "flushes": 1.25}
LEAST = {"system calls": 1}  # a record below it is mostly the noise of timers
RUNS_KEPT = 16  # a schedule's history is full before anything is counted


def cycle(burst, times):
    names = [f"bench-{i:06}" for i in range(len(burst.connections))]
    for _ in range(times):
        burst.release(burst.acquire(names))
    return 2 * times * len(names)


def measure():
    counts = {}
    with Cluster(flags=callgrind.PATIENT) as cluster:
        for node in cluster.nodes:
            callgrind.start(node)
        cluster.wait_ready(seconds=120)
        cluster.wait_rules()
        nodes = {"leader": cluster.leader(), "follower": cluster.followers()[0]}
        meters = {role: callgrind.Meter(node) for role, node in nodes.items()}
        for asked, node in nodes.items():
            for size, times in ((64, 16), (1, 128)):
                burst = callgrind.Burst(node, size)
                cycle(burst, RUNS_KEPT)
                for meter in meters.values():
                    meter.begin()
                requests = cycle(burst, times)
                for role, meter in meters.items():
                    counts[f"{size} at once to the {asked}: {role}"] = meter.end(requests)
    return counts


def guard(record):
    """Prints a line for each case; returns how many failed. Libraries differ between releases and processors, so that each has a
    record of its own."""
    machine = f"{platform.freedesktop_os_release()['VERSION_CODENAME']} {platform.machine()}"
    records = json.loads(RECORD.read_text())
    if not record and machine not in records:
        print(f"{RECORD.name} has nothing for {machine}: make it with --record")
        raise SystemExit(77)
    counts = measure()
    if record:
        records[machine] = counts
        RECORD.write_text(json.dumps(records, indent=1) + "\n")
    failed = 0
    for case, recorded in records[machine].items():
        over = [name for name, count in counts[case].items() if count > max(recorded[name], LEAST.get(name, 0)) * ALLOWED[name]]
        failed += bool(over)
        print("FAILED" if over else "ok    ", f"{case}:",
              ", ".join(f"{number(count)} {name}" + (f" (were {number(recorded[name])})" if name in over else "")
                        for name, count in counts[case].items()))  # fmt: skip
    if failed:
        print("A request costs more than it did. If that is its price: tests/bench/run.sh --record")
    print(f"{len(counts) - failed} passed, {failed} failed")
    return failed
