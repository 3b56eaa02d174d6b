"""Jobs that are due while two of three nodes are down: how soon they start after the repair, and what the waiting hosts cost."""

import contextlib
import json
import pathlib
import statistics
import subprocess
import time
from collections.abc import Callable

import harness
import series
import systems
from agent import daily_at, sleep_until
from cron_jobs import GUARD
from harness import NO_CLIENT_FILE, STARTED, Cluster, equal, unique, wait_for
from test_metrics import Scrape

# Counted from the firing. The lengths differ so that a repair meets the guards at different points of their pauses.
OUTAGES_S = (16, 18.5, 21)
SLOWED_S = 10  # by then every guard asks at its slowest pace
READY_S = 2  # for an agent to start

Command = list[str]
Guards = Callable[[list[str], str, pathlib.Path], list[Command]]  # the processes of one host, from its jobs, their cron text and a directory


def stamp_command(job: str, home: pathlib.Path) -> Command:
    return ["sh", "-c", 'date +%s.%N >>"$0"', str(home / job)]


def read_stamps(job: str, home: pathlib.Path) -> list[float]:
    return list(map(float, (home / job).read_text().split())) if (home / job).exists() else []


def stop_all(processes: list[subprocess.Popen[bytes]]) -> None:
    for process in processes:
        process.terminate()
    for process in processes:
        process.wait(60)


def lines_of(*guard: str) -> Guards:
    return lambda jobs, cron, home: [[*guard, job, "--cron", cron, "--timezone", "UTC", "--", *stamp_command(job, home)] for job in jobs]


def agent_of(jobs: list[str], cron: str, home: pathlib.Path) -> list[Command]:
    path = home / unique("agent")
    entries = [{"job": job, "command": stamp_command(job, home), "cron": cron, "timezone": "UTC"} for job in jobs]
    path.write_text(json.dumps({"listen": "off", "jobs": entries}))
    return [[harness.BATON, "agent", "--config", str(path)]]


def count_requests(cluster: Cluster) -> float:
    return sum(count for (name, _), count in Scrape(cluster.running()[0]).values.items() if name == "baton_http_requests_total")


def one_outage(length_s: float, guards: Guards, job_count: int, hosts: int) -> dict[str, float]:
    home, jobs = systems.new_directory("outage"), [unique("job") for _ in range(job_count)]
    STARTED.clear()  # whose logs a failure shows
    with Cluster(default_timing=True) as cluster, contextlib.ExitStack() as stack:
        down = cluster.start().followers()
        for node in down:
            node.kill()
        due_s = int(time.time()) + READY_S
        environment = {**NO_CLIENT_FILE, "PATH": "/usr/bin:/bin", "BATON_ENDPOINT": ",".join(f"127.0.0.1:{node.http_port}" for node in cluster.nodes)}
        if guards is not agent_of:
            sleep_until(due_s)
        processes: list[subprocess.Popen[bytes]] = []
        stack.callback(stop_all, processes)
        for host in range(hosts):
            own = {"BATON_HOLDER": f"host-{host}", "STATE_DIRECTORY": str(systems.new_directory("state"))}
            for command in guards(jobs, daily_at(due_s)["cron"], home):
                processes.append(subprocess.Popen(command, env=environment | own, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        sleep_until(due_s + SLOWED_S)
        requests, counted_s = count_requests(cluster), time.time()
        sleep_until(counted_s + length_s - SLOWED_S)
        per_s = (count_requests(cluster) - requests) / (time.time() - counted_s)
        repaired_s = time.time()
        for node in down:
            node.start()
        wait_for(lambda: all(read_stamps(job, home) for job in jobs), "every job has started", 120, pause=0.2)
    stamps = [read_stamps(job, home) for job in jobs]
    equal({len(runs) for runs in stamps}, {1}, "the runs of each job")
    delays_s = [runs[0] - repaired_s for runs in stamps]
    return {"median_s": statistics.median(delays_s), "last_s": max(delays_s), "per_s": per_s}


def measure() -> dict[str, dict[str, list[float]]]:
    run, guard = lines_of(harness.BATON, "run"), lines_of("sh", str(systems.REPOSITORY / GUARD))
    cases = {
        "baton run, 5 jobs on one host": (run, 5, 1),
        "baton run, one job on 200 hosts": (run, 1, 200),
        "guard.sh, 5 jobs on one host": (guard, 5, 1),
        "guard.sh, one job on 200 hosts": (guard, 1, 200),
        "an agent with 5 jobs": (agent_of, 5, 1),
        "an agent with 200 jobs": (agent_of, 200, 1),
    }
    return series.by_figure({title: [one_outage(length_s, *case) for length_s in OUTAGES_S] for title, case in cases.items()})
