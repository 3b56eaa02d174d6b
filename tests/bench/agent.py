"""One agent with many jobs that are due at once: when the last one starts, and what a skipped firing costs."""

import contextlib
import json
import os
import pathlib
import re
import subprocess
import time
import urllib.request

import skips
import systems
from harness import STARTED, Cluster, Node, check, equal, free_port, unique, wait_for
from test_tls import Authority

STAMP = ["/bin/date", "+%s.%N"]
START_JOBS = 50
TURN_S = 3  # from one agent's firing to the next agent's
SKIP_JOBS = (1, 50, 500)
JUDGED_SKIP_JOBS = 500
TENFOLD_SKIP_JOBS = 5000
OTHER_ROUNDS = 2  # at most, for the other sizes
RIVAL_RUNS_S = 0.7
STANDBY_S = 5  # by then the agent has asked twice more
LAST_STANDBY_S = 13  # by then it has given up

Figures = dict[str, list[float]]


class Agent:
    def __init__(self, nodes: list[Node], schedules: list[str], timetable: dict[str, str], program: os.PathLike[str] | str = skips.DYNAMIC,
                 ca_file: str | None = None) -> None:  # fmt: skip
        home, port = systems.new_directory("agent"), free_port()
        self.output = home / "log"
        jobs = [{"schedule": name, "command": STAMP, **timetable} for name in schedules]
        endpoints = [f"{'https' if ca_file else 'http'}://127.0.0.1:{node.http_port}" for node in nodes]
        config = {"holder": "agent", "endpoints": endpoints, "listen": f"127.0.0.1:{port}", "jobs": jobs}
        (home / "agent.yaml").write_text(json.dumps(config | ({"ca_file": ca_file} if ca_file else {})))
        self.server = systems.Server.start(home, port, program, "agent", "--config", "agent.yaml")
        wait_for(lambda: nodes[0].request("GET", f"/schedules/{schedules[-1]}/timetable").status == 200, "the timetables are declared", pause=0.2)

    def close(self) -> None:
        self.server.process.terminate()
        self.server.process.wait(60)

    def stamps(self, since_s: float) -> list[float]:
        return sorted(at for at in map(float, re.findall(r"^\d+\.\d{9}$", self.output.read_text(), re.M)) if at >= since_s)

    def count(self, metric: str) -> int:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{self.server.port}/metrics", timeout=60) as page:
            return sum(map(int, re.findall(rf"^baton_agent_{metric}\{{.*\}} (\d+)$", page.read().decode(), re.M)))

    def cpu_s(self) -> float:
        """With that of its children, whether they have ended or not."""
        pid = self.server.process.pid
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        return self.server.cpu_s() + (stat_ticks(pid)[1] + sum(sum(stat_ticks(int(child))) for child in children)) / os.sysconf("SC_CLK_TCK")


def stat_ticks(pid: int) -> tuple[int, int]:
    """Its own CPU time, and that of its reaped children."""
    with contextlib.suppress(OSError):
        user, system, *reaped = map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15])
        return user + system, sum(reaped)
    return 0, 0


def sleep_until(at_s: float) -> None:
    time.sleep(max(0, at_s - time.time()))


def shell_loop_s(count: int) -> float:
    began_s = time.time()
    stamps = subprocess.run(["bash", "-c", f'for ((i = 0; i < {count}; i++)); do "$@" & done; wait', "loop", *STAMP],
                            check=True, stdout=subprocess.PIPE).stdout  # fmt: skip
    return max(map(float, stamps.split())) - began_s


def daily_at(due_s: int) -> dict[str, str]:
    due = time.gmtime(due_s)
    return {"cron": f"{due.tm_sec} {due.tm_min} {due.tm_hour} * * *"}


def one_start(agent: Agent, count: int, due_s: int) -> dict[str, float]:
    """From the planned instant, so it includes the agent's random delay."""
    check(time.time() < due_s, "the agent wasn't ready in time: the machine is too busy")
    sleep_until(due_s - 0.1)
    cpu_s = agent.cpu_s()
    sleep_until(due_s + 0.5)
    wait_for(lambda: len(agent.stamps(due_s)) >= count, "all jobs have started", 120, pause=0.2)
    wait_for(lambda: agent.count("running") + agent.count("standbys") == 0, "all jobs have ended", 120, pause=0.2)
    figures = {"agent_s": agent.stamps(due_s)[count - 1] - due_s, "cpu_ms": (agent.cpu_s() - cpu_s) * 1000 / count}
    return figures | {"shell_s": shell_loop_s(count)}


