"""baton, its peers and the probes, in turns. Each figure is a list with one value for each round."""

import collections
import functools
import json
import os
import pathlib
import random
import time

import harness
import systems
from test_bounds import resident

CONNECTIONS = (1, 16, 64, 256)
OPEN_RATE = 2000  # requests a second, which every peer keeps up with
OPEN = f"{OPEN_RATE}/s"  # stands where a closed loop has the number of its connections


def flushes():
    """What the disk was told to make durable, by all nodes; nothing where the file system has no disk of its own."""
    device = os.stat(harness.ROOT).st_dev
    path = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}")
    path = path / ".." if (path / "partition").exists() else path
    return {"flushes": int((path / "stat").read_text().split()[15])} if path.exists() else {}


def measure_one(system, row, role, load, seconds):
    servers = system.by_role()

    def counters():
        return {f"{name}_cpu_us": server.cpu_s() * 1e6 for name, server in servers.items()} | flushes()

    connections, rate = (64, OPEN_RATE) if load == OPEN else (load, 0)
    run = functools.partial(systems.load, system.protocols[row], servers[role].port, connections, seconds, rate, counters=counters)
    try:
        result = run()
    except harness.Failure:
        if not system.recovers():
            raise
        result = run()
    del result["count"]
    return result | {"rss_mb": resident(servers[role]) / 1e6}


def wait_for_quiet(running):
    """What a system has put off (collecting garbage, a snapshot) shall not be done in the time of the next one."""
    servers = [server for system in running for server in system.servers]
    for _ in range(100):
        before = [server.cpu_s() for server in servers]
        time.sleep(0.1)
        if all(server.cpu_s() - used < 0.01 for server, used in zip(servers, before)):
            return


class Results(collections.defaultdict):
    """{case: {figure: [value, …]}}, where a case is "SYSTEM, ROLE THAT IS ASKED, LOAD"."""

    def __init__(self):
        super().__init__(lambda: collections.defaultdict(list))

    def note(self, case, figures):
        for name, value in figures.items():
            self[case][name].append(round(value, 4))

    def note_idle(self, rows):
        for system, row in rows:
            self.note(f"{row}, leader, idle", {"rss_mb": resident(system.by_role()["leader"]) / 1e6})


def start(peers, against):
    return [systems.Baton(), *([systems.Baton("baton before", against)] if against else []), *peers(), systems.Empty()]


def begin_round(running, number, rounds):
    print(f"round {number + 1} of {rounds}", flush=True)
    for system in running:
        system.tidy()
    wait_for_quiet(running)


def shuffled(rows, number, load):
    """Nobody always comes behind the same one, whose disk may still be busy."""
    return random.Random(f"{number} {load}").sample(rows, len(rows))


def closed_loop(rounds, seconds, peers, against):
    """Only the leaders of baton and of etcd with gRPC, its faster protocol, and the empty response. baton also gets forms."""
    results = Results()
    running = start(systems.start_etcds if peers else list, against)
    running[0].protocols["baton form"] = "baton-form"
    rows = [(system, row) for system in running for row, protocol in system.protocols.items() if protocol != "etcd-json"]
    results.note_idle(rows)
    for system, row in rows:
        measure_one(system, row, "leader", 16, seconds)
    for number in range(rounds):
        begin_round(running, number, rounds)
        for load in CONNECTIONS:
            for system, row in shuffled(rows, number, load):
                results.note(f"{row}, leader, {load}", measure_one(system, row, "leader", load, seconds))
                wait_for_quiet([system])
    harness.kill_everything()
    return results


def measure(rounds, seconds, peers, against):
    results = Results()
    for _ in range(rounds - 1):  # a start of its own for each; the last is that of the cluster that is compared
        results.note("baton, leader, idle", {"rss_mb": resident(systems.Baton().by_role()["leader"]) / 1e6})
        harness.kill_everything()
    harness.STARTED.clear()  # whose logs a failure shows
    running = start(systems.start_peers if peers else list, against)
    rows = [(system, row) for system in running for row in system.protocols]
    results.note_idle(rows)
    for system, row in rows:
        for role in system.roles:
            measure_one(system, row, role, 16, system.warm_up_s / len(system.roles))
    for number in range(rounds):
        begin_round(running, number, rounds)
        for processes in (1, 3):
            probe = json.loads(systems.output(systems.BUILD / "tests/bench/bench_disk", harness.ROOT, processes))
            results.note(f"disk, probe, {processes}", {name: probe[name] for name in ("p50_ms", "p99_ms")})
        for load in (*CONNECTIONS, OPEN):
            for system, row in shuffled(rows, number, load):
                for role in ("leader",) if load == OPEN else system.roles:
                    results.note(f"{row}, {role}, {load}", measure_one(system, row, role, load, seconds))
                    wait_for_quiet([system])
    harness.kill_everything()
    return results
