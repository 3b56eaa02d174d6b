"""The state that feature version 5 added: how a release is filled with it, and what a later version must make of it.

Each name begins with a part's name, so one node can have the state several times. Nothing changes by itself for 20 hours, once the
agents that were left up are down. A job's status is derived, and a later version may correct it, so only its halt is recorded.
"""

import time
from typing import Any

import ledger
import upgrade
from harness import Answer, Node, check, equal, wait_for
from ledger import DAY_S, declare, granted, release

PARTS = ("in-snapshot", "in-log")
WEEK_MS = 7 * DAY_S * 1000
KOLKATA_S = 19800
BY_OPS = {"actor": "ops", "reason": "maintenance"}


def done(answer: Answer) -> Any:
    check(answer.status in (200, 201), repr(answer))
    return answer.json


def beat(node: Node, host: str, *jobs: str, **fields: object) -> None:
    done(node.request("POST", "/heartbeats", {"host": host, "agent": "main", "jobs": jobs, **fields}))


def ask(node: Node, job: str, host: str, occurrence: str, **fields: object) -> Answer:
    return node.acquire(f"{job}@{host}", host, WEEK_MS, occurrence=occurrence, **fields)


def join(node: Node, job: str, cron: str, *hosts: str, **constraints: object) -> None:
    for host in hosts:
        declare(node, f"{job}@{host}", cron=cron, holder=host, max_attempts=2, constraints={"job": job, **constraints})


def refused(answer: Answer, code: str, **fields: object) -> None:
    equal((answer.status, answer.code, {name: answer.json.get(name) for name in fields}), (409, code, fields), repr(answer))


def fill_hosts(node: Node, part: str, cron: str) -> None:
    """Leaves the agent of PART.silent up."""
    job, stopped, silent, forgotten = (f"{part}.{name}" for name in ("shared", "stopped", "silent", "forgotten"))
    report = {"version": "1.2.3", "forget_after_ms": 2 * WEEK_MS, "cannot_start": [{"id": job, "message": "no such file"}]}
    beat(node, stopped, job, **report)
    beat(node, silent, job, f"{part}.down@{silent}")
    declare(node, job, cron="@yearly", holder=f"{part}.superseded")
    declare(node, job, cron=cron, holder=stopped, estimated_duration_ms=60000, description="größer", source="/etc/crontab:7")
    declare(node, job, cron="@yearly", holder=silent, replace=False)
    beat(node, stopped, job, stopping=True, **report)
    join(node, f"{part}.down", cron, silent, "a")
    for number in range(18):  # more than a timetable lists
        declare(node, f"{part}.crowded", cron=cron, holder=f"host-{number}")

    jobs = (f"{part}.hostless", f"{part}.ghost@{forgotten}")
    beat(node, forgotten, *jobs)
    declare(node, jobs[0], cron=cron, holder=forgotten)
    join(node, f"{part}.ghost", cron, forgotten)
    beat(node, forgotten, *jobs, stopping=True)
    done(node.request("DELETE", f"/hosts/{forgotten}"))

    done(node.request("PUT", f"/hosts/{part}.drained/drain", BY_OPS))
    done(node.request("PUT", f"/hosts/{stopped}/drain", {**BY_OPS, "ttl_ms": WEEK_MS}))
    done(node.request("PUT", f"/hosts/{part}.undrained/drain"))
    done(node.request("DELETE", f"/hosts/{part}.undrained/drain"))


def fill_rolling(node: Node, part: str, cron: str, today: str) -> None:
    join(node, f"{part}.halted", cron, "a", "b", group=f"{part}.ring")
    join(node, f"{part}.neighbour", cron, "c", group=f"{part}.ring")
    done(release(node, granted(ask(node, f"{part}.halted", "a", today)), outcome="failed", exit_code=3, message="disk full"))

    join(node, f"{part}.resumed", cron, "a", "b")
    done(release(node, granted(ask(node, f"{part}.resumed", "a", today)), outcome="failed"))
    equal(done(node.request("DELETE", f"/schedules/{part}.resumed/halt")), {"resumed": 1}, "the resume")

    join(node, f"{part}.resting", cron, "a", "b", pause_ms=WEEK_MS, group=f"{part}.slow")
    done(release(node, granted(ask(node, f"{part}.resting", "a", today)), outcome="succeeded"))

    join(node, f"{part}.running", cron, "a", "b", "c", parallel=2, on_error="continue")
    for host in ("a", "b"):
        granted(ask(node, f"{part}.running", host, today))

    join(node, f"{part}.paused", cron, "a", parallel="all")
    declare(node, f"{part}.paused", cron=cron, enforced=True)
    done(node.request("PUT", f"/freezes/{part}.paused", {**BY_OPS, "ttl_ms": WEEK_MS}))


def fill_parents(node: Node, part: str, cron: str, today: str) -> None:
    for parent in (f"{part}.open", f"{part}.skipped", f"{part}.succeeded"):
        declare(node, parent, cron=cron)
        declare(node, f"{parent}.child", cron=cron, constraints={"after": [parent]})
    refused(node.acquire(f"{part}.open.child", occurrence=today), "frozen", blocked_by="dependency")
    refused(node.acquire(f"{part}.skipped", occurrence=today, decline="skipped", message="a holiday"), "frozen", blocked_by="declined")
    done(release(node, granted(node.acquire(f"{part}.succeeded", occurrence=today)), outcome="succeeded"))
    done(release(node, granted(node.acquire(f"{part}.succeeded.child", occurrence=today)), outcome="abandoned", reason="declined"))


