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

import cpu
import harness
import systems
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


def first_message(node: Node, baton: str) -> tuple[str, dict[str, float]]:
    """Runs a new notifier up to its first message. Returns the message, and what it has cost."""
    name = unique("notifier")
    path = pathlib.Path(harness.ROOT, f"{name}.message")
    began = time.monotonic()
    with Notifier([node], "--name", name, "--command", f"cat >{path}", executable=baton) as notifier:
        wait_for(lambda: "msg=sent" in notifier.log, "the first message", 300, pause=0.01)
        elapsed_s = time.monotonic() - began
        cpu_s = systems.Server(notifier.process, None).cpu_s()
        status = pathlib.Path(f"/proc/{notifier.process.pid}/status").read_text()
        notifier.stop()
    equal(node.request("DELETE", f"/schedules/{name}?purge=true").status, 200, "the notifier's removal")
    peak_mib = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1024
    return path.read_text(), {"elapsed_ms": elapsed_s * 1000, "cpu_ms": cpu_s * 1000, "peak_mib": peak_mib}


def run_notifier(case: Case) -> dict[str, float]:
    used_s = cpu.used_seconds(case.node)
    message, cost = first_message(case.node, case.baton)
    node_s = cpu.used_seconds(case.node) - used_s
    if case.baton == harness.BATON:
        check(cost["peak_mib"] < MEMORY_MAX_MIB, f"the notifier has used {cost['peak_mib']:.0f} MiB")
        check(f"{case.ids} lock ids" in message and ORDINARY_JOB in message, f"the message has the ids and the ordinary job: {message}")
    return {"peak_mib": cost["peak_mib"], "message_s": cost["elapsed_ms"] / 1000, "notifier_s": cost["cpu_ms"] / 1000, "node_s": node_s,
            "message_bytes": len(message)}  # fmt: skip


def builds(against: str | None, against_baton: str | None) -> dict[str, tuple[str, str]]:
    """The batond and baton of each build, by the text that ends the names of its cases."""
    programs = {"": (harness.BATOND, harness.BATON)}
    if against is not None or against_baton is not None:
        programs[", baton before"] = (against or harness.BATOND, against_baton or harness.BATON)
    return programs


def measure(rounds: int, against: str | None, against_baton: str | None) -> dict[str, dict[str, list[float]]]:
    """The builds take turns in each round."""
    STARTED.clear()  # whose logs a failure shows
    results: dict[str, dict[str, list[float]]] = {}
    with contextlib.ExitStack() as stack:
        cases = []
        for ids in SIZES:
            for build, (batond, baton) in builds(against, against_baton).items():
                cluster = stack.enter_context(Cluster(size=1, binary=batond))
                cases.append(Case(f"{ids:,} ids{build}", ids, cluster.start().leader(), baton))
                fill(cases[-1].node, ids)
        for case in cases:
            wait_until_expired(case)
        for _ in range(rounds):
            for case in cases:
                for figure, value in (run_notifier(case) | time_next(case)).items():
                    results.setdefault(case.name, {}).setdefault(figure, []).append(value)
    return results
