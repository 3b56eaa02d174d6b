"""What the hosts of a job with a timetable do, one step at a time: acquires, renewals, `baton run` and guard.sh.

Each build has three nodes without TLS, and its leader is asked. The builds take short turns, so that noise hits them alike.
This build also takes part with lists of expressions."""

import contextlib
import datetime
import itertools
import json
import pathlib
import resource
import subprocess
import time
import urllib.parse
import zoneinfo
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import cpu
import harness
import many_ids
import systems
from crowd import Crowd
from harness import NO_CLIENT_FILE, STARTED, Cluster, Node, check, equal, post_bytes, unique, wait_for
from status import held_locks
from timetables import idle_expressions

JOBS = 100  # in a turn
BATCHES = (10, 1000)
LIST_SIZES = (2, 8)
DAYS = 4  # by the last one, a disagreement between hosts has settled
ZONE = "Europe/Berlin"
TTL_MS = 3600000
GUARD = "openapi/examples/guard.sh"
DUE = datetime.datetime.now(zoneinfo.ZoneInfo(ZONE)).replace(hour=12, minute=0, second=0, microsecond=0) - datetime.timedelta(days=1)

Figures = dict[str, float]
Fields = dict[str, str]
Encoder = Callable[[str, Fields, Fields], bytes]


def fields_of(host: str, minute: int, days_ago: int | None) -> Fields:
    """Without `days_ago`, the service names the firing."""
    named = {} if days_ago is None else {"occurrence": (DUE + datetime.timedelta(days=-days_ago, minutes=minute)).isoformat()}
    return {"holder": host, **named}


def as_json(job: str, fields: Fields, timetable: Fields) -> bytes:
    return post_bytes(f"/locks/{job}", {**fields, "ttl_ms": TTL_MS, "timetable": timetable})


def as_form(job: str, fields: Fields, timetable: Fields) -> bytes:
    text = urllib.parse.urlencode({**fields, "ttl": "1h", **timetable})
    head = f"POST /locks/{job} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-www-form-urlencoded"
    return f"{head}\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()


@dataclass
class Build:
    cluster: Cluster
    leader: Node
    baton: str
    guard: pathlib.Path | None
    more_expressions: list[str]

    def timetable(self, minute: int = 0) -> Fields:
        return {"cron": "; ".join([f"{minute} {DUE.hour} * * *", *self.more_expressions]), "timezone": ZONE}

    def acquires(self, encode: Encoder, jobs: list[str], host: str, days_ago: int | None, minute: int = 0) -> list[bytes]:
        fields, timetable = fields_of(host, minute, days_ago), self.timetable(minute)
        return [encode(job, fields, timetable) for job in jobs]

    def clocks_s(self) -> Figures:
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return {"elapsed_ms": time.perf_counter(), "nodes_ms": sum(map(cpu.used_seconds, self.cluster.nodes)),
                "command_ms": children.ru_utime + children.ru_stime}  # fmt: skip

    def mean_since(self, before: Figures, steps: int) -> Figures:
        return {name: (now_s - before[name]) * 1000 / steps for name, now_s in self.clocks_s().items()}

    def ask(self, requests: list[bytes], *statuses: int, connections: int = 1) -> Figures:
        with Crowd(self.leader.http_port, connections) as crowd:
            before = self.clocks_s()
            seen = crowd.ask(requests)
            figures = self.mean_since(before, len(requests))
        check(set(seen) <= set(statuses), f"responses: {seen}, to requests like {requests[0][:400]!r}")
        return figures

    def release_all(self) -> None:
        locks = list(held_locks(self.leader))
        if locks:
            request = "DELETE /locks/{}?token={}&outcome=succeeded HTTP/1.1\r\nHost: localhost\r\n\r\n"
            self.ask([request.format(*lock).encode() for lock in locks], 200, connections=32)

    def run(self, commands: list[list[str]], exit_code: int = 0) -> Figures:
        environment = {**NO_CLIENT_FILE, "PATH": "/usr/bin:/bin", "BATON_ENDPOINT": f"http://127.0.0.1:{self.leader.http_port}"}
        before = self.clocks_s()
        for command in commands:
            done = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
            equal(done.returncode, exit_code, f"the exit code of {command}")
        return self.mean_since(before, len(commands))


def new_jobs(count: int) -> list[str]:
    return [unique("job") for _ in range(count)]


