"""The state that feature version 11 added: how a release is filled with it, and what a later version must make of it.

That version stores the firing at which a job was moved, runs without a result, and firings that a restore has put in doubt.
As in upgrade_fleet.py, each name begins with a part's name, and nothing changes by itself for 20 hours.
The other modules' state_of list this module's timetables, firings and runs.
"""

import ledger
from harness import Node, check, equal, wait_for
from ledger import declare, declare_daily, granted, release
from upgrade_fleet import BY_OPS, beat, done, refused
from upgrade_restores import pause
from upgrade_scripts import last_run
from upgrade_stages import open_round, report_stage


def fill_move(node: Node, part: str) -> None:
    """One host moves the job, late for the new firing. Another doesn't ask to replace the timetable."""
    job = f"{part}.moved"
    old, new, third = ({"cron": ledger.daily(ago_s)[0]} for ago_s in (7200, 600, 10800))
    declare(node, job, holder="old", **old)
    done(release(node, granted(node.acquire(job, "new", occurrence="@firing", timetable=new)), outcome="succeeded"))
    declare(node, job, holder="deferring", replace=False, **third)
    equal(done(ledger.timetable(node, job))["cron"], new["cron"], "the timetable in force")


def fill_migration(node: Node, part: str) -> None:
    """An agent takes a job over from a script, which becomes a former declarer."""
    job = host = f"{part}.migrated"
    cron = ledger.daily()[0]
    declare(node, job, cron=cron, holder="script")
    beat(node, host, job)
    declare(node, job, cron=cron, holder=host)
    beat(node, host, job, stopping=True)


def fill_results(node: Node, part: str) -> None:
    """One script releases its lock without a result. Another reports after its lock has expired."""
    silent, late = f"{part}.no-result", f"{part}.outlived"
    done(release(node, granted(node.acquire(silent, occurrence=declare_daily(node, silent)))))
    check(ledger.firings(node, silent)[0].get("released"), "the firing lacks a result")

    done(node.request("PUT", f"/schedules/{late}", {"safety_margin_ms": 0}))
    lock = granted(node.acquire(late, "a", 1000, occurrence=declare_daily(node, late)))
    wait_for(lambda: not node.status(late).json["held"], "the lock expires")
    refused(release(node, lock, outcome="succeeded"), "lock_lost")
    check(ledger.firings(node, late)[0].get("outlived_lock"), "the run has outlived its lock")


def fill_pauses(node: Node, part: str) -> None:
    """A pause begins after a firing has come due. Another refuses a participant, whose first stage is stored all the same."""
    job = f"{part}.paused-after-due"
    occurrence = declare_daily(node, job)
    pause(node, job)
    refused(node.acquire(job, occurrence=occurrence), "frozen", **BY_OPS)

    job = f"{part}.first-stage"
    open_round(node, job, "a", stage="reported")
    pause(node, job)
    refused(report_stage(node, job, "a", 3), "frozen", **BY_OPS)


def fill(node: Node, part: str) -> None:
    fill_move(node, part)
    fill_migration(node, part)
    fill_results(node, part)
    fill_pauses(node, part)


def check_in_force(node: Node, part: str) -> None:
    """No firing that `fill` has run is granted again, and the former declarer doesn't keep its timetable."""
    for name in ("moved", "no-result", "outlived"):
        job = f"{part}.{name}"
        refused(node.acquire(job, occurrence=last_run(node, job)["occurrence"]), "occurrence_done")

    job = host = f"{part}.migrated"
    done(ledger.withdraw(node, job, host))
    equal(ledger.timetable(node, job).status, 404, "the timetable after the agent's withdrawal")
