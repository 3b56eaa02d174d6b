"""The ledger: every firing either succeeds once, or has a record that says why not."""

import os

import marks
from clients import Reader
from compaction import push_out_of_the_log
from harness import ROOT, Cluster, check, equal, unique, wait_for
from ledger import (
    DAY_S, HOUR_MS, daily, declare, declare_daily, firing, firings, granted, name, release, seconds, timetable, verdict,
    wait_closed, withdraw,
)  # fmt: skip
from test_backup import new_node, restore, save
from test_contract import problem
from test_freezes import freeze
from test_groups import put_group
from test_metrics import Scrape, total
from test_occurrence_spellings import wall_clock_at
from test_schedules import get, put, revoke, runs, ways


@marks.quick
def test_a_firing_that_nobody_asks_for_is_missed():
    node, other = ways()[1]
    schedule = unique("missed")
    with Reader(node, f"schedule={schedule}&types=missed") as reader:
        first = name(seconds(declare(node, schedule, every_ms=1000)["next_at"]))
        event = reader.wait_kind("missed")[0].data
    equal((event["occurrence"], event["state"], event["reason"], event["attempts"]), (first, "missed", "nobody_asked", 0), "event")
    ledger = firings(other, schedule)
    equal([each["occurrence"] for each in ledger], [name(seconds(first) + i) for i in reversed(range(len(ledger)))], "newest first")
    equal(len(firings(other, schedule, "?limit=1")), 1, "limit")
    equal(timetable(other, schedule).json["last_problem"]["state"], "missed", "the timetable shows it")
    granted(node.acquire(schedule, occurrence=first))
    equal(verdict(other, schedule, first), ("running", None), "a late clock corrects the record")
    withdraw(node, schedule)
    equal(firings(other, schedule)[-1]["occurrence"], first, "the ledger outlives the timetable")


def test_each_refusal_becomes_the_reason_of_a_miss():
    node, other = ways()[1]
    names = {reason: unique(reason) for reason in ("frozen", "group_full", "cooling_down", "previous_running", "could_not_start")}
    freeze(node, names["frozen"])
    put_group(node, names["group_full"], 0)
    put(node, names["group_full"], group=names["group_full"])
    put(node, names["cooling_down"], min_hold_ms=HOUR_MS)
    release(node, granted(node.acquire(names["cooling_down"])))
    granted(node.acquire(names["previous_running"], holder="earlier"))
    for reason, schedule in names.items():
        answer = node.acquire(schedule, occurrence="@firing", timetable={"every_ms": 1000})
        if reason == "could_not_start":
            release(node, granted(answer), outcome="abandoned")
        else:
            equal(answer.status, 409, reason)
    for reason, schedule in names.items():

        def closed(schedule=schedule):
            return [each for each in firings(other, schedule) if each["state"] == "missed" and each["reason"] != "nobody_asked"]

        found = wait_for(closed, f"a firing of {schedule} is missed", pause=0.05)
        equal([(each["reason"], each["attempts"]) for each in found], [(reason, 0)], schedule)
        withdraw(node, schedule)


def test_an_open_firing_shows_why_it_would_be_missed():
    node, other = ways()[0]
    schedule = unique("pending")
    current = declare_daily(node, schedule)
    freeze(node, schedule)
    problem(node.acquire(schedule, occurrence=current), 409, "frozen")
    found = firing(other, schedule, current)
    equal((found["state"], found["reason"], found["pending_reason"]), ("open", None, "frozen"), "the record")


@marks.quick
def test_each_way_to_fail_has_its_reason():
    for node, other in ways():
        for reason in ("exit_code", "interrupted", "max_runtime", "holder_lost", "revoked", None):
            schedule = unique("failed")
            put(node, schedule, safety_margin_ms=0)
            current = declare_daily(node, schedule)
            with Reader(other, f"schedule={schedule}&types=failed") as reader:
                lock = granted(node.acquire(schedule, occurrence=current, ttl_ms=50 if reason == "holder_lost" else 600000))
                if reason == "revoked":
                    revoke(node, schedule, force=True)
                elif reason != "holder_lost":
                    release(node, lock, outcome="failed", **({} if reason is None else {"reason": reason}))
                event = reader.wait_kind("failed")[0].data
            wanted = ("failed", reason or "exit_code", 1, "h", lock["token"])
            for found in (event, firing(other, schedule, current), timetable(other, schedule).json["last_problem"]):
                equal(tuple(found[key] for key in ("state", "reason", "attempts", "holder", "token")), wanted, schedule)


