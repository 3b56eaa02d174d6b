"""Timetables: declared and enforced, naming by the service, declarers, and who may change them."""

import time

import marks
from clients import Reader, Waiter, wait_waiting
from harness import check, equal, unique, wait_for
from ledger import (
    DAY_S, HOUR_MS, daily, declare, declare_daily, firing, firings, granted, name, put_timetable, release, seconds, timetable,
    verdict, withdraw,
)  # fmt: skip
from test_contract import problem
from test_quotas import set_quota
from test_schedules import get, put, ways
from test_tokens import Guarded, TokenFile, bearer


@marks.quick
def test_a_timetable_is_set_read_listed_and_deleted():
    for node, other in ways():
        schedule = unique("timetable")
        problem(timetable(node, schedule), 404, "not_found")
        cron, at_s = daily()
        declared = declare(node, schedule, cron=cron)
        equal(declared, {
            "schedule_id": schedule, "cron": cron, "every_ms": None, "timezone": "UTC", "window_ms": None, "max_attempts": 1,
            "retry_delay_ms": 0, "enforced": False, "next_at": name(at_s + DAY_S).replace("Z", ".000Z"), "changed_age_ms": None,
            "declarers": [""], "conflicts": [], "last_unplanned": None, "last_firing": None, "last_problem": None, "triggers": [],
        }, "the defaults")  # fmt: skip
        equal(timetable(other, schedule).json, declared, "through another node")
        equal(firings(other, schedule), [], "a first declaration records no earlier miss")
        problem(other.request("GET", f"/schedules/{schedule}"), 404, "not_found")
        put(node, schedule)
        equal(get(other, f"/schedules/{schedule}")["timetable"], declared, "with the policy")
        equal(get(other, f"/schedules?prefix={schedule}&limit=1")["schedules"][0]["timetable"], declared, "in the list of policies")
        equal(withdraw(other, schedule).json["cron"], cron, "the deleted timetable")
        problem(withdraw(node, schedule), 404, "not_found")
        check("timetable" not in get(node, f"/schedules/{schedule}"), "the policy stays")


