"""What an operator looks at, with a usual fleet and one of ten times that size, on one node without TLS.

A fleet has one host for every 20 jobs. Three agents list each job, and ten rolling jobs run on every host. Everything has run three times,
and 3 % of the last runs have failed. Then all jobs run, which is when the searches are measured.
They all fail, as in an outage, and the views that list problems are measured again."""

import contextlib
import functools
import json
import os
import pathlib
import pty
import shutil
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

import cpu
import harness
import many_ids
import systems
from crowd import Crowd
from harness import STARTED, Cluster, Node, check, equal, unique
from program import Client
from status import held_locks

SIZES = (1000, 10000)
JOBS_PER_HOST = 20
HOSTS_PER_JOB = 3
ROLLING_JOBS = [f"patch-{number}" for number in range(10)]
RUNS = 3
FAILING_PERCENT = 3
DAY_S = 86400
ERROR = "pg_dump: error: connection to server failed: No space left on device"
WEB = systems.REPOSITORY / "tests/web"
TOOLS = {"/usr/bin/time": "time", "chromium": "chromium"}  # the package of each program

Figures = dict[str, float]


@dataclass
class Fleet:
    node: Node
    baton: str
    jobs: list[str]
    hosts: list[str]
    due_s: int  # when every job was last due; the next firing is hours away

    def send(self, requests: Iterable[tuple[str, object]]) -> None:
        def encode(line: str, body: object) -> bytes:
            text = "" if body is None else json.dumps(body)
            return f"{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()

        with Crowd(self.node.http_port, 32) as crowd:
            statuses = crowd.ask((encode(*request) for request in requests), depth=8)
        check(set(statuses) <= {200, 201}, f"responses: {statuses}")

    def release_all(self, failing_percent: int) -> None:
        failure = f"failed&exit_code=1&message={ERROR.replace(' ', '%20')}"
        locks = list(held_locks(self.node))
        self.send((f"DELETE /locks/{name}?token={token}&outcome={failure if number * 37 % 100 < failing_percent else 'succeeded'}", None)
                  for number, (name, token) in enumerate(locks))  # fmt: skip

    def start_jobs(self, days_ago: int) -> None:
        due = time.gmtime(self.due_s - days_ago * DAY_S)
        fields = {"occurrence": time.strftime("%Y-%m-%dT%H:%M:%SZ", due), "ttl_ms": 3600000, "timetable": {"cron": f"0 {due.tm_hour} * * *"}}
        self.send((f"POST /locks/{job}", {"holder": self.hosts[number % len(self.hosts)], **fields}) for number, job in enumerate(self.jobs))

    def start_rounds(self) -> None:
        for job in ROLLING_JOBS:
            occurrence = self.node.request("POST", f"/schedules/{job}/trigger", {}).json["occurrence"]
            self.send((f"POST /locks/{job}@{host}", {"holder": host, "occurrence": occurrence, "ttl_ms": 3600000}) for host in self.hosts)

    def fill(self) -> None:
        timetable = {"cron": "@manual", "timezone": "UTC"}
        self.send((f"PUT /schedules/{job}@{host}/timetable", {**timetable, "holder": host, "constraints": {"job": job, "parallel": "all"}})
                  for job in ROLLING_JOBS for host in self.hosts)  # fmt: skip
        for days_ago in range(RUNS, 0, -1):
            self.start_jobs(days_ago)
            self.start_rounds()
            self.release_all(FAILING_PERCENT if days_ago == 1 else 0)


@contextlib.contextmanager
def agents_up(fleet: Fleet) -> Iterator[None]:
    def register(number: int, host: str) -> dict[str, str]:
        step = len(fleet.hosts)
        jobs = [job for offset in range(HOSTS_PER_JOB) for job in fleet.jobs[(number + offset) % step :: step]]
        agent = {"host": host, "agent": "agent"}
        response = fleet.node.request("POST", "/heartbeats", {**agent, "jobs": jobs + [f"{job}@{host}" for job in ROLLING_JOBS]})
        return {**agent, "revision": response.json["revision"]}

    def keep_up() -> None:
        while not done.wait(10):
            fleet.send(("POST /heartbeats", heartbeat) for heartbeat in list(heartbeats))

    heartbeats: list[dict[str, str]] = []
    done, thread = threading.Event(), threading.Thread(target=keep_up)
    thread.start()
    try:
        heartbeats.extend(register(number, host) for number, host in enumerate(fleet.hosts))
        yield
    finally:
        done.set()
        thread.join()