def test_a_firing_with_attempts_left_fails_when_its_window_closes():
    node, other = ways()[0]
    schedule = unique("unretried")
    lock = granted(node.acquire(schedule, occurrence="@firing", timetable={"every_ms": 1000, "max_attempts": 3}))
    release(node, lock, outcome="failed", reason="max_runtime")
    found = wait_closed(other, schedule, lock["occurrence"])
    equal((found["state"], found["reason"], found["attempts"]), ("failed", "max_runtime", 1), "the record")
    withdraw(node, schedule)


def test_exit_code_and_message_are_shown_with_the_run():
    for node, other in ways():
        schedule = unique("message")
        current = declare_daily(node, schedule)
        message = "pg_dump: „disk full“\n" + "x" * 999
        lock = granted(node.acquire(schedule, occurrence=current))
        for query, field in (({"message": message + "x"}, "message"), ({"message": b"\xff"}, "message"),
                             ({"exit_code": "one"}, "exit_code"), ({"reason": "tired"}, "reason")):  # fmt: skip
            equal(problem(release(node, lock, outcome="failed", **query), 400, "invalid_field")["field"], field, "the place")
        equal(problem(release(node, lock, outcome="succeeded", reason="interrupted"), 400, "invalid_field")["field"], "reason", "place")
        with Reader(other, f"schedule={schedule}&types=released,failed") as reader:
            run = release(node, lock, outcome="failed", exit_code=3, message=message).json
            events = [event.data for event in reader.wait_kind("released", "failed")]
        for found in (run, runs(other, schedule)[0], firing(other, schedule, current), *events):
            equal((found["exit_code"], found["message"]), (3, message), "the result")
        equal(release(node, granted(node.acquire(schedule)), exit_code=0).json["exit_code"], 0, "of a plain lock")


def test_ended_closes_a_firing_but_is_no_success():
    for node, other in ways():
        schedule = unique("ended")
        put(node, schedule)
        current = declare_daily(node, schedule, max_attempts=3)
        equal(release(node, granted(node.acquire(schedule, occurrence=current)), outcome="ended").json["outcome"], "ended", "run")
        problem(other.acquire(schedule, occurrence=current), 409, "occurrence_done")
        equal(verdict(other, schedule, current), ("succeeded", None), "the ledger")
        equal(get(other, f"/schedules/{schedule}")["last_success_at"], None, "last_success_at")


def test_a_late_report_corrects_the_record():
    node, other = ways()[1]
    for query, wanted in (({"outcome": "succeeded"}, ("succeeded", None)),
                          ({"outcome": "failed", "reason": "max_runtime"}, ("failed", "max_runtime")),
                          ({"outcome": "abandoned"}, ("open", None))):  # fmt: skip
        schedule = unique("late")
        put(node, schedule, safety_margin_ms=0)
        current = declare_daily(node, schedule)
        lock = granted(node.acquire(schedule, occurrence=current, ttl_ms=50))
        equal(wait_closed(other, schedule, current)["reason"], "holder_lost", "at first")
        problem(release(node, lock, **query), 409, "lock_lost")
        equal(verdict(other, schedule, current), wanted, str(query))
    equal(granted(other.acquire(schedule, occurrence=current))["attempt"], 1, "an abandoned attempt is given back")


