"""Machines that ask before they reboot, by the FleetLock protocol, as its agents do."""

import os

from harness import ROOT, Cluster, check, equal, unique, wait_for
from program import Client
from test_backup import new_node, restore, save
from test_contract import problem
from test_tokens import Guarded, TokenFile

LOCK, UNLOCK = "/v1/pre-reboot", "/v1/steady-state"
HEADER = {"fleet-lock-protocol": "true"}
ENFORCED = "\t".join(("enforced", "yes"))  # a line of baton schedule get


def ask(node, path, group, machine):
    """Without a token, whatever the node's other requests bring."""
    secret, node.secret = node.secret, None
    try:
        return node.request("POST", path, {"client_params": {"group": group, "id": machine}}, headers=HEADER)
    finally:
        node.secret = secret


def error(answer, status, kind):
    """An error as the protocol has it; returns its text."""
    equal((answer.status, answer.json["kind"]), (status, kind), repr(answer))
    equal(answer.json.keys(), {"kind", "value"}, "members")
    return answer.json["value"]


def test_a_slot_for_each_reboot_through_any_node():
    with Cluster(flags=["--fleetlock"]) as cluster:
        cluster.start()
        n1, n2, n3 = cluster.nodes
        equal(n1.request("PUT", "/schedules/reboot.workers", {"slots": 2}).status, 200, "slots")
        for node, machine in ((n1, "m1"), (n2, "m2"), (n3, "m1"), (n1, "m2")):  # twice is the same as once
            equal(ask(node, LOCK, "workers", machine).status, 200, machine)
        text = error(ask(n3, LOCK, "workers", "m3"), 409, "lock_held")
        equal(text, "schedule reboot.workers skipped — lock held by peer m1", "who reboots")
        equal(ask(n2, LOCK, "others", "m3").status, 200, "another group")
        lock = n1.request("GET", "/locks/reboot.others").json["holders"][0]
        equal([lock[name] for name in ("ttl_ms", "remaining_ms", "expires_at")], [None] * 3, "it has no end")
        check("\nbaton_reboot_locks 3\n" in cluster.leader().request("GET", "/metrics").body.decode(), "counted")
        # The leader goes, and everybody has what they had.
        cluster.leader().kill()
        left = [node for node in cluster.nodes if node.process is not None and node.process.poll() is None]
        wait_for(lambda: ask(left[0], UNLOCK, "workers", "m3").status == 200, "another leader", 30, nodes=left)
        error(ask(left[1], LOCK, "workers", "m3"), 409, "lock_held")
        equal(ask(left[0], UNLOCK, "workers", "m1").status, 200, "back")
        equal(ask(left[0], UNLOCK, "workers", "m1").status, 200, "still back")
        equal(ask(left[1], LOCK, "workers", "m3").status, 200, "its turn")


def test_who_dies_is_freed_by_an_admin_and_a_freeze_stops_all():
    with Cluster(size=1, flags=["--fleetlock"]) as cluster:
        (node,) = cluster.start().nodes
        equal(ask(node, LOCK, "g", "dead one").status, 200, "granted")
        revoked = node.request("POST", "/locks/reboot.g/revoke", {"reason": "it burnt down", "actor": "ops"}).json["revoked"]
        equal([run["holder"] for run in revoked], ["dead%20one"], "revoked")
        equal(ask(node, LOCK, "g", "next").status, 200, "free at once")
        equal(ask(node, UNLOCK, "g", "next").status, 200, "back")
        node.request("PUT", "/freezes/reboot.*", {"reason": "release day", "actor": "ops", "ttl_ms": 60000})
        error(ask(node, LOCK, "g", "next"), 409, "frozen")