def fill_verbs(node: Node, part: str, cron: str, today: str) -> None:
    """A forced rerun that was stopped, and a stopped firing that had an attempt left."""
    job = f"{part}.rerun"
    join(node, job, cron, "a", "b")
    rerun = {**BY_OPS, "force": True, "rerun_of": ledger.name(ledger.seconds(today) - DAY_S)}
    trigger = done(node.request("POST", f"/schedules/{job}/trigger", rerun))
    declare(node, f"{part}.barred", cron=cron, max_attempts=2)
    for name, lock in (
        (job, granted(ask(node, job, "a", trigger["occurrence"], reruns=True))),
        (f"{part}.barred", granted(node.acquire(f"{part}.barred", occurrence=today))),
    ):
        done(node.request("POST", f"/schedules/{name}/stop", BY_OPS))
        done(release(node, lock, outcome="failed"))


def fill(node: Node, part: str) -> str:
    """Returns the occurrence of the jobs' current firing."""
    cron, planned_s = ledger.daily()
    today = ledger.name(planned_s)
    fill_hosts(node, part, cron)
    fill_rolling(node, part, cron, today)
    fill_parents(node, part, cron, today)
    fill_verbs(node, part, cron, today)

    declare(node, f"{part}.manual", cron="@manual")
    declare(node, f"{part}.once", cron=time.strftime("@at %Y-%m-%d %H:%M", time.gmtime(planned_s + 30 * DAY_S)))
    declare(node, f"{part}.zoned", cron=time.strftime("DST=cron %M %H * * *", time.gmtime(planned_s + KOLKATA_S)), timezone="Asia/Kolkata")
    done(release(node, granted(node.acquire(f"{part}.zoned", occurrence=today)), outcome="succeeded"))
    for _ in range(2):
        granted(node.acquire(f"{part}.overlapping", "a", WEEK_MS, overlap=True))
    done(node.request("PUT", f"/notifiers/{part}.notifier", {}))
    token = granted(node.acquire(f"{part}.notifier", "a", WEEK_MS))["token"]
    done(node.request("PUT", f"/notifiers/{part}.notifier", {"token": token, "state": "told: größer"}))
    return today


def wait_down(node: Node) -> None:
    wait_for(lambda: done(node.request("GET", "/hosts"))["counts"]["up"] == 0, "no agent is up", 120, pause=0.2, nodes=[node])


def state_of(node: Node) -> Any:
    """What a client can ask about, beyond upgrade.state_of."""

    def get(path: str) -> Any:
        return done(node.request("GET", path))

    timetables = upgrade.pages(node, "/timetables", "timetables")
    names = [each["schedule_id"] for each in timetables]
    state = {
        "hosts": upgrade.pages(node, "/hosts", "hosts"),
        "groups": upgrade.pages(node, "/groups", "groups"),
        "freezes": upgrade.pages(node, "/freezes", "freezes"),
        "timetables": {name: get(f"/schedules/{name}/timetable") for name in names},
        "firings": {name: ledger.firings(node, name) for name in names},
        "runs": {name: get(f"/schedules/{name}/runs")["runs"] for name in names},
        "halts": {job: get(f"/status/{job}")["halt"] for part in PARTS for job in (f"{part}.halted", f"{part}.resumed")},
        "notifiers": {part: get(f"/notifiers/{part}.notifier") for part in PARTS},
    }
    return upgrade.steady(state)


def check_in_force(node: Node, part: str, today: str) -> None:
    """What `fill` left still decides who may start."""
    refused(node.acquire(f"{part}.any", f"{part}.drained"), "frozen", drained=True)
    refused(ask(node, f"{part}.down", "a", today), "frozen", blocked_by="host_down", actor=f"{part}.silent")
    refused(ask(node, f"{part}.halted", "b", today), "frozen", blocked_by="halt", actor="a")
    refused(ask(node, f"{part}.neighbour", "c", today), "frozen", blocked_by="halt", scope=f"{part}.halted")
    refused(ask(node, f"{part}.resting", "b", today), "cooling_down", blocked_by="pause")
    refused(ask(node, f"{part}.running", "c", today), "group_full", blocked_by="parallel")
    refused(ask(node, f"{part}.paused", "a", today), "frozen", **BY_OPS)
    refused(node.acquire(f"{part}.open.child", occurrence=today), "frozen", blocked_by="dependency")
    refused(node.acquire(f"{part}.skipped.child", occurrence=today), "frozen", blocked_by="parent_skipped")
    refused(node.acquire(f"{part}.barred", occurrence=today), "attempts_exhausted")
    refused(node.acquire(f"{part}.zoned", occurrence=today), "occurrence_done")
    granted(node.acquire(f"{part}.any", f"{part}.undrained"))
    granted(ask(node, f"{part}.resumed", "b", today))
    granted(node.acquire(f"{part}.succeeded.child", occurrence=today))
    granted(node.acquire(f"{part}.overlapping", "a", overlap=True))