def write_s(node: Node) -> float:
    began_s = time.monotonic()
    for _ in range(20):
        node.acquire(unique("probe"))
    return (time.monotonic() - began_s) / 20


def one_skip(nodes: list[Node], count: int) -> dict[str, float]:
    """Another host runs each job for a moment. The agent is refused, stands by, and learns that the firing is done."""
    due_s = int(3 + 4 * count * write_s(nodes[0]) + time.time())  # a lock and a timetable for each job, with time to spare
    occurrence = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(due_s))
    tokens = {name: nodes[0].acquire(name, occurrence=occurrence).json["token"] for name in map(unique, ["job"] * count)}
    with contextlib.closing(Agent(nodes, list(tokens), daily_at(due_s))) as agent:
        check(time.time() < due_s - 0.05, "the agent wasn't ready in time: the machine is too busy")
        sleep_until(due_s - 0.05)
        cpu_s = agent.cpu_s()
        sleep_until(due_s + RIVAL_RUNS_S)
        for name, token in tokens.items():
            nodes[0].release(name, token, "succeeded")
        sleep_until(due_s + STANDBY_S if count <= JUDGED_SKIP_JOBS else max(due_s + LAST_STANDBY_S, time.time() + 1))
        cpu_s = agent.cpu_s() - cpu_s
        equal((agent.count("skips_total"), agent.count("runs_total")), (count, 0), "skips and runs")
    return {"agent_us": cpu_s * 1e6 / count, "process_us": skips.cost(skips.skipped_run(skips.DYNAMIC, nodes[0]), 50)["cpu_us"]}


def rounds_of(count: int, rounds: int) -> int:
    return rounds if count == JUDGED_SKIP_JOBS else min(rounds, OTHER_ROUNDS)


def figures_of(seen: list[dict[str, float]]) -> Figures:
    return {name: [one[name] for one in seen] for name in seen[0]}


def measure_starts(rounds: int, against: str | None) -> dict[str, Figures]:
    """The agents of the dynamic and the static `baton` take turns, with and without TLS. So does that of another build, over TLS."""
    skips.build_static()
    programs = {"dynamic, TLS": skips.DYNAMIC, "static, TLS": skips.STATIC, "dynamic": skips.DYNAMIC, "static": skips.STATIC,
                **({"baton before, TLS": against} if against else {})}  # fmt: skip
    period_s, authority = TURN_S * len(programs), Authority()
    STARTED.clear()  # whose logs a failure shows
    with Cluster() as plain, Cluster() as guarded, contextlib.ExitStack() as stack:
        authority.guard(guarded)
        guarded.start()
        plain.start()
        agents = {}
        for turn, (name, program) in enumerate(programs.items()):
            schedules, timetable = [unique("job") for _ in range(START_JOBS)], {"cron": f"{turn * TURN_S}/{period_s} * * * * *"}
            cluster, ca_file = (guarded, authority.file("ca.pem")) if name.endswith("TLS") else (plain, None)
            agent = agents[name] = stack.enter_context(contextlib.closing(Agent(cluster.nodes, schedules, timetable, program, ca_file)))
            wait_for(lambda agent=agent: agent.count("runs_total") >= START_JOBS, "the firing before its start has run", 120, pause=0.2)
        seen = {name: [] for name in agents}
        for _ in range(rounds):
            for turn, (name, agent) in enumerate(agents.items()):
                soon_s = int(time.time() + 0.2) + 1
                seen[name].append(one_start(agent, START_JOBS, soon_s + (turn * TURN_S - soon_s) % period_s))
    return {name: figures_of(figures) for name, figures in seen.items()}


def measure_skips(rounds: int) -> dict[str, Figures]:
    STARTED.clear()
    with Cluster() as cluster:
        cluster.start()
        return {str(count): figures_of([one_skip(cluster.nodes, count) for _ in range(rounds_of(count, rounds))])
                for count in SKIP_JOBS}  # fmt: skip


def measure_tenfold_skips() -> dict[str, Figures]:
    STARTED.clear()
    with Cluster() as cluster:
        return {str(TENFOLD_SKIP_JOBS): figures_of([one_skip(cluster.start().nodes, TENFOLD_SKIP_JOBS)])}