def test_a_deleted_timetable_is_returned_as_it_was():
    node, other = ways()[1]
    schedule = unique("deleted")
    declare(node, schedule, cron="@yearly")
    with Reader(other, f"schedule={schedule}&types=timetable,failed") as reader:
        declare(node, schedule, every_ms=24 * HOUR_MS, window_ms=HOUR_MS)
        odd = granted(node.acquire(schedule, occurrence=name(time.time() // 60 * 60 - 1)))
        release(node, odd, outcome="failed")
        before, deleted = timetable(node, schedule).json, withdraw(node, schedule).json
        changed, failed, gone = (event.data for event in reader.wait_kind("timetable", "failed", "timetable"))
    for key in ("every_ms", "window_ms", "last_unplanned", "last_firing", "last_problem"):
        check(deleted[key] == before[key] is not None, f"{key} of {deleted}")
    equal((deleted["deleted"], gone["deleted"], changed["window_ms"], failed["unplanned"]), (True, True, HOUR_MS, True), "events")


def test_timetables_are_listed_in_pages():
    node, other = ways()[0]
    prefix = unique("listed") + "."
    for each in "abc":
        declare(node, prefix + each, every_ms=24 * HOUR_MS)
    first = get(other, f"/timetables?prefix={prefix}&limit=2")
    rest = get(other, f"/timetables?prefix={prefix}&after={first['next']}")
    equal([each["schedule_id"] for each in first["timetables"] + rest["timetables"]], [prefix + each for each in "abc"], "ids")
    equal(rest["next"], None, "the last page")


def test_expressions_are_normalized():
    node = ways()[1][0]
    for sent, wanted in (
        ({"cron": "CRON_TZ=Asia/Tokyo  0   9 * * *"}, ("0 9 * * *", None, "Asia/Tokyo")),
        ({"cron": "@every 90m"}, (None, 5400000, "UTC")),
        ({"every_ms": HOUR_MS, "timezone": "Asia/Kolkata"}, (None, HOUR_MS, "UTC")),
    ):
        found = declare(node, unique("normal"), **sent)
        equal((found["cron"], found["every_ms"], found["timezone"]), wanted, str(sent))
        equal(seconds(found["next_at"]) % (DAY_S if found["cron"] else found["every_ms"] // 1000), 0, f"next_at of {sent}")


@marks.quick
def test_a_bad_timetable_is_rejected_with_place_and_cause():
    node = ways()[1][0]
    schedule = unique("bad")
    before = declare(node, schedule, cron="0 3 1 1 *")
    for sent, field, cause in (
        ({}, "cron", "every_ms"),
        ({"cron": "* * * * *", "every_ms": 1000}, "cron", "every_ms"),
        ({"cron": "61 * * * *"}, "cron", "minute"),
        ({"cron": "0 0 30 2 *"}, "cron", "never"),
        ({"cron": "* * * * *", "timezone": "Mars/Olympus"}, "timezone", "Mars/Olympus"),
        ({"cron": "* * * * *", "timezone": "../../etc/passwd"}, "timezone", ""),
        ({"every_ms": 1500}, "every_ms", "seconds"),
        ({"every_ms": 1000, "max_attempts": 0}, "max_attempts", "from 1"),
    ):
        found = problem(put_timetable(node, schedule, **sent), 400, "invalid_field")
        check(found["field"] == field and cause in found["detail"], f"{sent}: {found}")
    equal(timetable(node, schedule).json, before, "nothing was changed")


def test_an_unchanged_declaration_writes_nothing():
    for node, other in ways():
        schedule = unique("same")
        with Reader(other, f"schedule={schedule}&types=timetable,mismatch") as reader:
            for _ in range(3):
                declare(node, schedule, cron="0 3 1 1 *", holder="a")
            lock = granted(node.acquire(schedule, holder="a", timetable={"cron": "0  3 1 1 *"}))
            equal(lock["timetable"], {"status": "unchanged", "conflicts": []}, "inline")
            withdraw(node, schedule)
            equal([event.data["deleted"] for event in reader.wait_kind("timetable", "timetable")], [False, True], "events")


def test_a_declared_timetable_leaves_a_plain_lock_plain():
    node, other = ways()[0]
    schedule = unique("plain")
    current = declare_daily(node, schedule)
    for _ in range(2):
        lock = granted(other.acquire(schedule))
        equal(sorted(lock), sorted(granted(other.acquire(unique("none")))), "the members of the response")
        equal((lock["occurrence"], release(other, lock).status), (None, 200), "a manual run")
    equal(firings(node, schedule), [], "the ledger")
    equal(granted(node.acquire(schedule, occurrence="@firing"))["occurrence"], current, "the current firing is still runnable")


@marks.quick
def test_an_enforced_timetable_makes_a_bare_acquire_run_once():
    for node, other in ways():
        schedule = unique("enforced")
        current = declare_daily(node, schedule, enforced=True)
        lock = granted(other.request("POST", f"/locks/{schedule}", '{"holder":"a","ttl_ms":60000}'))
        equal((lock["occurrence"], lock["attempt"], verdict(node, schedule, current)), (current, 1, ("running", None)), "named")
        problem(node.acquire(schedule, holder="b"), 409, "lock_held")
        equal(release(other, lock).json["outcome"], "ended", "a release without an outcome")
        problem(node.acquire(schedule, holder="b"), 409, "occurrence_done")
        equal(verdict(other, schedule, current), ("succeeded", None), "the ledger")


def test_the_service_names_the_firing():
    for node, other in ways():
        schedule = unique("named")
        check("timetable" in problem(node.acquire(schedule, occurrence="@firing"), 422, "no_timetable")["detail"], "what to do")
        current = declare_daily(node, schedule)
        lock = granted(node.acquire(schedule, occurrence="@firing", key="k"))
        equal(lock["occurrence"], current, "the newest planned instant")
        equal(granted(other.acquire(schedule, occurrence="@firing", key="k"))["token"], lock["token"], "a retry")
        release(node, lock, outcome="succeeded")
        problem(other.acquire(schedule, occurrence=current), 409, "occurrence_done")


def test_a_firing_is_named_up_to_a_minute_early():
    node = ways()[1][0]
    for ahead_s, named_s in ((55, 0), (600, -DAY_S)):
        schedule, at_s = unique("early"), int(time.time()) + ahead_s
        declare(node, schedule, cron=time.strftime("%S %M %H * * *", time.gmtime(at_s)))
        equal(granted(node.acquire(schedule, occurrence="@firing"))["occurrence"], name(at_s + named_s), f"{ahead_s} s before")


def test_a_retry_in_a_later_firing_finds_its_grant():
    node, other = ways()[1]
    schedule = unique("retry")
    declare(node, schedule, every_ms=1000, window_ms=HOUR_MS)
    lock = granted(node.acquire(schedule, occurrence="@firing", key="k"))
    wait_for(lambda: firings(node, schedule)[0]["occurrence"] > lock["occurrence"], "the next firing is open")
    again = granted(other.acquire(schedule, occurrence="@firing", key="k"))
    equal((again["token"], again["occurrence"]), (lock["token"], lock["occurrence"]), "the same grant")
    withdraw(node, schedule)


def test_past_the_window_only_the_service_refuses():
    for node, other in ways():
        schedule = unique("window")
        current = declare_daily(node, schedule, window_ms=HOUR_MS, enforced=True)
        for fields in ({}, {"occurrence": "@firing"}, {"wait_ms": 600000}):
            found = problem(other.acquire(schedule, **fields), 409, "outside_window")
            equal(seconds(found["next_at"]), seconds(current) + DAY_S, "next_at")
        granted(other.acquire(schedule, occurrence=current))


def test_after_a_change_no_earlier_instant_is_due():
    node, other = ways()[1]
    schedule = unique("changed")
    declare_daily(node, schedule)
    equal(declare(node, schedule, cron=daily()[0], max_attempts=2)["max_attempts"], 2, "other fields")
    changed = declare(node, schedule, cron=daily(ago_s=3600)[0])
    check(changed["changed_age_ms"] is not None, f"the age of the change: {changed}")
    problem(other.acquire(schedule, occurrence="@firing"), 409, "outside_window")
    wait_for(lambda: timetable(other, schedule).json["changed_age_ms"] > changed["changed_age_ms"], "the age grows")
    equal(firings(node, schedule), [], "nothing was missed")


def test_the_larger_number_of_attempts_counts_unless_enforced():
    node = ways()[0][0]
    for policy, fields, wanted in ((3, {"max_attempts": 2}, 3), (1, {"max_attempts": 2}, 2), (3, {"enforced": True}, 1)):
        schedule = unique("attempts")
        put(node, schedule, max_attempts=policy)
        current = declare_daily(node, schedule, **fields)
        for _ in range(wanted):
            release(node, granted(node.acquire(schedule, occurrence="@firing")), outcome="failed")
        problem(node.acquire(schedule, occurrence="@firing"), 409, "attempts_exhausted")
        found = firing(node, schedule, current)
        equal((found["state"], found["attempts"]), ("failed", wanted), f"policy {policy} and {fields}")


def test_attempts_keep_their_retry_delay():
    node, other = ways()[1]
    schedule = unique("delay")
    current = declare_daily(node, schedule, max_attempts=3, retry_delay_ms=HOUR_MS)
    release(node, granted(node.acquire(schedule, occurrence=current)), outcome="failed")
    equal(verdict(node, schedule, current), ("open", None), "attempts are left")
    check("retry_delay" not in problem(other.acquire(schedule, occurrence=current), 409, "cooling_down"), "for an older client")
    found = problem(node.acquire(schedule, occurrence=current, provisional=True), 409, "cooling_down")
    equal((found["retry_delay"], found["attempts_left"]), (True, 2), "for a client that stands by")
    declare_daily(node, schedule, max_attempts=3, retry_delay_ms=50)
    equal(granted(node.acquire(schedule, occurrence=current, wait_ms=60000))["attempt"], 2, "a waiter gets the next attempt")


def test_the_latest_declaration_wins_and_conflicts_are_reported():
    for node, other in ways():
        schedule = unique("conflict")
        with Reader(other, f"schedule={schedule}&types=mismatch") as reader:
            declare(node, schedule, cron="0 3 1 1 *", holder="a")
            found = declare(node, schedule, cron="0 4 1 1 *", holder="b")
            equal((found["cron"], sorted(found["declarers"]), found["conflicts"]), ("0 4 1 1 *", ["a", "b"], []), "a change")
            equal(declare(node, schedule, cron="0 3 1 1 *", holder="a")["conflicts"], ["b"], "a host that has not changed")
            equal(reader.wait_kind("mismatch")[0].data["kind"], "conflict", "the event")
        equal(declare(node, schedule, cron="0 4 1 1 *", holder="a")["conflicts"], [], "they agree again")
        equal(withdraw(node, schedule, "a").status, 200, "one withdraws")
        equal(timetable(other, schedule).json["declarers"], ["b"], "one is left")
        equal(withdraw(node, schedule, "b").status, 200, "the last one withdraws")
        problem(timetable(other, schedule), 404, "not_found")


def test_an_instant_that_is_not_planned_is_granted_and_reported():
    node, other = ways()[1]
    schedule = unique("unplanned")
    odd = name(seconds(declare_daily(node, schedule)) + 7)
    with Reader(other, f"schedule={schedule}&types=mismatch") as reader:
        lock = granted(node.acquire(schedule, holder="odd", occurrence=odd, standby=True))
        event = reader.wait_kind("mismatch")[0].data
    equal((lock["unplanned"], event["kind"], event["holder"]), (True, "unplanned", "odd"), "response and event")
    equal(timetable(other, schedule).json["last_unplanned"], {"occurrence": odd, "holder": "odd"}, "the timetable")
    equal(firing(other, schedule, odd)["unplanned"], True, "the ledger")


def test_an_acquire_declares_a_timetable_and_is_never_stopped_by_it():
    for node, other in ways():
        schedule = unique("inline")
        cron, at_s = daily()
        lock = granted(node.acquire(schedule, holder="a", occurrence="@firing", timetable={"cron": cron, "max_attempts": 3}))
        equal((lock["occurrence"], lock["timetable"]["status"], lock["attempts_left"]), (name(at_s), "declared", 2), "the first")

        def status(node=node, schedule=schedule, **fields):
            found = problem(node.acquire(schedule, holder="b", occurrence="other", timetable=fields), 409, "lock_held")["timetable"]
            return found["status"], "detail" in found, found["conflicts"]

        equal(status(cron=cron, replace=False), ("differs", True, ["b"]), "an agent keeps the settings that are there")
        equal(status(cron=cron, timezone="Mars/Olympus")[:2], ("invalid", True), "a zone that the server lacks")
        equal(timetable(other, schedule).json["cron"], cron, "unchanged so far")
        equal(status(every_ms=HOUR_MS, replace=False), ("declared", False, []), "other times come into force all the same")
        declare(node, schedule, cron=cron, enforced=True)
        equal(status(every_ms=HOUR_MS)[:2], ("enforced", True), "an enforced one")
        equal(timetable(other, schedule).json["cron"], cron, "it stays")
        found = problem(node.acquire(schedule, timetable={"cron": cron, "enforced": True}), 400, "unknown_field")
        equal(found["field"], "timetable.enforced", "the place")


def test_a_waiter_keeps_the_name_that_it_got_on_arrival():
    node, other = ways()[1]
    schedule = unique("kept")
    declare(node, schedule, every_ms=1000, window_ms=HOUR_MS)
    plain = granted(node.acquire(schedule))
    with Waiter(node, schedule, occurrence="@firing") as waiter:
        wait_waiting(other, schedule, 1)
        latest = name(time.time() + 1)
        wait_for(lambda: (firings(node, schedule) or [{"occurrence": ""}])[0]["occurrence"] > latest, "later firings are open")
        release(other, plain)
        check(waiter.granted()["occurrence"] <= latest, "it runs the firing that it came for")
    withdraw(node, schedule)


def test_roles_prefixes_holders_and_quotas():
    tokens = TokenFile()
    reader, bound = tokens.add("reader", "read", "a.*"), tokens.add("bound", "lock", "a.*", "host-a")
    set_quota(tokens, "bound", "max_schedules=2")
    yearly, other_time = {"cron": "0 3 1 1 *"}, {"cron": "0 4 1 1 *"}
    with Guarded(tokens) as cluster:
        admin = cluster.start().leader()
        node = cluster.followers()[0]

        def ask(secret, method, path, body=None):
            return node.request(method, f"/schedules/{path}", body, bearer(secret))

        problem(ask(reader, "PUT", "a.1/timetable", yearly), 403, "forbidden")
        problem(ask(bound, "PUT", "b.1/timetable", yearly), 403, "forbidden")
        problem(ask(bound, "PUT", "a.1/timetable", {**yearly, "holder": "host-b"}), 403, "forbidden")
        problem(ask(bound, "PUT", "a.1/timetable", {**yearly, "enforced": True}), 403, "forbidden")
        equal(ask(bound, "PUT", "a.1/timetable", yearly).json["declarers"], ["host-a"], "the bound holder declares")
        declare(admin, "a.1", holder="host-b", **yearly)
        problem(ask(bound, "DELETE", "a.1/timetable?holder=host-b"), 403, "forbidden")
        equal(ask(bound, "DELETE", "a.1/timetable").status, 200, "a bound token withdraws only itself")
        equal(ask(reader, "GET", "a.1/timetable").json["declarers"], ["host-b"], "the other declarer stays")

        with Reader(node, "types=admin") as audit:
            declare(node, "a.2", enforced=True, **yearly)
            equal(audit.wait_kind("admin")[0].data["path"], "/schedules/a.2/timetable", "enforcing is audited")
        check("admin" in problem(ask(bound, "PUT", "a.2/timetable", other_time), 403, "forbidden")["detail"], "who may")
        equal(ask(bound, "PUT", "a.2/timetable", yearly).json["enforced"], True, "declaring what it says is no error")
        ask(bound, "DELETE", "a.2/timetable")
        equal(timetable(admin, "a.2").json["enforced"], True, "a lock token cannot delete it")
        check("max_schedules=2" in problem(ask(bound, "PUT", "a.3/timetable", yearly), 507, "capacity")["detail"], "the quota")

        declare(admin, "b.1", **yearly)
        page = node.request("GET", "/timetables", headers=bearer(reader)).json
        equal(([each["schedule_id"] for each in page["timetables"]], page["total"]), (["a.1", "a.2"], 3), "a scoped list")
        problem(ask(reader, "GET", "b.1/firings"), 403, "forbidden")

        with Reader(node, "types=admin") as audit:
            for method, path in (("POST", "a.2/trigger"), ("DELETE", "a.2/occurrences"), ("DELETE", "a.2?purge=true")):
                problem(ask(bound, method, path), 403, "forbidden")
                check(node.request(method, f"/schedules/{path}").status < 300, f"an admin's {path}")
            equal([event.data["status"] for event in audit.wait_kind("admin", "admin", "admin")], [201, 200, 200], "audited")
