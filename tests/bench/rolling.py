"""A rolling job with one slot and no pause: the service's CPU time for a round, and how long a slot takes to reach the next host."""

import contextlib
import http.client
import itertools
import json
import selectors
import statistics
import time
from collections.abc import Iterator
from typing import Any

import cpu
import crowd
import many_ids
import series
import skips
import systems
from harness import STARTED, Cluster, Node, check, equal, unique, wait_for

HOSTS = (100, 300, 1000)
STAGES = 10
AGENTS = 10
JOB_S = 0.1

Figures = dict[str, float]


def open_round(node: Node, job: str, hosts: int) -> str:
    trigger = node.request("POST", f"/schedules/{job}/trigger", {}).json
    equal(trigger["hosts"], hosts, "the hosts of the round")
    return str(trigger["occurrence"])


class Host:
    """An HTTP client with one connection."""

    def __init__(self, node: Node, job: str, name: str, stage: int | None) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=60)
        self.schedule = f"{job}@{name}"
        constraints = {"job": job} if stage is None else {"job": job, "stage": "reported", "max_failures": "10%"}
        self.fields = {"holder": name, "constraints": constraints}
        self.report = {} if stage is None else {"stage": stage}

    def send(self, method: str, path: str, **fields: object) -> None:
        self.connection.request(method, path, json.dumps(self.fields | fields) if fields else None)

    def receive(self) -> dict[str, Any]:
        response = self.connection.getresponse()
        body: dict[str, Any] = json.loads(response.read())
        check(response.status in (200, 201), f"{self.schedule}: {body}")
        return body


def take_turns(hosts: list[Host], occurrence: str) -> list[float]:
    """All ask at once, and each releases as soon as it is granted. Returns when the releases were sent."""
    ends: list[float] = []
    with selectors.DefaultSelector() as waiting:
        for host in hosts:
            host.send("POST", f"/locks/{host.schedule}", occurrence=occurrence, ttl_ms=60000, wait_ms=600000, **host.report)
            waiting.register(host.connection.sock, selectors.EVENT_READ, host)
        while len(ends) < len(hosts):
            ready = waiting.select(60)
            equal(len(ready), 1, "hosts that have the slot")
            host = waiting.unregister(ready[0][0].fileobj).data
            token = host.receive()["token"]
            ends.append(time.monotonic())
            host.send("DELETE", f"/locks/{host.schedule}?token={token}&outcome=succeeded")
            host.receive()
    return ends


def http_round(nodes: list[Node], count: int, is_staged: bool = False) -> Figures:
    """Measures the job's second round, in which every host has a last start."""
    job = unique("rolling")
    hosts = [Host(nodes[number % len(nodes)], job, f"host-{number}", number % STAGES if is_staged else None) for number in range(count)]
    with contextlib.ExitStack() as connections:
        for host in hosts:
            connections.callback(host.connection.close)
            host.send("PUT", f"/schedules/{host.schedule}/timetable", cron="@manual", timezone="UTC")
        for host in hosts:
            host.receive()
        take_turns(hosts, open_round(nodes[0], job, count))
        used_s = sum(map(cpu.used_seconds, nodes))
        ends = take_turns(hosts, open_round(nodes[0], job, count))
        cpu_ms = (sum(map(cpu.used_seconds, nodes)) - used_s) * 1000
    gaps_s = [later - earlier for earlier, later in itertools.pairwise(ends)]
    return {"cpu_ms": cpu_ms, "host_cpu_us": cpu_ms * 1000 / count, "handover_ms": statistics.median(gaps_s) * 1000}


@contextlib.contextmanager
def agent(nodes: list[Node], holder: str, job: dict[str, str]) -> Iterator[None]:
    home = systems.new_directory("agent")
    endpoints = [f"http://127.0.0.1:{node.http_port}" for node in nodes]
    (home / "agent.yaml").write_text(json.dumps({"holder": holder, "endpoints": endpoints, "jobs": [job]}))
    process = systems.Server.start(home, None, skips.DYNAMIC, "agent", "--config", "agent.yaml").process
    try:
        wait_for(lambda: nodes[0].request("GET", f"/schedules/{job['schedule']}@{holder}/timetable").status == 200, "the agent declares its job")
        yield
    finally:
        process.terminate()
        process.wait(60)


def agent_round(nodes: list[Node]) -> Figures:
    journal = systems.new_directory("rolling") / "journal"
    journal.touch()
    stamp = f"date +%s.%N >>'{journal}'"
    job = {"schedule": unique("rolling"), "cron": "@manual", "hosts": "each", "shell": f"{stamp}; sleep {JOB_S}; {stamp}"}
    with contextlib.ExitStack() as agents:
        for number in range(AGENTS):
            agents.enter_context(agent(nodes, f"agent-{number}", job))
        used_s = sum(map(cpu.used_seconds, nodes))
        open_round(nodes[0], job["schedule"], AGENTS)
        wait_for(lambda: journal.read_text().count("\n") == 2 * AGENTS, "every agent has run the job", 60, pause=0.2)
        cpu_ms = (sum(map(cpu.used_seconds, nodes)) - used_s) * 1000
    stamps = list(map(float, journal.read_text().split()))
    check(all(end - start >= JOB_S for start, end in zip(stamps[::2], stamps[1::2], strict=True)), "no two jobs overlap")
    gaps_s = [start - end for end, start in zip(stamps[1:-1:2], stamps[2::2], strict=True)]
    return {"cpu_ms": cpu_ms, "host_cpu_us": cpu_ms * 1000 / AGENTS, "handover_ms": statistics.median(gaps_s) * 1000}


def measure(rounds: int, against: str | None) -> dict[str, dict[str, list[float]]]:
    STARTED.clear()  # whose logs a failure shows
    crowd.allow_files(4 * max(HOSTS))
    seen: dict[str, list[Figures]] = {}
    most = max(HOSTS)
    with contextlib.ExitStack() as stack:
        builds = {}
        for build, (batond, _) in many_ids.builds(against, None).items():
            cluster = stack.enter_context(Cluster(binary=batond))
            cluster.start().leader()
            builds[build] = cluster.nodes
        for _ in range(rounds):
            for count, is_staged in [*((count, False) for count in HOSTS), (most, True)]:
                for build, nodes in builds.items():  # each gets every HTTP round, because the rounds before make a round cost more
                    case = f"{count} HTTP clients{' in stages' * is_staged}{build}"
                    seen.setdefault(case, []).append(http_round(nodes, count, is_staged=is_staged))
            seen.setdefault(f"{AGENTS} agents", []).append(agent_round(builds[""]))
    return series.by_figure(seen)
