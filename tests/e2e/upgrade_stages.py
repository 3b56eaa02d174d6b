"""The state that feature version 6 added: how a release is filled with it, and what a later version must make of it.

As in upgrade_fleet.py, each name begins with a part's name, and nothing changes by itself for 20 hours once no agent is up.
upgrade_fleet.state_of lists the hosts, timetables, firings and runs of both modules.
"""

from typing import Any

import ledger
import upgrade
from harness import Answer, Node, check, equal
from ledger import declare, granted, release
from test_quotas import set_quota
from test_tokens import TokenFile, bearer
from upgrade_fleet import BY_OPS, PARTS, WEEK_MS, ask, beat, done, join, refused

ACKNOWLEDGED = ("acknowledged", "acknowledged-for-a-week", "unacknowledged")


def open_round(node: Node, job: str, *hosts: str, **constraints: object) -> None:
    """Unlike a firing that was planned before the hosts joined, a trigger has a record on each of them."""
    join(node, job, "@manual", *hosts, **constraints)
    done(node.request("POST", f"/schedules/{job}/trigger", BY_OPS))


def round_of(node: Node, job: str, host: str) -> str:
    """The occurrence of that host's newest firing."""
    return str(ledger.firings(node, f"{job}@{host}")[0]["occurrence"])


def take_turn(node: Node, job: str, host: str, **fields: object) -> Answer:
    return ask(node, job, host, round_of(node, job, host), **fields)


def report_stage(node: Node, job: str, host: str, stage: int) -> Answer:
    return take_turn(node, job, host, stage=stage, constraints={"job": job, "stage": "reported"})


def enter(node: Node, lock: dict[str, Any], phase: str) -> None:
    done(node.renew(lock["schedule_id"], lock["token"], phase=phase))


def fill_stages(node: Node, part: str) -> None:
    job = f"{part}.staged"
    join(node, job, "@manual", "a", parallel="all", stage=0)
    open_round(node, job, "b", parallel="all", stage=2)
    refused(take_turn(node, job, "b", wait_ms=1), "group_full", blocked_by="stage")

    job = f"{part}.reported"
    open_round(node, job, "a", "b", stage="reported")
    refused(report_stage(node, job, "a", 3), "group_full", blocked_by="stage")
    refused(report_stage(node, job, "b", 7), "group_full", blocked_by="stage")
    done(release(node, granted(report_stage(node, job, "a", 3)), outcome="abandoned", reason="returned"))

    job, host = f"{part}.given-up", f"{part}.canary"
    join(node, job, "@manual", host, stage=1)
    open_round(node, job, "b", stage=2)
    done(node.request("PUT", f"/hosts/{host}/drain", BY_OPS))
    refused(take_turn(node, job, host, decline="skipped"), "frozen", drained=True)
    done(node.request("DELETE", f"/hosts/{host}/drain"))


def fill_failures(node: Node, part: str) -> None:
    job = f"{part}.tolerant"
    open_round(node, job, "a", "b", "c", "d", parallel="50%", max_failures=1)
    done(release(node, granted(take_turn(node, job, "a")), outcome="failed"))
    granted(take_turn(node, job, "b"))

    job = f"{part}.waived"
    open_round(node, job, "a", "b")
    granted(take_turn(node, job, "a"))
    equal(done(node.request("DELETE", f"/schedules/{job}/halt?holder=a")), {"resumed": 1}, "the resume without one host")

    job = f"{part}.remaining"
    open_round(node, job, "a", "b", max_failures="50%")
    done(release(node, granted(take_turn(node, job, "a")), outcome="succeeded"))
    for _ in range(2):
        done(release(node, granted(take_turn(node, job, "b")), outcome="failed"))
    equal(done(node.request("POST", f"/schedules/{job}/trigger", {"remaining": True}))["hosts"], 1, "the hosts that remain")

    join(node, f"{part}.solo", "@manual", "a", "b")
    done(node.request("POST", f"/schedules/{part}.solo@a/trigger", BY_OPS))


def fill_phases(node: Node, part: str) -> None:
    open_round(node, f"{part}.verifying", "a")
    enter(node, granted(take_turn(node, f"{part}.verifying", "a")), "verifying")

    open_round(node, f"{part}.unverified", "a", "b")
    lock = granted(take_turn(node, f"{part}.unverified", "a"))
    enter(node, lock, "verifying")
    done(release(node, lock, outcome="failed", reason="unverified", message="no response"))

    host, other = f"{part}.rebooting", f"{part}.next"
    open_round(node, f"{part}.patch", host, other, reboots=True)
    open_round(node, f"{part}.compact", host, other)
    enter(node, granted(take_turn(node, f"{part}.patch", host)), "rebooting")
    refused(take_turn(node, f"{part}.compact", other), "group_full", blocked_by="reboot")


def fill_reports(node: Node, part: str) -> None:
    """Leaves the agent of PART.cloned up."""
    job, cron = f"{part}.expected", ledger.daily()[0]
    declare(node, job, cron=cron, expected_every_ms=WEEK_MS, first_request_within_ms=WEEK_MS, last_request_within_ms=WEEK_MS)
    declare(node, f"{part}.overdue", cron="@manual", expected_every_ms=1000)
    beat(node, f"{part}.cloned", job, definitions="9c0e", instance=2)
    beat(node, f"{part}.cloned", job, definitions="9c0e", instance=1, displaced=True)
    beat(node, f"{part}.rejecting", job, definitions="51af")
    done(node.request("POST", "/heartbeats", {"host": f"{part}.rejecting", "agent": "main", "rejected": "agent.yaml:12: größer", "stopping": True}))

    job, host = f"{part}.left", f"{part}.leaver"
    beat(node, host, f"{job}@{host}")
    open_round(node, job, host, "a")
    beat(node, host, f"{job}@{host}", stopping=True)


