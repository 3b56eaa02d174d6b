"""The state that feature version 12 added: how a release is filled with it, and what a later version must make of it.

That version stores the times for which hosts have asked, triggers that share a run, and what a policy did to a TTL.
As in upgrade_fleet.py, each name begins with a part's name, and nothing changes by itself for 20 hours.
The other modules' state_of list this module's timetables, firings and runs.
"""

import ledger
from harness import Answer, Node, equal
from ledger import DAY_S, HOUR_MS, declare, declare_daily, granted, release
from upgrade_fleet import BY_OPS, WEEK_MS, done, refused
from upgrade_restores import pause
from upgrade_scripts import last_run
from upgrade_stages import open_round, take_turn


def run_two_times(node: Node, job: str) -> Answer:
    """Two hosts are due half an hour apart. Both run yesterday's firing, and the first runs today's. Returns the response to the second."""
    times = {"early": ledger.daily(3600), "late": ledger.daily(1800)}  # after the period that upgrade_restores.py has lost

    def ask(holder: str, days_ago: int) -> Answer:
        cron, today_s = times[holder]
        return node.acquire(job, holder, WEEK_MS, occurrence=ledger.name(today_s - days_ago * DAY_S), timetable={"cron": cron})

    for holder, days_ago in (("early", 1), ("late", 1), ("early", 0)):
        done(release(node, granted(ask(holder, days_ago)), outcome="succeeded"))
    return ask("late", 0)


def fill_refused_time(node: Node, part: str) -> None:
    """The leader must run 1.2.0, the only release that refuses the later of two times."""
    answer = run_two_times(node, f"{part}.two-times")
    equal((answer.status, answer.code), (422, "timetable_outdated"), repr(answer))


def fill_enforced_time(node: Node, part: str) -> None:
    """One host runs the enforced firing, and another is refused its own time."""
    job = f"{part}.enforced-time"
    done(release(node, granted(node.acquire(job, occurrence=declare_daily(node, job, enforced=True))), outcome="succeeded"))
    cron, at_s = ledger.daily(3600)
    answer = node.acquire(job, "stray", occurrence=ledger.name(at_s), timetable={"cron": cron})
    equal((answer.status, answer.code), (422, "timetable_outdated"), repr(answer))


def trigger(node: Node, job: str, **fields: object) -> Answer:
    return node.request("POST", f"/schedules/{job}/trigger", {**BY_OPS, **fields})


def fill_seen_trigger(node: Node, part: str) -> None:
    """A trigger with `seen_token` shares the run of a trigger that is waiting."""
    job = f"{part}.seen"
    declare(node, job, cron="@manual")
    waiting = done(trigger(node, job))["occurrence"]
    joined = done(trigger(node, job, seen_token=int(waiting.removeprefix("trigger-"))))
    equal(joined["shares_run_with"], waiting, "the shared run")


def fill_ttls(node: Node, part: str) -> None:
    """A policy lengthens the TTL of one job, and refuses that of another."""
    lengthened, limited = f"{part}.lengthened", f"{part}.limited"
    done(node.request("PUT", f"/schedules/{lengthened}", {"estimated_duration_ms": WEEK_MS - HOUR_MS, "safety_margin_ms": HOUR_MS}))
    equal(granted(node.acquire(lengthened, "a", HOUR_MS))["ttl_ms"], WEEK_MS, "the lengthened TTL")

    done(node.request("PUT", f"/schedules/{limited}", {"max_ttl_ms": HOUR_MS}))
    equal(node.acquire(limited, "a", WEEK_MS, occurrence=declare_daily(node, limited)).code, "ttl_too_long", "the refusal")


def fill_paused_host(node: Node, part: str) -> None:
    job = f"{part}.paused-host"
    open_round(node, job, "a", "b")
    pause(node, f"{job}@a")
    refused(take_turn(node, job, "a"), "frozen", **BY_OPS)


def fill(node: Node, part: str) -> None:
    fill_enforced_time(node, part)
    fill_seen_trigger(node, part)
    fill_ttls(node, part)
    fill_paused_host(node, part)


def check_in_force(node: Node, part: str) -> None:
    """No firing that has run is granted again, and the two triggers still share one run."""
    for job in (f"{part}.two-times", f"{part}.enforced-time"):
        refused(node.acquire(job, occurrence=last_run(node, job)["occurrence"]), "occurrence_done")

    job = f"{part}.seen"
    joined, waiting = (firing["occurrence"] for firing in ledger.firings(node, job))
    done(release(node, granted(node.acquire(job, occurrence=joined)), outcome="succeeded"))
    refused(node.acquire(job, occurrence=waiting), "occurrence_done")
