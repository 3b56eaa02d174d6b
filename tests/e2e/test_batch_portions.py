"""A batch that would hold the event loop for long is decided in portions, with the results of an undivided one."""

import signal

import marks
from harness import Cluster, check, equal
from test_acquire_batch import codes, item, unchecked
from test_tokens import Guarded, TokenFile


@marks.quick
def test_a_costly_batch_is_decided_in_portions():
    tokens, slots = TokenFile(), 256
    app = tokens.add("app", "lock", "app.*")
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().leader()
        equal(node.request("PUT", "/schedules/app.wide", {"slots": slots}).status, 200, "policy")
        grants = unchecked(node, "/acquisitions", [item("app.wide", str(i), metadata={"m": "x" * 1000}) for i in range(slots)])
        node.secret = app

        before = node.health()["commit_index"]
        asked = [{"schedule_id": schedule, "token": grant["token"]} for grant in grants for schedule in ("db.other", "app.wide")]
        results = unchecked(node, "/renew", [*asked, {"schedule_id": "db.last", "token": 1}])
        equal(codes(results), ["forbidden", "granted"] * slots + ["forbidden"], "results, in order")
        equal([result["token"] for result in results[1::2]], [grant["token"] for grant in grants], "renewed tokens")
        check(node.health()["commit_index"] - before >= 4, "the renewals took several entries")

        before = node.health()["commit_index"]
        items = [item(f"app.{i // 2}", str(i), timetable={"every_ms": 3600000}) for i in range(400)]
        equal(codes(unchecked(node, "/acquisitions", items)), ["granted", "lock_held"] * 200, "results, in order")
        check(node.health()["commit_index"] - before >= 4, "the declarations took several entries")


def test_later_portions_are_not_tried_after_a_failure():
    with Cluster(flags=["--commit-timeout", "300"]) as cluster:
        leader = cluster.start_stable().leader()
        followers = cluster.followers()
        for node in followers:
            node.signal(signal.SIGSTOP)
        results = unchecked(leader, "/acquisitions", [item(f"s{i}", timetable={"every_ms": 3600000}) for i in range(200)])
        for node in followers:
            node.signal(signal.SIGCONT)
        equal((results[0]["status"], results[-1]["status"]), (504, 503), "the first and the last item")