def test_a_trigger_opens_an_extra_firing():
    for node, other in ways():
        schedule = unique("trigger")
        path = f"/schedules/{schedule}/trigger"
        problem(node.request("POST", path), 422, "no_timetable")
        current = declare_daily(node, schedule)
        with Reader(other, f"schedule={schedule}&types=triggered") as reader:
            first = granted(node.request("POST", path, {"actor": "alice", "reason": "a test"}, {"Idempotency-Key": "k"}))
            equal(granted(other.request("POST", path, None, {"Idempotency-Key": "k"})), first, "a retry")
            second = granted(node.request("POST", path))
            events = reader.wait_kind("triggered", "triggered")
        equal([event.data["occurrence"] for event in events], [first["occurrence"], second["occurrence"]], "events")
        equal((first["state"], first["trigger"], first["occurrence"][:8]), ("open", True, "trigger-"), "the firing")
        listed = get(other, f"/timetables?prefix={schedule}&triggered=true&limit=1")["timetables"]
        equal(sorted(each["occurrence"] for each in listed[0]["triggers"]), sorted([first["occurrence"], second["occurrence"]]), "listed")

        release(node, granted(node.acquire(schedule, occurrence=second["occurrence"])), outcome="succeeded")
        problem(other.acquire(schedule, occurrence=second["occurrence"]), 409, "occurrence_done")
        for wanted in (current, first["occurrence"]):
            lock = granted(node.acquire(schedule, occurrence="@firing"))
            equal(lock["occurrence"], wanted, "the planned firing, and then the open trigger")
            release(node, lock, outcome="succeeded")
        equal([each["state"] for each in firings(other, schedule)], ["succeeded"] * 3, "the ledger")
        equal(get(other, f"/timetables?prefix={schedule}&triggered=true")["timetables"], [], "none is open")


def test_triggers_are_limited_and_can_be_missed():
    node = ways()[1][0]
    schedule = unique("triggers")
    declare_daily(node, schedule)
    for _ in range(8):
        granted(node.request("POST", f"/schedules/{schedule}/trigger"))
    check("8" in problem(node.request("POST", f"/schedules/{schedule}/trigger"), 507, "capacity")["detail"], "it names the limit")
    schedule = unique("triggers")
    declare_daily(node, schedule, window_ms=1000)
    with Reader(node, f"schedule={schedule}&types=missed") as reader:
        opened = granted(node.request("POST", f"/schedules/{schedule}/trigger"))
        event = reader.wait_kind("missed")[0].data
    equal((event["occurrence"], event["reason"], event["trigger"]), (opened["occurrence"], "nobody_asked", True), "nobody ran it")


def test_an_enforced_timetable_refuses_an_instant_far_ahead():
    node, other = ways()[1]
    schedule = unique("enforced")
    current = declare_daily(node, schedule, enforced=True)
    tomorrow = name(seconds(current) + DAY_S)
    batch = {"locks": [{"schedule_id": schedule, "idempotency_key": "k", "holder": "h", "ttl_ms": 60000, "occurrence": tomorrow}]}
    for refusal in (
        node.acquire(schedule, occurrence=tomorrow).json,
        other.acquire(schedule, occurrence=tomorrow, wait_ms=60000, standby=True).json,
        other.request("POST", "/acquisitions", batch).json["results"][0],
    ):
        check("outside_window" in str(refusal) and "more than an hour ahead" in str(refusal), f"the refusal: {refusal}")
    equal(firing(node, schedule, tomorrow), None, "no record")
    granted(other.acquire(schedule, occurrence=current))


def test_an_instant_far_ahead_is_granted_marked_and_blocks_nothing():
    node, other = ways()[1]
    schedule = unique("ahead")
    current = declare_daily(node, schedule)
    for day in range(365, 435):
        lock = granted(node.acquire(schedule, occurrence=name(seconds(current) + day * DAY_S), standby=True))
        release(node, lock, outcome="succeeded")
    equal((lock["ahead"], firing(other, schedule, lock["occurrence"])["ahead"]), (True, True), "the marks")
    with Reader(other, f"schedule={schedule}&types=failed") as reader:
        release(node, granted(node.acquire(schedule, occurrence=name(seconds(current) + 500 * DAY_S))), outcome="failed")
        equal(reader.wait_kind("failed")[0].data["ahead"], True, "the event")
    equal(granted(other.acquire(schedule, occurrence="@firing"))["occurrence"], current, "today's firing")
    equal(timetable(other, schedule).json["last_firing"]["occurrence"], current, "last_firing")