def acquires(build: Build, name: str, encode: Encoder) -> Iterator[tuple[str, Figures]]:
    def ask(host: str, days_ago: int | None, *statuses: int) -> Figures:
        return build.ask(build.acquires(encode, jobs, host, days_ago), *statuses)

    jobs = new_jobs(JOBS)
    yield f"{name}, granted, a new job", ask("a", DAYS, 201)
    for days_ago in range(DAYS - 1, 0, -1):
        build.release_all()
        build.ask(build.acquires(encode, jobs, "a", days_ago), 201, connections=32)
    build.release_all()
    yield f"{name}, granted", ask("a", None, 201)
    yield f"{name}, refused, a new host", ask("b", None, 409)
    yield f"{name}, refused, a known host", ask("b", None, 409)
    build.release_all()


def disagreements(build: Build) -> Iterator[tuple[str, Figures]]:
    """Each day, host b is due half an hour after host a. Builds may refuse different hosts, so a figure is the mean of both."""
    jobs = new_jobs(JOBS)
    for day in range(1, DAYS + 1):
        seen = []
        for host, minute in (("a", 0), ("b", 30)):
            requests = build.acquires(as_json, jobs, host, DAYS - day + 1, minute)
            seen.append(build.ask(requests, 201, 422, connections=1 if day in (1, DAYS) else 32))
            build.release_all()
        if day in (1, DAYS):
            yield f"JSON, two hosts with different times, day {day}", {name: (seen[0][name] + seen[1][name]) / 2 for name in seen[0]}


def renewals(build: Build) -> Iterator[tuple[str, Figures]]:
    build.ask(build.acquires(as_json, new_jobs(max(BATCHES)), "a", None), 201, connections=32)
    locks = list(held_locks(build.leader))
    yield "a renewal", build.ask([post_bytes(f"/locks/{job}/renew", {"token": token}) for job, token in locks[:JOBS]], 200)
    for size in BATCHES:
        body = {"locks": [{"schedule_id": job, "token": token} for job, token in locks[:size]]}
        equal(json.dumps(build.leader.request("POST", "/renew", body).json).count('"expires_at"'), size, "renewed locks")
        yield f"{size:,} renewals in a batch", build.ask([post_bytes("/renew", body)] * 30, 200)
    build.release_all()


def commands(build: Build) -> Iterator[tuple[str, Figures]]:
    timetable = ["--cron", build.timetable()["cron"], "--timezone", ZONE]
    runs = [[build.baton, "run", job, *timetable, "-E", "75", "--", "true"] for job in new_jobs(10)]
    yield "baton run, granted", build.run(runs)
    yield "baton run, skipped", build.run(runs, 75)
    yield "baton run, the command leaves a daemon", build.run([[build.baton, "run", unique("job"), *timetable, "--", "setsid", "-f", "sleep", "2"]])
    if build.guard is not None:  # `true` would be a race, since guard.sh looks at its command every 0.2 s
        runs = [["sh", str(build.guard), job, *timetable, "--", "sleep", "0.1"] for job in new_jobs(2)]
        yield "guard.sh, granted, a command of 0.1 s", build.run(runs)
        yield "guard.sh, skipped", build.run(runs, 75)


def steps(build: Build) -> Iterator[tuple[str, Figures]]:
    yield from acquires(build, "JSON", as_json)
    yield from acquires(build, "form", as_form)
    yield from disagreements(build)
    yield from renewals(build)
    yield from commands(build)


@contextlib.contextmanager
def started(batond: str, baton: str, checkout: str | pathlib.Path | None, expressions: int = 1) -> Iterator[Build]:
    with Cluster(default_timing=True, binary=batond) as cluster:
        guard = None if checkout is None else pathlib.Path(checkout, GUARD)
        build = Build(cluster, cluster.start().leader(), baton, guard, idle_expressions(expressions - 1, ZONE))
        wait_for(lambda: build.leader.acquire(unique("job"), timetable=build.timetable()).status == 201, "the cluster takes timetables")
        yield build


def measure(rounds: int, against: str | None, against_baton: str | None, checkouts: list[str]) -> dict[str, dict[str, list[float]]]:
    """The other build's guard.sh is that of the first of `checkouts`."""
    STARTED.clear()  # whose logs a failure shows
    results: dict[str, dict[str, list[float]]] = {}
    with contextlib.ExitStack() as stack:
        builds = {name: stack.enter_context(started(*programs, next(iter(checkouts), None) if name else systems.REPOSITORY))
                  for name, programs in many_ids.builds(against, against_baton).items()}  # fmt: skip
        for size in LIST_SIZES:
            builds[f", a list of {size}"] = stack.enter_context(started(harness.BATOND, harness.BATON, systems.REPOSITORY, size))
        for number in range(rounds):
            turns = {name: steps(build) for name, build in list(builds.items())[:: -1 if number % 2 else 1]}
            for seen in itertools.zip_longest(*turns.values()):
                for name, step in zip(turns, seen, strict=True):
                    for figure, value in step[1].items() if step else ():
                        results.setdefault(step[0] + name, {}).setdefault(figure, []).append(value)
    return results