@contextlib.contextmanager
def fleet_of(size: int, batond: str, baton: str) -> Iterator[Fleet]:
    with Cluster(size=1, binary=batond) as cluster:
        jobs = [f"team-{number % 17}.export-{number:05}" for number in range(size)]
        hosts = [f"host-{number:03}" for number in range(size // JOBS_PER_HOST)]
        fleet = Fleet(cluster.start().leader(), baton, jobs, hosts, due_s=(int(time.time()) // 3600 - 6) * 3600)
        with agents_up(fleet):
            fleet.fill()
            yield fleet


def run_command(arguments: str, expected: str, fleet: Fleet, *, on_terminal: bool = False) -> Figures:
    """GNU time measures the memory, because the peak of a child of this process would include Python's."""
    usage_path = pathlib.Path(harness.ROOT, unique("usage"))
    reader, writer = pty.openpty() if on_terminal else os.pipe()
    command = ["/usr/bin/time", "--quiet", "--format=%M", f"--output={usage_path}", fleet.baton, *arguments.split()]
    began = time.monotonic()
    pid = os.posix_spawn(command[0], command, Client(fleet.node).environment, file_actions=[(os.POSIX_SPAWN_DUP2, writer, 1)])
    os.close(writer)
    output = bytearray()
    with open(reader, "rb", buffering=0) as file, contextlib.suppress(OSError):  # a terminal ends with EIO
        while chunk := file.read(1 << 16):
            output += chunk
    _, status, usage = os.wait4(pid, 0)
    elapsed_ms = (time.monotonic() - began) * 1000
    equal(os.waitstatus_to_exitcode(status), 1 if arguments.startswith("status") else 0, f"the exit code of baton {arguments}")
    check(expected.encode() in output, f"baton {arguments} prints {expected}: {output[:500]!r}")
    return {"elapsed_ms": elapsed_ms, "cpu_ms": (usage.ru_utime + usage.ru_stime) * 1000, "peak_mib": int(usage_path.read_text()) / 1024}


def run_notifier(fleet: Fleet) -> Figures:
    message, figures = many_ids.first_message(fleet.node, fleet.baton)
    check("failing" in message, f"the message names failing jobs: {message}")
    return figures


def open_dashboard(fleet: Fleet, *search: str) -> Figures:
    command = ["node", str(WEB / "timing.mjs"), f"http://127.0.0.1:{fleet.node.http_port}/", *search]
    figures: Figures = json.loads(subprocess.check_output(command, stdin=subprocess.DEVNULL))
    return figures


def search_over_http(fleet: Fleet) -> Figures:
    began = time.monotonic()
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{fleet.node.http_port}/status?search={max(fleet.jobs)}") as page:
        equal(len(json.load(page)["jobs"]), 1, "the jobs that match")
    return {"elapsed_ms": (time.monotonic() - began) * 1000}


View = Callable[[Fleet], Figures]


def with_node_cpu(view: View) -> View:
    def measured(fleet: Fleet) -> Figures:
        used_s = cpu.used_seconds(fleet.node)
        return view(fleet) | {"node_ms": (cpu.used_seconds(fleet.node) - used_s) * 1000}

    return measured


def command_views(*commands: tuple[str, str]) -> dict[str, View]:
    """Each command comes with a text that its output must have."""
    return {arguments + form: with_node_cpu(functools.partial(run_command, arguments + form, expected))
            for arguments, expected in commands for form in ("", " --json")}  # fmt: skip


OF_PROBLEMS: dict[str, View] = {
    "status on a terminal": with_node_cpu(functools.partial(run_command, "status", ERROR, on_terminal=True)),
    **command_views(("status", ERROR)),
    "notifier": with_node_cpu(run_notifier),
    "dashboard": with_node_cpu(open_dashboard),
}
# Each looks for the job that sorts last. In the dashboard, the node's CPU time would include the first page.
SEARCHES: dict[str, View] = {
    "search of jobs over HTTP": with_node_cpu(search_over_http),
    "search of jobs in the dashboard": lambda fleet: open_dashboard(fleet, "jobs", max(fleet.jobs)),
    "search of locks in the dashboard": lambda fleet: open_dashboard(fleet, "locks", max(fleet.jobs)),
}
OF_RECORDS = command_views(("history patch-0", ERROR), ("history --since 7d", "patch-9"), ("report", "patch-9"))


def take_turns(views: dict[str, View], fleets: dict[str, Fleet], rounds: int) -> Iterator[tuple[str, Figures]]:
    for name, view in views.items():
        for _ in range(rounds):
            for build, fleet in fleets.items():
                yield f"{name}, {len(fleet.jobs):,} jobs{build}", view(fleet)


def measure(rounds: int, against: str | None, against_baton: str | None) -> dict[str, dict[str, list[float]]]:
    STARTED.clear()  # whose logs a failure shows
    systems.output(systems.REPOSITORY / "tests/deps.sh", "node")
    missing = [package for program, package in TOOLS.items() if not shutil.which(program)]
    if missing:
        systems.output(systems.REPOSITORY / "deploy/deps.sh", *missing)
    subprocess.run([WEB / "run.sh", "--install"], check=True)
    seen: list[tuple[str, Figures]] = []
    for size in SIZES:
        with contextlib.ExitStack() as stack:
            fleets = {build: stack.enter_context(fleet_of(size, *programs)) for build, programs in many_ids.builds(against, against_baton).items()}
            seen += take_turns(OF_PROBLEMS | OF_RECORDS, fleets, rounds)
            for fleet in fleets.values():
                fleet.start_jobs(days_ago=0)
            seen += take_turns(SEARCHES, fleets, rounds)
            for fleet in fleets.values():
                fleet.release_all(failing_percent=100)
            seen += take_turns({f"all fail: {name}": view for name, view in OF_PROBLEMS.items()}, fleets, rounds)
    results: dict[str, dict[str, list[float]]] = {}
    for case, figures in seen:
        for figure, value in figures.items():
            results.setdefault(case, {}).setdefault(figure, []).append(value)
    return results