def test_the_floor_says_so_and_an_admin_clears_it():
    node, other = ways()[1]
    schedule, base_s = unique("floor"), daily()[1] - DAY_S
    for minute in range(1, 66):
        release(node, granted(node.acquire(schedule, occurrence=name(base_s + 60 * minute))), outcome="succeeded")
    for reached in (node, other):
        found = problem(reached.acquire(schedule, occurrence=name(base_s)), 409, "occurrence_done")
        check(found["below_floor"] is True and "/occurrences" in found["detail"], f"it never ran: {found}")
    newest = name(base_s + 60 * 65)
    check("below_floor" not in problem(node.acquire(schedule, occurrence=newest), 409, "occurrence_done"), "this one ran")
    equal(node.request("DELETE", f"/schedules/{schedule}/occurrences").status, 200, "cleared")
    for occurrence in (name(base_s), newest):
        release(other, granted(other.acquire(schedule, occurrence=occurrence)), outcome="succeeded")


def test_a_purge_deletes_all_of_a_schedule():
    for node, other in ways():
        schedule = unique("purge")
        path = f"/schedules/{schedule}?purge=true"
        problem(node.request("DELETE", path), 404, "not_found")
        put(node, schedule)
        current = declare_daily(node, schedule, enforced=True)
        lock = granted(node.acquire(schedule))
        equal(problem(node.request("DELETE", path), 409, "lock_held")["holder"], "h", "not while it is held")
        release(node, lock)
        equal(node.request("DELETE", path).status, 200, "purged")
        equal((firings(other, schedule), runs(other, schedule)), ([], []), "ledger and runs")
        equal((timetable(other, schedule).status, other.request("GET", f"/schedules/{schedule}").status), (404, 404), "the rest")
        check(granted(other.acquire(schedule, occurrence=current))["token"] > lock["token"], "it can run again")


@marks.unsanitized
def test_an_outage_is_recorded_and_a_long_gap_is_one_record():
    node = new_node("n1")
    try:
        node.start(env=wall_clock_at("2027-03-01 10:10:00")).wait_ready()
        declare(node, "hourly", cron="0 * * * *", window_ms=600000)
        declare(node, "often", cron="30-59 10-23 * * *", window_ms=1000)
        put(node, "hourly", min_hold_ms=HOUR_MS, expected_every_ms=HOUR_MS)
        release(node, granted(node.acquire("hourly")))
        equal(node.stop(), 0, "exit")
        node.start(env=wall_clock_at("2027-03-01 13:20:00")).wait_ready()
        wait_closed(node, "hourly", "2027-03-01T13:00:00Z")
        equal([(each["occurrence"][11:16], each["state"], each["reason"], each["count"]) for each in firings(node, "hourly")],
              [(at, "missed", "service_down", 1) for at in ("13:00", "12:00", "11:00")], "a short gap")  # fmt: skip
        wait_closed(node, "often", "2027-03-01T12:59:00Z")
        gap = firings(node, "often")
        with Reader(node, "schedule=often&types=missed&recent=1000") as reader:
            equal(reader.wait_kind("missed")[0].data["first_planned_at"], gap[0]["first_planned_at"], "one event for the gap")
        equal([(each["first_planned_at"], each["reason"], each["count"]) for each in gap],
              [("2027-03-01T10:30:00.000Z", "service_down", 90)], "a long gap")  # fmt: skip
        equal(get(node, "/status/often")["recent"], gap, "the gap in the job's status")
        equal(total([node], "baton_firings_missed_total", reason="service_down"), 93, "the counter")
        wait_for(lambda: "firing missed" in node.log and "reason=service_down" in node.log, "the log warns")
        equal(get(node, "/schedules/hourly")["overdue"], True, "overdue counts the outage")
        granted(node.acquire("hourly"))

        granted(node.acquire("often", occurrence="2027-03-01T11:45:00Z"))
        equal(sorted((each["state"], each["count"]) for each in firings(node, "often")), [("missed", 89), ("running", 1)], "late")
        warnings = node.log.count("firing missed")
        node.kill()
        node.start(env=wall_clock_at("2027-03-01 13:21:00")).wait_ready()
        equal(total([node], "baton_firings_missed_total", reason="service_down"), 0, "a replay counts nothing")
        equal(node.log.count("firing missed"), warnings, "and logs nothing")
    finally:
        node.kill()


