"""What lets another host take a firing over: provisional grants, standbys and late results."""

from clients import Reader, Waiter, queue_up, waiting
from harness import check, equal, unique, wait_for
from ledger import DAY_S, HOUR_MS, daily, declare, declare_daily, firing, granted, name, release, verdict, wait_closed
from test_contract import problem
from test_freezes import freeze
from test_groups import put_group
from test_schedules import put, runs, ways


def test_an_unconfirmed_grant_uses_no_attempt_and_starts_no_cool_down():
    for node, other in ways():
        schedule = unique("unconfirmed")
        put(node, schedule, safety_margin_ms=0, min_hold_ms=HOUR_MS)
        current = declare_daily(node, schedule)
        asked = {"occurrence": current, "provisional": True, "ttl_ms": 100, "key": "k"}
        with Reader(other, f"schedule={schedule}&types=released,expired,failed") as reader:
            lock = granted(node.acquire(schedule, **asked))
            event = reader.wait_kind("released")[0]
        equal((lock["provisional"], event.kind, event.data["outcome"]), (True, "released", "abandoned"), "how it ends")
        found = firing(other, schedule, current)
        equal((found["state"], found["attempts"], found["pending_reason"]), ("open", 0, "could_not_start"), "the ledger")
        problem(node.renew(schedule, lock["token"]), 409, "lock_lost")
        again = granted(node.acquire(schedule, **asked))
        check(again["token"] > lock["token"] and again["attempt"] == 1, f"the same key is a new request: {again}")


def test_a_provisional_grant_lasts_seconds_and_a_renewal_confirms_it():
    for node, other in ways():
        schedule = unique("confirmed")
        current = declare_daily(node, schedule)
        lock = granted(node.acquire(schedule, occurrence=current, provisional=True))
        confirmed = other.renew(schedule, lock["token"]).json
        check(lock["remaining_ms"] <= 5000, f"before: {lock}")
        equal((confirmed.get("provisional"), confirmed["remaining_ms"]), (None, 600000), "after")
        equal(verdict(node, schedule, current), ("running", None), "the ledger")
        release(node, lock, outcome="abandoned")
        equal(granted(other.acquire(schedule, occurrence=current))["attempt"], 1, "a job that never started")


def test_others_see_that_a_grant_is_provisional():
    node, other = ways()[0]
    schedule = unique("shown")

    def shown():
        """It lasts 5 s, so a busy machine may need another one."""
        node.acquire(schedule, provisional=True)
        found = other.status(schedule).json["holders"] + other.acquire(schedule, provisional=True).json.get("holders", [])
        return len(found) == 2 and found

    with Reader(other, f"schedule={schedule}&types=granted") as reader:
        found = [*wait_for(shown, "the grant is seen"), reader.wait_kind("granted")[0].data]
    equal([each["provisional"] for each in found], [True] * 3, "status, refusal and event")


def test_a_standby_takes_over_from_a_failed_holder():
    for node, other in ways():
        schedule = unique("standby")
        current = declare_daily(node, schedule, max_attempts=2)
        lock = granted(node.acquire(schedule, occurrence=current))
        plain = problem(node.acquire(schedule, holder="old", occurrence=current), 409, "lock_held")
        found = problem(node.acquire(schedule, holder="new", occurrence=current, provisional=True), 409, "lock_held")
        equal({key: found[key] for key in found.keys() - plain.keys()}, {"same_occurrence": True, "attempts_left": 1}, "hints")
        equal(problem(node.acquire(schedule, holder="new", provisional=True), 409, "lock_held")["same_occurrence"], False, "plain")
        first, second = queue_up([node, other], schedule, 2, occurrence=current, standby=True)
        with first, second:
            release(node, lock, outcome="failed")
            taken = first.granted()
            equal((taken["attempt"], taken["attempts_left"]), (2, 0), "the second attempt")
            release(other, taken, outcome="succeeded")
            problem(second.answer(), 409, "occurrence_done")
        found = firing(other, schedule, current)
        equal((found["state"], found["attempts"], found["holder"]), ("succeeded", 2, "w0"), "the ledger")


