"""Spellings of a time zone, and nodes whose tzdata differs. tests/unit/server/replica/zone_rules_test.c has the variants of the latter."""

import pathlib

import marks
from harness import Answer, Cluster, Node, check, equal, unique, wait_for
from ledger import daily, declare, granted, name, release
from test_health import wait_reason
from test_metrics import Scrape
from test_schedules import ways


def test_spellings_of_a_zone_are_one_timetable() -> None:
    node, other = ways()[1]
    schedule = unique("spelled")
    declare(node, schedule, cron="0 3 * * *", timezone="europe/berlin", holder="a")
    found = declare(other, schedule, cron="CRON_TZ=Europe/Berlin 0 3 * * *", holder="b")
    equal((found["timezone"], found["conflicts"], found["changed_age_ms"]), ("europe/berlin", [], None), "the first one stays")
    changed = {"cron": "0 3 * * *", "timezone": "EUROPE/BERLIN", "max_attempts": 2}
    lock = granted(other.acquire(schedule, occurrence="@firing", timetable=changed))
    equal(lock["timetable"]["status"], "declared", "a change of another field")


def decided(node: Node, method: str, path: str, body: dict | None = None) -> Answer:
    """A new leader may have no agreed time yet, and a busy machine may leave the cluster without a leader for a moment."""
    headers = {"Idempotency-Key": unique("key")} if method == "POST" else None
    answers = []
    wait_for(lambda: answers.append(node.request(method, path, body, headers)) or answers[-1].status not in (503, 504), "an answer")
    return answers[-1]


@marks.takes(6)
def test_nodes_with_different_tzdata_say_so_and_grant_a_firing_once() -> None:
    with Cluster() as cluster:
        for node, rules in zip(cluster.nodes, ("GMT", "GMT-1", "GMT-1"), strict=True):
            zones = pathlib.Path(cluster.home, f"zones-{node.name}")
            zones.mkdir(parents=True)
            (zones / "Here").symlink_to(f"/usr/share/zoneinfo/Etc/{rules}")
            node.start(env={"TZDIR": str(zones)})
        cluster.wait_ready()
        cluster.wait_rules()
        odd, usual, _ = cluster.nodes
        cron, at_s = daily()
        fields = {"cron": cron, "timezone": "Here", "enforced": True}
        equal(decided(odd, "PUT", "/schedules/job/timetable", fields).status, 200, "PUT")
        lock = granted(decided(odd, "POST", "/locks/job", {"holder": "h", "ttl_ms": 600000}))
        check(lock["occurrence"] in (name(at_s), name(at_s - 3600)), f"the firing by either rules: {lock}")
        wait_for(lambda: release(odd, lock).status == 200, "the release")
        for leader in (usual, odd):
            wait_for(lambda to=leader: cluster.leader() is to or not to.try_request("POST", "/cluster/transfer", {"to": to.name}),
                     f"{leader.name} leads", pause=0.1)  # fmt: skip
            refusal = decided(leader, "POST", "/locks/job", {"holder": "h", "ttl_ms": 600000})
            equal(refusal.json.get("code"), "occurrence_done", f"under {leader.name}: {refusal}")
        sentence = wait_reason(usual, "member_timezone", 200, "degraded")
        check(sentence.startswith(odd.name) and "Here" in sentence, f"it names the member and the zone: {sentence}")
        for node, count in ((odd, 2), (usual, 1)):
            wait_for(lambda n=node, c=count: Scrape(n).get("baton_timezone_mismatches") == c, f"the metric of {node.name}")
