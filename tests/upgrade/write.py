#!/usr/bin/env python3
"""Writes the data directory of one release, for every later version to open: tests/upgrade/write.py BATOND VERSION.

Run once for each release, as root, with the program built from its commit; tests/upgrade/releases gets a line with both by hand.
Makes tests/upgrade/VERSION.tar.xz (the directory: a snapshot and a log behind it) and VERSION.json (what the service said
of its state, and the hashes of the state that it logged). tests/e2e/test_upgrade.py reads them.
"""

import json
import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../e2e"))

import harness  # noqa: E402
import upgrade  # noqa: E402
import upgrade_fleet  # noqa: E402
import upgrade_misses  # noqa: E402
import upgrade_moves  # noqa: E402
import upgrade_reboots  # noqa: E402
import upgrade_restores  # noqa: E402
import upgrade_scripts  # noqa: E402
import upgrade_sides  # noqa: E402
import upgrade_stages  # noqa: E402
from harness import Node, check, equal, free_port, unique, wait_for  # noqa: E402

WEEK = 7 * 24 * 3600 * 1000
DAY = WEEK // 7


def ok(answer, status=200):
    equal(answer.status, status, repr(answer))
    return answer.json


def fill(node):
    """Every kind of state that there is."""
    ok(node.request("PUT", "/schedules/backup", {"estimated_duration_ms": 60000, "safety_margin_ms": 5000, "max_attempts": 3,
                                                 "description": "nightly, ends before noon"}))  # fmt: skip
    ok(node.request("PUT", "/schedules/compaction", {"slots": 3, "min_hold_ms": DAY, "max_ttl_ms": WEEK}))
    ok(node.request("PUT", "/schedules/vacuum", {"slots": 2}))
    first = ok(node.acquire("backup", "host-a", occurrence="2026-01-01T02:00:00Z"), 201)
    ok(node.release("backup", first["token"], "failed"))
    second = ok(node.acquire("backup", "host-b", occurrence="2026-01-01T03:00:00+01:00"), 201)
    equal(second["attempt"], 2, "attempt")
    ok(node.release("backup", second["token"], "succeeded"))
    for i in range(70):  # beyond what is remembered: a floor
        lock = ok(node.acquire("floor", "host-c", occurrence=f"2026-02-01T00:{i % 60:02}:{i // 60:02}Z"), 201)
        ok(node.release("floor", lock["token"], "succeeded" if i % 2 else "failed"))
    ok(node.acquire("compaction", "host-a", WEEK, occurrence="week-7", metadata={"rack": 4, "note": "größer"}), 201)
    ok(node.acquire("vacuum", "host-a", WEEK, key="kept-key"), 201)
    held = ok(node.acquire("vacuum", "host-b", WEEK, occurrence="2026-03-01T00:00:00Z"), 201)
    ok(node.request("POST", "/locks/vacuum/revoke", {"reason": "too slow", "actor": "ops", "token": held["token"]}))
    ok(node.acquire("forced", "host-d", WEEK), 201)
    ok(node.request("POST", "/locks/forced/revoke", {"reason": "it is dead", "actor": "ops", "force": True}))
    for i in range(20):
        ok(node.acquire(f"held-{i:02}", f"host-{i % 3}", WEEK), 201)


def fill_ledger(node, schedule):
    """A failed, a triggered and a missed firing. The timetable is deleted, so that the state doesn't change with the date."""
    path = f"/schedules/{schedule}"
    ok(node.request("PUT", f"{path}/timetable", {"every_ms": 1000}))
    wait_for(lambda: any(firing["state"] == "missed" for firing in ok(node.request("GET", f"{path}/firings"))["firings"]), "a miss")
    lock = ok(node.acquire(schedule, "host-a", occurrence="@firing"), 201)
    ok(node.release(schedule, lock["token"], "failed"))
    ok(node.request("POST", f"{path}/trigger", {"actor": "ops"}), 201)
    ok(node.request("DELETE", f"{path}/timetable"))


def churn(node):
    """Until there is a new snapshot, and some log behind it."""
    snapshots = os.path.join(node.directory, "snapshot")
    earlier = set(os.listdir(snapshots))
    lock = ok(node.acquire("churn", "host-e", WEEK), 201)
    renewals = harness.post_bytes("/locks/churn/renew", {"token": lock["token"], "ttl_ms": WEEK})
    pad = {"pad": "x" * 1000}
    for turn in range(60):
        harness.blast(node.http_port, (harness.post_bytes(f"/locks/pad-{i % 8}", {"holder": "h", "ttl_ms": 600000, "metadata": pad},
                                                          f"key-{turn}")  # a repeat is logged, unlike a refusal
                                       for i in range(1000)), 8)  # fmt: skip
        for i in range(8):
            held = node.status(f"pad-{i}").json["holders"]
            if held:
                ok(node.release(f"pad-{i}", held[0]["token"], "succeeded"))
        if any(name.endswith(".snap") or name[0].isdigit() for name in set(os.listdir(snapshots)) - earlier):
            break
    else:
        raise SystemExit(f"no snapshot after {turn} turns: {os.listdir(snapshots)}")
    harness.blast(node.http_port, (renewals for _ in range(50)), 2)


