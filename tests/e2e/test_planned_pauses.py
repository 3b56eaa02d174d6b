"""Planned pauses over HTTP, through a follower. The scenarios in planned_pauses.c test the rules."""

from harness import equal, unique
from test_constraints_api import join
from test_contract import both
from test_host_api import done

START = "2099-12-24T00:00:00.000Z"


def test_a_pause_of_one_host_is_planned_listed_and_cancelled() -> None:
    node, job = both()[1], unique("holiday")
    join(node, job, "a", "b")
    plan = {"actor": "ops", "reason": "holidays", "ttl_ms": 3600000, "starts_at": START}
    answers = [done(node.request("PUT", f"/freezes/{job}@a", plan)) for _ in range(2)]
    equal([(one["starts_at"], one["changed"]) for one in answers], [(START, True), (START, False)], "a plan and its repeat")

    (listed,) = done(node.request("GET", f"/status/{job}"))["planned_pauses"]
    equal((listed["starts_at"], listed["expires_at"], listed["partial"]), (START, "2099-12-24T01:00:00.000Z", True), "status")

    done(node.request("DELETE", f"/freezes/{job}@a?starts_at={START}"))
    equal(done(node.request("GET", f"/status/{job}")).get("planned_pauses"), None, "status after the cancellation")
    actions = done(node.request("GET", f"/actions?schedule={job}"))["actions"]
    equal([one["action"] for one in actions if one.get("starts_at") == START], ["pause_planned", "pause_cancelled"], "actions")