def test_the_standbys_of_a_firing_are_bounded():
    node, other = ways()[0]
    schedule = unique("crowd")
    current = declare_daily(node, schedule)
    lock = granted(node.acquire(schedule))
    standbys = queue_up([node, other], schedule, 8, occurrence=current, standby=True)

    def check_surplus(code):
        for reached in (node, other):
            with Waiter(reached, schedule, "surplus", occurrence=current, standby=True) as surplus:
                equal(problem(surplus.answer(), 409, code)["standby"], False, "it is tried once")
        equal(waiting(node, schedule), 8, "waiting")

    check_surplus("lock_held")
    put_group(node, schedule, 0)
    put(node, schedule, group=schedule, min_hold_ms=HOUR_MS)
    release(node, lock)
    check_surplus("cooling_down")
    put(node, schedule, group=schedule)
    check_surplus("group_full")
    put_group(node, schedule, 1)
    release(node, standbys[0].granted(), outcome="succeeded")
    for standby in standbys[1:]:
        problem(standby.answer(), 409, "occurrence_done")


def test_a_standby_is_told_to_ask_again_after_a_grant_has_lapsed():
    for node, other in ways():
        schedule = unique("dismissed")
        put(node, schedule, safety_margin_ms=0)
        asked = {"occurrence": declare_daily(node, schedule), "standby": True, "provisional": True, "ttl_ms": 100}
        lock = granted(node.acquire(schedule))
        silent, dismissed = queue_up([node, other], schedule, 2, **asked)
        with silent, dismissed:
            release(node, lock)
            found = problem(dismissed.answer(), 503, "not_ready")
        check("which standbys are still reachable" in found["detail"], f"the detail: {found}")
        # The leader dismisses by its clock, so the response can precede the entry that ends the grant.
        wait_for(lambda other=other, schedule=schedule: runs(other, schedule)[0]["outcome"] != "running", "the grant ends")
        equal([run["outcome"] for run in runs(other, schedule)], ["abandoned", "ended"], "the runs")


def test_a_late_success_ends_an_unconfirmed_attempt():
    node, other = ways()[1]
    schedule = unique("overtaken")
    put(node, schedule, safety_margin_ms=0)
    current = declare_daily(node, schedule, max_attempts=3)
    slow = granted(node.acquire(schedule, holder="slow", occurrence=current, ttl_ms=50))
    second = granted(other.acquire(schedule, holder="next", occurrence=current, provisional=True, wait_ms=60000))
    problem(release(node, slow, outcome="succeeded"), 409, "lock_lost")
    problem(other.renew(schedule, second["token"]), 409, "lock_lost")
    equal([run["outcome"] for run in runs(other, schedule)], ["abandoned", "expired"], "the runs")
    found = wait_closed(other, schedule, current)
    equal((found["state"], found["holder"]), ("succeeded", "slow"), "the ledger")


def test_every_refusal_says_what_became_of_the_declaration():
    """And whether the instant is ahead or unplanned, so that a host with a wrong clock or crontab learns it even if it never wins."""
    node = ways()[1][0]
    cron, at_s = daily()
    odd = {"occurrence": name(at_s + 30 * DAY_S + 1), "timetable": {"cron": cron}}

    def run(schedule, outcome, **fields):
        release(node, granted(node.acquire(schedule, **fields)), outcome=outcome)

    for code, prepare in {
        "occurrence_done": lambda schedule: run(schedule, "succeeded", **odd),
        "attempts_exhausted": lambda schedule: run(schedule, "failed", **odd),
        "frozen": lambda schedule: freeze(node, schedule),
        "lock_held": lambda schedule: node.acquire(schedule),
        "cooling_down": lambda schedule: (put(node, schedule, min_hold_ms=HOUR_MS), run(schedule, "succeeded")),
        "group_full": lambda schedule: (put_group(node, schedule, 0), put(node, schedule, group=schedule)),
    }.items():
        schedule = unique("refused")
        declare(node, schedule, cron=cron)
        prepare(schedule)
        found = problem(node.acquire(schedule, **odd), 409, code)
        equal((found["timetable"]["status"], found["ahead"], found["unplanned"]), ("unchanged", True, True), code)
    schedule = unique("refused")
    run(schedule, "succeeded", key="k", occurrence="one")
    for code, fields in (("grant_ended", {"key": "k", "occurrence": "one"}), ("idempotency_conflict", {"key": "k", "holder": "other"}),
                         ("outside_window", {"occurrence": "@firing"})):  # fmt: skip
        found = problem(node.acquire(schedule, timetable={"cron": cron, "window_ms": 1000}, **fields), 409, code)
        check(found["timetable"]["status"] in ("declared", "unchanged"), f"{code}: {found}")
