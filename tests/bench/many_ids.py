"""The notifier's memory and the time of `baton next` after a program has let very many lock ids expire, on one node without TLS.

Each cluster also has 100 jobs with a timetable, and one ordinary job that fails."""

import contextlib
import json
import pathlib
import re
import subprocess
import time
import uuid
from dataclasses import dataclass

import harness
from crowd import Crowd
from harness import STARTED, Cluster, Node, check, equal, unique, wait_for
from program import Client
from receivers import Notifier

SIZES = (20000, 200000)
BATCH = 1000
PLANNED_JOBS = 100
ORDINARY_JOB = "weekly-backup"  # sorts after the ids
MEMORY_MAX_MIB = 128


@dataclass
class Case:
    name: str
    ids: int
    node: Node
    baton: str


def batch_request() -> bytes:
    locks = [{"schedule_id": f"request-{uuid.uuid4()}", "holder": "web-1", "idempotency_key": "k", "ttl_ms": 30000} for _ in range(BATCH)]
    body = json.dumps({"locks": locks})
    return f"POST /acquisitions HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


def fill(node: Node, ids: int) -> None:
    with Crowd(node.http_port, 1) as crowd:
        equal(crowd.ask(batch_request() for _ in range(ids // BATCH)), {200: ids // BATCH}, "responses")
    cron = f"0 {(time.gmtime().tm_hour + 6) % 24} * * *"  # not due during the benchmark
    for number in range(PLANNED_JOBS):
        response = node.request("PUT", f"/schedules/planned-{number}/timetable", {"cron": cron, "timezone": "UTC"})
        equal(response.status, 200, "a timetable")
    equal(node.release(ORDINARY_JOB, node.acquire(ORDINARY_JOB).json["token"], "failed").status, 200, "the release")


def wait_until_expired(case: Case) -> None:
    wait_for(lambda: case.node.request("GET", "/status?limit=1").json["counts"]["failing"] > case.ids, "all locks expire", 120, pause=2)


def time_next(case: Case) -> dict[str, float]:
    began = time.monotonic()
    output = subprocess.check_output([case.baton, "next"], env=Client(case.node).environment)
    elapsed_ms = (time.monotonic() - began) * 1000
    check(b"planned-0" in output, f"baton next lists the planned jobs: {output!r}")
    return {"next_ms": elapsed_ms}


def run_notifier(case: Case) -> dict[str, float]:
    """A new notifier, up to its first message."""
    name = unique("notifier")
    path = pathlib.Path(harness.ROOT, f"{name}.message")
    began = time.monotonic()
    with Notifier([case.node], "--name", name, "--command", f"cat >{path}", executable=case.baton) as notifier:
        wait_for(lambda: "msg=sent" in notifier.log, "the first message", 300, pause=0.2)
        elapsed_s = time.monotonic() - began
        status = pathlib.Path(f"/proc/{notifier.process.pid}/status").read_text()
        notifier.stop()
    equal(case.node.request("DELETE", f"/schedules/{name}?purge=true").status, 200, "the notifier's removal")
    peak_mib = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1024
    message = path.read_text()
    if case.baton == harness.BATON:
        check(peak_mib < MEMORY_MAX_MIB, f"the notifier has used {peak_mib:.0f} MiB")
        check(f"{case.ids} lock ids" in message and ORDINARY_JOB in message, f"the message has the ids and the ordinary job: {message}")
    return {"peak_mib": peak_mib, "message_s": elapsed_s, "message_bytes": len(message)}


def measure(rounds: int, against: str | None, against_baton: str | None) -> dict[str, dict[str, list[float]]]:
    """The builds take turns in each round."""
    STARTED.clear()  # whose logs a failure shows
    builds = {"": (harness.BATOND, harness.BATON)}
    if against is not None or against_baton is not None:
        builds[", baton before"] = (against or harness.BATOND, against_baton or harness.BATON)
    results: dict[str, dict[str, list[float]]] = {}
    with contextlib.ExitStack() as stack:
        cases = []
        for ids in SIZES:
            for build, (batond, baton) in builds.items():
                cluster = stack.enter_context(Cluster(size=1))
                cluster.nodes[0].binary = batond
                cases.append(Case(f"{ids:,} ids{build}", ids, cluster.start().leader(), baton))
                fill(cases[-1].node, ids)
        for case in cases:
            wait_until_expired(case)
        for _ in range(rounds):
            for case in cases:
                for figure, value in (run_notifier(case) | time_next(case)).items():
                    results.setdefault(case.name, {}).setdefault(figure, []).append(value)
    return results
