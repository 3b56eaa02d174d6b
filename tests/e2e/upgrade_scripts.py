"""The state that feature version 8 added: how a release is filled with it, and what a later version must make of it.

As in upgrade_fleet.py, each name begins with a part's name, and nothing changes by itself for 20 hours.
The other modules' state_of also list this module's locks, runs, firings, hosts and pauses.
"""

from typing import Any

import ledger
from harness import Node, check, equal, wait_for
from ledger import declare, declare_daily, granted, release
from upgrade_fleet import BY_OPS, PARTS, WEEK_MS, beat, done, refused
from upgrade_stages import acknowledgement_of

EXPIRED = ("presumed", "confirmed", "refuted")


def last_run(node: Node, job: str) -> Any:
    return done(node.request("GET", f"/schedules/{job}/runs"))["runs"][0]


def status_of(node: Node, job: str) -> Any:
    return done(node.request("GET", f"/status/{job}"))


def fill_expiries(node: Node, part: str) -> None:
    """One lock is still to expire. Three have expired, and the holders of two have then reported a result."""
    granted(node.acquire(f"{part}.expiring", "a", WEEK_MS, release=False))

    locks = {}
    for name in EXPIRED:
        job = f"{part}.{name}"
        done(node.request("PUT", f"/schedules/{job}", {"safety_margin_ms": 0}))
        locks[name] = granted(node.acquire(job, "a", 1000, occurrence=declare_daily(node, job), release=False))
    wait_for(lambda: all(last_run(node, f"{part}.{name}").get("unreported") for name in EXPIRED), "the locks expire")
    refused(release(node, locks["confirmed"], outcome="succeeded"), "lock_lost")
    refused(release(node, locks["refuted"], outcome="failed", exit_code=3), "lock_lost")


def fill_advice(node: Node, part: str) -> None:
    """Two failed jobs without an agent. Only the client that let the service name its firing would take a trigger."""
    scripted, named = f"{part}.scripted", f"{part}.named"
    declare_daily(node, scripted)
    for job, occurrence in ((scripted, "@firing"), (named, declare_daily(node, named))):
        done(release(node, granted(node.acquire(job, occurrence=occurrence)), outcome="failed"))


def fill_overlap(node: Node, part: str) -> None:
    """An earlier run holds the lock, so the job has skipped a firing."""
    job = f"{part}.slow-run"
    granted(node.acquire(job, "a", WEEK_MS))
    declare(node, job, every_ms=1000)

    def has_skipped() -> bool:
        refused(node.acquire(job, "b", occurrence="@firing", skip_overlap=True), "lock_held")
        return any((each["state"], each["reason"]) == ("missed", "skipped") for each in ledger.firings(node, job))

    wait_for(has_skipped, f"{job} skips a firing", pause=0.1)
    declare(node, job, cron="@manual")


def fill_wall_ends(node: Node, part: str) -> None:
    """A pause, a drain and an acknowledgement, which end in a week by the wall clock."""
    name = f"{part}.for-a-week"
    done(release(node, granted(node.acquire(f"{name}.failed")), outcome="failed"))
    for path in (f"/schedules/{name}.failed/ack", f"/freezes/{name}", f"/hosts/{name}/drain"):
        done(node.request("PUT", path, {**BY_OPS, "ttl_ms": WEEK_MS}))


def fill(node: Node, part: str) -> None:
    fill_expiries(node, part)
    fill_advice(node, part)
    fill_overlap(node, part)
    fill_wall_ends(node, part)
    beat(node, f"{part}.jobless", rejected="shop.yaml:2", rejected_kind="file", rejected_prefix=f"{part}.shop.", stopping=True)


def state_of(node: Node) -> Any:
    """What a client can ask about, beyond the other modules' state_of."""
    return {
        part: {
            "unreported": {name: status_of(node, f"{part}.{name}").get("unreported", False) for name in EXPIRED},
            "hosts_under_prefix": [host["name"] for host in done(node.request("GET", f"/hosts?prefix={part}.shop."))["hosts"]],
        }
        for part in PARTS
    }


def check_in_force(node: Node, part: str) -> None:
    """What `fill` left still decides who may start, and what status advises."""
    for name, code in (("presumed", "occurrence_done"), ("confirmed", "occurrence_done"), ("refuted", "attempts_exhausted")):
        refused(node.acquire(f"{part}.{name}", occurrence=last_run(node, f"{part}.{name}")["occurrence"]), code)

    for name, is_advised in (("scripted", True), ("named", False)):
        commands = status_of(node, f"{part}.{name}")["next_commands"]
        equal(commands[0].startswith(f"baton trigger {part}.{name} --seen "), is_advised, f"a trigger in {commands}")

    name = f"{part}.for-a-week"
    refused(node.acquire(name), "frozen", **BY_OPS)
    refused(node.acquire(f"{name}.elsewhere", name), "frozen", drained=True)
    check(acknowledgement_of(node, f"{name}.failed"), "the failure is acknowledged")


def check_after_a_week(node: Node, part: str) -> None:
    """The node was down for over a week. That time counts for a pause, a drain and an acknowledgement, but not for a lock."""
    name = f"{part}.for-a-week"
    wait_for(lambda: acknowledgement_of(node, f"{name}.failed") is None, "the acknowledgement ends", nodes=[node])
    granted(node.acquire(name, name))
    refused(node.acquire(f"{part}.expiring"), "lock_held")