def test_failures_and_mismatches_are_counted_once_in_a_cluster():
    """Not in the shared cluster, where other tests' timetables change the counters and use up the log's rate limit."""
    with Cluster() as cluster:
        cluster.start()
        check_counted_once(cluster.nodes, cluster.followers()[0], cluster.leader())


def check_counted_once(nodes, node, leader):
    schedule = unique("a-counted")
    before = total(nodes, "baton_firings_failed_total", reason="interrupted")
    conflicts = total(nodes, "baton_timetable_mismatches_total", kind="conflict")
    current = declare_daily(node, schedule, holder="b")
    declare(node, schedule, every_ms=24 * HOUR_MS, holder="a", replace=False)
    release(node, granted(node.acquire(schedule, occurrence=current)), outcome="failed", reason="interrupted")
    for each in nodes:
        firings(each, schedule)  # it has applied the release
    equal(total(nodes, "baton_firings_failed_total", reason="interrupted"), before + 1, "failed")
    equal(total(nodes, "baton_timetable_mismatches_total", kind="conflict"), conflicts + 1, "mismatches")
    scrape = Scrape(leader)
    check(scrape.get("baton_timetables") >= 1, "timetables")
    equal(scrape.get("baton_schedule_timetable_conflicts", schedule=schedule), 1, "without a policy")
    equal(scrape.get("baton_schedule_next_firing_timestamp_seconds", schedule=schedule), seconds(current) + DAY_S, "the next firing")
    equal(scrape.get("baton_schedule_last_failed_timestamp_seconds", schedule=schedule, reason="interrupted"),
          seconds(firing(node, schedule, current)["ended_at"]), "when it failed")  # fmt: skip
    wait_for(lambda: any("firing failed" in line and f"schedule={schedule}" in line for line in leader.log.splitlines()), "the log warns")


def fill(node):
    """A schedule with one of everything."""
    current = declare_daily(node, "kept", holder="a", max_attempts=2, retry_delay_ms=1, window_ms=5 * HOUR_MS)
    for _ in range(2):
        lock = granted(node.acquire("kept", occurrence=current, wait_ms=60000))
        release(node, lock, outcome="failed", exit_code=7, message="no space left")
    release(node, granted(node.acquire("kept", holder="odd", occurrence=name(seconds(current) + 1))), outcome="ended")
    granted(node.request("POST", "/schedules/kept/trigger"))
    return stored(node)


def stored(node, query=""):
    return [get(node, f"/schedules/kept/{part}{query}") for part in ("timetable", "firings", "runs")]


@marks.takes(10)
def test_the_ledger_survives_a_snapshot_a_failover_and_a_restore():
    with Cluster() as cluster:
        leader = cluster.start_stable().leader()
        behind = cluster.followers()[0]
        behind.kill()
        wanted = fill(leader)
        push_out_of_the_log(leader)
        behind.start().wait_ready()
        equal(stored(behind), wanted, "from an installed snapshot")
        check("snapshot installed" in behind.log, "it needed one")
        equal(leader.request("POST", "/cluster/transfer", {"to": behind.name}).status, 202, "transfer")
        wait_for(lambda: cluster.leader() is behind, "it leads")
        equal(stored(behind), wanted, "under another leader")
        path = save(behind, os.path.join(ROOT, unique("backup")))
    restored = new_node("r1")
    try:
        restore(path, restored)
        restored.start().wait_ready()
        wait_for(lambda: stored(restored)[0]["triggers"] == [], "the trigger is closed, because the old cluster may have run it")
        timetable, ledger, runs = stored(restored)
        changed = dict.fromkeys(("triggers", "last_firing", "last_problem"))
        equal(timetable | changed, wanted[0] | changed, "the timetable from a backup")
        equal([ledger["firings"][1:], runs], [wanted[1]["firings"][1:], wanted[2]], "the history from a backup")
        check("result unknown" in ledger["firings"][0]["message"], repr(ledger))
        first = name(seconds(declare(restored, "new", every_ms=1000)["next_at"]))
        wait_for(lambda: firing(restored, "new", first), "the restored cluster opens firings")
    finally:
        restored.kill()
