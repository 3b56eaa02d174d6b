"""POST /acquisitions: many acquires in one request, each with the result of the single route."""

import concurrent.futures
import contextlib
import http.client
import json
import signal

import marks
from clients import Reader
from harness import Cluster, check, equal, leader_and_follower, unique, wait_for, wait_proposed
from ledger import daily, name, release
from test_bounds import LIMIT
from test_contract import problem
from test_metrics import Scrape
from test_quotas import set_quota
from test_tokens import Guarded, TokenFile, bearer


def item(schedule, holder="h", **fields):
    return {"schedule_id": schedule, "idempotency_key": unique("key"), "holder": holder, "ttl_ms": 600000, **fields}


def acquire_all(node, items, headers=None):
    answer = node.request("POST", "/acquisitions", {"locks": items}, headers)
    equal(answer.status, 200, repr(answer))
    equal(len(answer.json["results"]), len(items), "one result per item")
    return answer.json["results"]


def unchecked(node, path, items):
    """The results of a batch, without the harness's schema check, which takes seconds for a thousand."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=60)) as connection:
        connection.request("POST", path, json.dumps({"locks": items}), bearer(node.secret) if node.secret else {})
        response = connection.getresponse()
        equal(response.status, 200, f"POST {path}")
        return json.load(response)["results"]


def acquire_one(node, sent):
    body = {field: value for field, value in sent.items() if field not in ("schedule_id", "idempotency_key")}
    return node.request("POST", f"/locks/{sent['schedule_id']}", body, {"Idempotency-Key": sent["idempotency_key"]})


def codes(results):
    return [result.get("code", "granted") for result in results]


def timeless(value):
    """Without the members that depend on when the request was decided."""
    if isinstance(value, dict):
        return {key: timeless(member) for key, member in value.items() if key not in ("remaining_ms", "expires_at")}
    return [timeless(member) for member in value] if isinstance(value, list) else value


@marks.quick
def test_each_result_is_that_of_the_single_route():
    for node in leader_and_follower():
        held, done, free = unique("held"), unique("done"), unique("free")
        node.acquire(held, holder="other")
        release(node, node.acquire(done, occurrence="one").json, outcome="succeeded")
        items = [
            item(held),
            item(done, occurrence="one"),
            item(free, holder="a b"),
            item(free, ttl_ms=1),
            item(free, occurrence="@firing"),
            item(free, timetable={"every_ms": "soon"}),
            item(free, metadata={"pid": 1}, ttl_ms=6e5),
        ]
        results = acquire_all(node, items)
        expected = ["lock_held", "occurrence_done", "invalid_field", "ttl_too_short", "no_timetable", "invalid_field", "granted"]
        equal(codes(results), expected, "the results")
        for sent, result in zip(items, results, strict=True):
            answer = acquire_one(node, sent)
            equal((result.get("status", 201), timeless(result)), (answer.status, timeless(answer.json)), f"alone: {sent}")


def test_a_bad_item_does_not_fail_the_others():
    node, schedule = leader_and_follower()[1], unique("good")
    keyless = {"schedule_id": schedule, "holder": "h", "ttl_ms": 600000}
    bad = [7, keyless, item("-a"), item(schedule, wait_ms=1), item(schedule, standby=True)]
    results = acquire_all(node, [*bad, item(schedule)])
    equal([result.get("field") for result in results], ["locks", "idempotency_key", "schedule_id", "wait_ms", "standby", None], "fields")
    equal(codes(results), ["invalid_field"] * 3 + ["unknown_field"] * 2 + ["granted"], "codes")
    equal(codes(acquire_all(node, bad[:1])), ["invalid_field"], "a batch without a valid item")
    equal(sorted(codes(acquire_all(node, [item(f"{schedule}.2", holder) for holder in "ab"]))), ["granted", "lock_held"], "rivals")


def test_a_thousand_provisional_grants_are_confirmed_by_one_batch_renewal():
    with Cluster() as cluster:
        cluster.start().wait_rules()
        check_a_thousand(cluster.leader(), cluster.followers()[0])


def check_a_thousand(leader, follower):
    prefix, (cron, at_s) = unique("due"), daily()
    timetable = {"cron": cron, "timezone": "UTC", "max_attempts": 2.0}
    items = [item(f"{prefix}.{i}", occurrence="@firing", provisional=True, timetable=timetable) for i in range(LIMIT["ACQUISITIONS"])]

    def confirmed():  # a grant lapses if this machine stalls for 5 s, and the same key then gets a new one
        grants = unchecked(follower, "/acquisitions", items)
        equal([grant.get("schedule_id") for grant in grants], [sent["schedule_id"] for sent in items], "granted, in order")
        equal({grant["occurrence"] for grant in grants}, {name(at_s)}, "the firing")
        renewed = unchecked(follower, "/renew", [{"schedule_id": grant["schedule_id"], "token": grant["token"]} for grant in grants])
        return set(codes(renewed)) == {"granted"} and grants

    grants = wait_for(confirmed, "all are renewed")
    check(any(grant.get("provisional") for grant in grants), "they were provisional")
    again = unchecked(leader, "/acquisitions", items)
    equal([grant["token"] for grant in again], [grant["token"] for grant in grants], "a retry gets the same grants")
    check(all("provisional" not in grant and grant["remaining_ms"] > 5000 for grant in again), "which are confirmed")


def test_tokens_quotas_metrics_and_events_apply_per_item():
    tokens = TokenFile()
    app, reader = tokens.add("app", "lock", "app.*"), tokens.add("reader", "read")
    set_quota(tokens, "app", "max_schedules=2")
    with Guarded(tokens) as cluster:
        node = cluster.start().followers()[0]
        cluster.wait_rules()
        problem(node.request("POST", "/acquisitions", {"locks": [item("app.a")]}, bearer(reader)), 403, "forbidden")
        with Reader(node, secret=app) as events:
            items = [item("db.a"), item("app.a"), item("app.a", "late"), item("app.b"), item("app.c")]
            equal(codes(acquire_all(node, items, bearer(app))), ["forbidden", "granted", "lock_held", "granted", "capacity"], "codes")
            events.wait(lambda _: [events.kinds().count(kind) for kind in ("granted", "refused")] == [2, 2], "an event per decided item")
        scrape = Scrape(node)
        counted = [scrape.get("baton_lock_acquire_total", result=result) for result in ("granted", "lock_held", "capacity")]
        equal(counted, [2, 1, 1], "acquires by result")


def test_the_size_of_a_batch_is_limited():
    node, schedule = leader_and_follower()[0], unique("wide")
    many = [item(schedule)] * (LIMIT["ACQUISITIONS"] + 1)
    equal(problem(node.request("POST", "/acquisitions", {"locks": many}), 400, "invalid_field")["field"], "locks", "too many items")
    values = [item(schedule, metadata={"m": [0] * 400})] * (LIMIT["BATCH_JSON_VALUES"] // 400 + 1)
    refusal = problem(node.request("POST", "/acquisitions", {"locks": values}), 400, "invalid_field")
    check(str(LIMIT["BATCH_JSON_VALUES"]) in refusal["detail"], f"too many values: {refusal}")


def test_a_large_response_lists_fewer_holders():
    node, schedule, slots = leader_and_follower()[0], unique("slots"), 64
    equal(node.request("PUT", f"/schedules/{schedule}", {"slots": slots}).status, 200, "policy")
    acquire_all(node, [item(schedule, str(i).ljust(256, "h")) for i in range(slots)])
    results = acquire_all(node, [item(schedule)] * 200)
    equal((len(results[0]["holders"]), len(results[-1]["holders"])), (slots, 1), "holders of the first and the last refusal")
    check(len(json.dumps(results, separators=(",", ":"))) < 1.1 * LIMIT["BATCH_RESPONSE_BYTES"], "the response ends near its limit")


def test_items_that_cannot_be_decided_say_so():
    with Cluster(flags=["--commit-timeout", "300"]) as cluster:
        leader, followers = cluster.start_stable().leader(), cluster.followers()
        items = [item("a"), item("b", ttl_ms="long")]
        for node in followers:
            node.signal(signal.SIGSTOP)
        results = acquire_all(leader, items)
        for node in followers:
            node.signal(signal.SIGCONT)
        equal(codes(results), ["outcome_unknown", "invalid_field"], "without a quorum")
        equal(results[0]["idempotency_key"], items[0]["idempotency_key"], "the key to retry with")
        wait_for(lambda: codes(acquire_all(leader, items))[0] == "granted", "the retry gets the grant")


def test_unanswered_items_are_limited():
    n = LIMIT["OPERATIONS_QUEUED"] // LIMIT["ACQUISITIONS"]
    items = [item("a"), *[7] * (LIMIT["ACQUISITIONS"] - 1)]
    with Cluster(flags=["--commit-timeout", "60000", "--request-timeout", "60000"]) as cluster:
        leader, followers = cluster.start_stable(60000).leader(), cluster.followers()
        for node in followers:
            node.signal(signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor(n) as pool:
            pending = [pool.submit(unchecked, leader, "/acquisitions", items) for _ in range(n)]
            wait_proposed(leader, n)
            refused = leader.request("POST", "/acquisitions", {"locks": items})
            for node in followers:
                node.signal(signal.SIGCONT)
            equal([len(future.result()) for future in pending], [len(items)] * n, "the batches within the limit")
        problem(refused, 503, "overloaded")
        equal(len(unchecked(leader, "/acquisitions", items)), len(items), "the next batch")