def main():
    harness.BATOND, version = os.path.abspath(sys.argv[1]), sys.argv[2]
    http_port, raft_port = free_port(), free_port()
    flags = ["--http", f"127.0.0.1:{http_port}", "--raft", f"127.0.0.1:{raft_port}", "--state-hash-every", "10"]
    node = Node("n1", os.path.join(harness.ROOT, unique("fixture")), flags, http_port, raft_port)
    upgrade_restores.restore_yesterday(node)
    upgrade_reboots.stop_agents_yesterday(node)
    node.start().wait_ready()
    fill(node)
    fill_ledger(node, "ledger-in-snapshot")
    in_snapshot, in_log = upgrade_fleet.PARTS
    upgrade_stages.fill_with_tokens(node, in_snapshot)
    upgrade_misses.fill_outage(node, in_snapshot)
    upgrade_reboots.match_node(node, in_snapshot)
    occurrences = {in_snapshot: upgrade_fleet.fill(node, in_snapshot)}
    upgrade_stages.fill(node, in_snapshot)
    upgrade_reboots.fill(node, in_snapshot)
    upgrade_scripts.fill(node, in_snapshot)
    upgrade_misses.fill(node, in_snapshot)
    upgrade_restores.fill(node, in_snapshot)
    upgrade_moves.fill(node, in_snapshot)
    upgrade_sides.fill(node, in_snapshot)
    upgrade_sides.fill_refused_time(node, in_snapshot)
    upgrade_reboots.forget_agent(node, in_snapshot)
    upgrade_fleet.wait_down(node)
    upgrade_fleet.beat(node, "up-in-snapshot", "backup")
    churn(node)
    equal(ok(node.request("GET", "/hosts/up-in-snapshot"))["state"], "up", "a host after the snapshot")
    snapshots = sorted(os.listdir(os.path.join(node.directory, "snapshot")))
    fill_ledger(node, "ledger-in-log")
    upgrade_restores.fill(node, in_log)  # before the restarts: an outage during a reboot would let the late pause explain its miss
    upgrade_stages.fill_with_tokens(node, in_log)
    upgrade_misses.fill_outage(node, in_log)
    upgrade_reboots.match_node(node, in_log)
    occurrences[in_log] = upgrade_fleet.fill(node, in_log)
    upgrade_stages.fill(node, in_log)
    upgrade_reboots.fill(node, in_log)
    upgrade_scripts.fill(node, in_log)
    upgrade_misses.fill(node, in_log)
    upgrade_moves.fill(node, in_log)
    upgrade_sides.fill(node, in_log)
    upgrade_sides.fill_refused_time(node, in_log)
    upgrade_reboots.forget_agent(node, in_log)
    upgrade_fleet.wait_down(node)  # an agent that is up would go down while a test compares the state
    for i in range(10):  # so that a hash is logged after it
        ok(node.acquire(f"late-{i}", "host-a", WEEK), 201)
    wait_for(lambda: node.health()["commit_index"] == node.health()["applied_index"], "it is quiet")
    expected = {"version": version, "state": upgrade.state_of(node), "last_token": node.acquire("last", "h", WEEK).json["token"]}
    expected["state"] = upgrade.state_of(node)
    expected["fleet"] = {"occurrences": occurrences, "state": upgrade_fleet.state_of(node)}
    expected["stages"] = upgrade_stages.state_of(node)
    expected["reboots"] = upgrade_reboots.state_of(node)
    expected["scripts"] = upgrade_scripts.state_of(node)
    expected["misses"] = upgrade_misses.state_of(node)
    expected["restores"] = upgrade_restores.state_of(node)
    expected["moves"] = expected["sides"] = upgrade_fleet.PARTS
    equal(node.stop(), 0, "exit")
    equal(sorted(os.listdir(os.path.join(node.directory, "snapshot"))), snapshots, "the snapshots, which must leave the rest in the log")
    expected["hashes"] = {str(index): sorted(values)[0] for index, values in sorted(upgrade.hashes(node).items())[-5:]}
    check(expected["hashes"], "hashes were logged")
    with open(os.path.join(HERE, f"{version}.json"), "w", encoding="utf-8") as file:
        json.dump(expected, file, indent=1, sort_keys=True, ensure_ascii=False)
        file.write("\n")
    archive = os.path.join(HERE, f"{version}.tar.xz")
    subprocess.run(["tar", "--sort=name", "--owner=0", "--group=0", "--mtime=@0", "-ScJf", archive, "-C", node.directory, "."],
                   check=True)  # fmt: skip
    print(f"{archive}: {os.path.getsize(archive)} bytes")
    harness.kill_everything()


if __name__ == "__main__":
    main()