def test_a_timetable_of_a_reboot_group_is_refused():
    window = ("--cron", "0 3 * * *", "--window", "2h", "--enforced")
    with Cluster(size=1) as cluster:
        (node,) = cluster.start().nodes
        client = Client(node)
        check(ENFORCED in client.done("schedule", "set", "reboot.early", *window), "an ordinary job without --fleetlock")
        node.kill()
        node.flags.append("--fleetlock")
        node.start().wait_ready()
        equal(ask(node, LOCK, "used", "m").status, 200, "granted")
        for group in ("reboot.new", "reboot.used"):
            code, out, error = client.run("schedule", "set", group, *window)
            check(code != 0 and f"{group} is a FleetLock group" in error, f"{group}: {out} {error}")
        declared = node.request("PUT", "/schedules/reboot.new/timetable", {"cron": "0 3 * * *", "holder": "db-1"})
        equal(declared.status // 100, 2, "a host's own job of that name")
        shown = client.done("schedule", "get", "reboot.early")
        check("FleetLock ignores" in shown and "enforced" not in shown, shown)
        equal([row["fleetlock"] for row in node.request("GET", "/timetables").json["timetables"]], [True] * 2, "in the API")
        equal(node.request("DELETE", "/schedules/reboot.new/timetable").json["fleetlock"], True, "in the response to its removal")
        client.done("schedule", "set", "reboot.used", "--slots", "2")
        for job in ("rebooted", "reboot.no_group"):
            check(ENFORCED in client.done("schedule", "set", job, *window), job)


def test_it_is_off_unless_asked_for():
    with Cluster(size=1) as cluster:
        (node,) = cluster.start().nodes
        for path in (LOCK, UNLOCK):
            check("--fleetlock" in error(ask(node, path, "g", "m"), 404, "not_found"), "it says how to turn it on")


def test_errors_are_the_protocols_own():
    with Cluster(size=1, flags=["--fleetlock"]) as cluster:
        (node,) = cluster.start().nodes
        for path in (LOCK, UNLOCK):
            error(node.request("POST", path, {"client_params": {"group": "g", "id": "m"}}), 400, "invalid_field")
            error(node.request("POST", path, "{", headers=HEADER), 400, "malformed_json")
            error(node.request("POST", path, " " * 70000, headers=HEADER), 413, "body_too_large")
            foreign = {**HEADER, "Origin": "http://else.where"}
            error(node.request("POST", path, {"client_params": {"group": "g", "id": "m"}}, headers=foreign), 403, "forbidden")


def test_tokens_guard_all_but_reboots():
    with Guarded(TokenFile(), flags=["--fleetlock"]) as cluster:
        cluster.start()
        for node in cluster.nodes:  # also through those that have to pass it on
            check("PUT /schedules" in error(ask(node, LOCK, node.name, "m"), 403, "forbidden"), "a group that nobody knows")
            equal(node.request("PUT", f"/schedules/reboot.{node.name}", {}).status, 200, "an admin does")
            equal(ask(node, LOCK, node.name, "m").status, 200, node.name)
        node.secret = None
        problem(node.request("GET", "/locks/reboot.n1"), 401, "unauthenticated")
        problem(node.request("POST", "/locks/reboot.n1", {"holder": "x", "ttl_ms": 60000}), 401, "unauthenticated")


def test_a_restore_names_the_machines_that_were_rebooting():
    path = os.path.join(ROOT, unique("reboots"))
    with Cluster(size=1, flags=["--fleetlock"]) as cluster:
        (node,) = cluster.start().nodes
        ask(node, LOCK, "g", "m7")
        node.acquire("reboot.with-an-end", holder="h")
        save(node, path)
    other = new_node("r1")
    said = restore(path, other)
    check("reboot.g by m7 since" in said and "with-an-end" not in said, said)
    other.flags.append("--fleetlock")
    try:
        other.start().wait_ready()
        for machine in ("m7", "m8"):  # m7 may be back since, and another one have the slot
            check("remaining_ms" not in error(ask(other, LOCK, "g", machine), 409, "frozen"), "it speaks of no field that it lacks")
        equal(ask(other, UNLOCK, "g", "m7").status, 200, "back")
    finally:
        other.kill()