def fill_actions(node: Node, part: str) -> None:
    """The acknowledgements, and the kinds of action that nothing else here leaves."""
    for name, ttl_ms in zip(ACKNOWLEDGED, (None, WEEK_MS, None), strict=True):
        done(release(node, granted(node.acquire(f"{part}.{name}")), outcome="failed"))
        done(node.request("PUT", f"/schedules/{part}.{name}/ack", {**BY_OPS, "ttl_ms": ttl_ms}))
    name, by_bob = f"{part}.undone", {"Baton-Actor": "bob", "Baton-Reason": "gr%C3%B6%C3%9Fer"}
    granted(node.acquire(name))
    for method, path, body in (
        ("POST", f"/locks/{name}/revoke", {**BY_OPS, "force": True}),
        ("DELETE", f"/schedules/{part}.unacknowledged/ack", None),
        ("PUT", f"/groups/{name}", {"slots": 1}),
        ("DELETE", f"/groups/{name}", None),
        ("PUT", f"/freezes/{name}", {**BY_OPS, "ttl_ms": WEEK_MS}),
        ("DELETE", f"/freezes/{name}", None),
        ("PUT", f"/schedules/{name}/timetable", {"cron": "@manual"}),
        ("DELETE", f"/schedules/{name}/timetable", None),
        ("PUT", f"/schedules/{name}", {"slots": 2}),
        ("DELETE", f"/schedules/{name}/occurrences", None),
        ("DELETE", f"/schedules/{name}", None),
        ("PUT", f"/schedules/{name}", {"slots": 3}),
        ("DELETE", f"/schedules/{name}?purge=true", None),
    ):
        done(node.request(method, path, body, by_bob))


def fill(node: Node, part: str) -> None:
    fill_stages(node, part)
    fill_failures(node, part)
    fill_phases(node, part)
    fill_reports(node, part)
    fill_actions(node, part)


def fill_with_tokens(node: Node, part: str) -> None:
    """An action with a token's name, and a heartbeat with its quotas. Restarts the node twice."""
    tokens = TokenFile()
    secret = tokens.add("team", "admin")
    set_quota(tokens, "team", "max_agents=100 max_host_agents=2 max_listed_jobs=1000")
    equal(node.stop(), 0, "exit")
    node.secret = tokens.secrets["root"]
    node.start(extra=["--tokens", tokens.path]).wait_ready()
    done(node.request("POST", "/heartbeats", {"host": f"{part}.limited", "agent": "main", "jobs": [], "stopping": True}, bearer(secret)))
    done(node.request("PUT", f"/hosts/{part}.limited/drain", None, bearer(secret)))
    equal(node.stop(), 0, "exit")
    node.secret = None
    node.start().wait_ready()


def acknowledgement_of(node: Node, job: str) -> Any:
    return done(node.request("GET", f"/status/{job}")).get("acknowledgement")


def state_of(node: Node) -> Any:
    """What a client can ask about, beyond upgrade_fleet.state_of."""
    jobs = [f"{part}.{name}" for part in PARTS for name in ACKNOWLEDGED]
    state = {
        "actions": upgrade.pages(node, "/actions", "actions"),
        "acknowledgements": {job: acknowledgement_of(node, job) for job in jobs},
    }
    return upgrade.steady(state)


def check_in_force(node: Node, part: str) -> None:
    """What `fill` left still decides who may start, and what status reports."""
    refused(take_turn(node, f"{part}.staged", "b"), "group_full", blocked_by="stage")
    granted(report_stage(node, f"{part}.reported", "a", 3))  # without another report of b
    granted(take_turn(node, f"{part}.given-up", "b"))
    granted(take_turn(node, f"{part}.tolerant", "c"))
    refused(take_turn(node, f"{part}.tolerant", "d"), "group_full", blocked_by="parallel")
    done(release(node, done(node.status(f"{part}.waived@a"))["holders"][0], outcome="failed"))
    granted(take_turn(node, f"{part}.waived", "b"))
    granted(take_turn(node, f"{part}.remaining", "b"))
    refused(take_turn(node, f"{part}.unverified", "b"), "frozen", blocked_by="halt", actor="a")
    refused(node.acquire(f"{part}.another", f"{part}.rebooting"), "frozen", blocked_by="reboot")
    refused(take_turn(node, f"{part}.compact", f"{part}.next"), "group_full", blocked_by="reboot")
    refused(take_turn(node, f"{part}.left", "a"), "frozen", blocked_by="host_down", actor=f"{part}.leaver")

    codes = [problem["code"] for problem in done(node.request("GET", f"/status/{part}.overdue"))["problems"]]
    check("overdue" in codes, f"the problems of a job without a success: {codes}")
    for name, outlasts_a_success in zip(ACKNOWLEDGED, (False, True, False), strict=True):
        for outcome in ("succeeded", "failed"):
            done(release(node, granted(node.acquire(f"{part}.{name}")), outcome=outcome))
        equal(acknowledgement_of(node, f"{part}.{name}") is not None, outlasts_a_success, f"whether {part}.{name} is acknowledged")
