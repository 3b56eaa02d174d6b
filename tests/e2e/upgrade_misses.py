"""The state that feature version 9 added: how a release is filled with it, and what a later version must make of it.

That version stores no new field, but gives other reasons to missed firings and lets other triggers start.
As in upgrade_fleet.py, each name begins with a part's name, and nothing changes by itself for 20 hours.
The other modules' state_of also list this module's firings, runs and pauses.
"""

import time
from typing import Any

import ledger
from harness import Node, equal, wait_for
from ledger import declare, granted, release
from upgrade_fleet import BY_OPS, PARTS, WEEK_MS, done, join, refused
from upgrade_reboots import ask_to_reboot, begin_turn

MISSING = ("paused-night", "paused-night.child", "paused-round", "outage-plain", "outage-round", "cooling@a")


def reasons_of(node: Node, schedule: str) -> list[str]:
    """The reasons of the schedule's missed firings."""
    return sorted({each["reason"] for each in ledger.firings(node, schedule) if each["state"] == "missed"})


def end_timetables(node: Node, jobs: dict[str, dict[str, Any]]) -> None:
    """Declares each job again with its fields but without planned firings, and waits until the earlier ones are closed."""
    for job, fields in jobs.items():
        declare(node, job, cron="@manual", **fields)
    wait_for(lambda: all(each["state"] != "open" for job in jobs for each in ledger.firings(node, job)), "the firings are closed", pause=0.1)


def trigger(node: Node, job: str) -> str:
    return str(done(node.request("POST", f"/schedules/{job}/trigger", BY_OPS))["occurrence"])


def fill_pauses(node: Node, part: str) -> None:
    """No host asks for these firings. The pause explains those of a job and of its child, but not the unused ones of a rolling job."""
    job, rolling = f"{part}.paused-night", f"{part}.paused-round"
    jobs: dict[str, dict[str, Any]] = {job: {}, f"{job}.child": {"constraints": {"after": [job]}}, rolling: {"enforced": True}}
    join(node, rolling, "@yearly", "a")
    for name in (job, rolling):
        done(node.request("PUT", f"/freezes/{name}", {**BY_OPS, "ttl_ms": WEEK_MS}))
    for name, fields in jobs.items():
        declare(node, name, every_ms=1000, **fields)
    wait_for(lambda: all(reasons_of(node, name) for name in jobs), "each job misses a firing", pause=0.1)
    end_timetables(node, jobs)
    equal(["frozen" in reasons_of(node, name) for name in jobs], [True, True, False], "which misses the pause explains")


def fill_triggers(node: Node, part: str) -> None:
    """The parent's trigger before those of its children has succeeded, and a later one has failed. One child has run since."""
    parent = f"{part}.by-hand"
    declare(node, parent, cron="@manual")
    done(release(node, granted(node.acquire(parent, occurrence=trigger(node, parent))), outcome="succeeded"))
    occurrences = {}
    for child in ("ran", "waits"):
        declare(node, f"{parent}.{child}", cron="@manual", constraints={"after": [parent]})
        occurrences[child] = trigger(node, f"{parent}.{child}")
    done(release(node, granted(node.acquire(parent, occurrence=trigger(node, parent))), outcome="failed"))
    done(release(node, granted(node.acquire(f"{parent}.ran", occurrence=occurrences["ran"])), outcome="succeeded"))


def fill_cool_down(node: Node, part: str) -> None:
    """min_hold_ms refuses a firing to one host of a rolling job. The reboot of the job's other host does not excuse that miss."""
    job, peer = f"{part}.cooling", f"{part}.cooling-peer"
    member, fields = f"{job}@a", {"holder": "a", "constraints": {"job": job}}
    join(node, job, "@manual", "a", peer)
    done(node.request("PUT", f"/schedules/{member}", {"min_hold_ms": WEEK_MS}))
    done(release(node, granted(node.acquire(member, "a")), outcome="succeeded"))
    done(ask_to_reboot(node, begin_turn(node, peer, peer), 1))
    declare(node, member, every_ms=1000, **fields)

    def has_missed() -> bool:
        refused(node.acquire(member, "a", occurrence="@firing"), "cooling_down")
        return "cooling_down" in reasons_of(node, member)

    wait_for(has_missed, f"{member} misses a firing", pause=0.1)
    end_timetables(node, {member: fields})


def fill(node: Node, part: str) -> None:
    fill_pauses(node, part)
    fill_triggers(node, part)
    fill_cool_down(node, part)


def fill_outage(node: Node, part: str) -> None:
    """Restarts the node. The outage explains the firings of a plain job, but not the unused ones of a rolling job."""
    jobs = (f"{part}.outage-plain", f"{part}.outage-round")
    join(node, jobs[1], "@yearly", "a")
    for job in jobs:
        declare(node, job, every_ms=1000, enforced=True)
    equal(node.stop(), 0, "exit")
    stopped_s = time.time()
    time.sleep(4)
    node.start().wait_ready()

    def has_missed(job: str) -> bool:
        return any(each["state"] == "missed" and ledger.seconds(each["planned_at"]) > stopped_s for each in ledger.firings(node, job))

    wait_for(lambda: all(has_missed(job) for job in jobs), "each job misses a firing of the outage", pause=0.1)
    end_timetables(node, {job: {"enforced": True} for job in jobs})
    by_outage = {"service_down", "rebooting"}  # An outage counts as part of a reboot if an earlier part has left a host rebooting.
    equal([bool(by_outage.intersection(reasons_of(node, job))) for job in jobs], [True, False], "which misses the outage explains")


def state_of(node: Node) -> Any:
    """The reasons that feature version 9 decides."""
    return {part: {name: reasons_of(node, f"{part}.{name}") for name in MISSING} for part in PARTS}


def check_in_force(node: Node, part: str) -> None:
    """What `fill` left still decides who may start."""
    child = f"{part}.by-hand.waits"
    (waiting,) = ledger.firings(node, child)
    granted(node.acquire(child, occurrence=waiting["occurrence"]))
    refused(node.acquire(f"{part}.paused-night"), "frozen", **BY_OPS)
    refused(node.acquire(f"{part}.cooling@a", "a"), "cooling_down")
