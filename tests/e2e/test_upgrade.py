"""Every released version's data directory is opened by this one: tests/upgrade/releases lists them."""

import datetime
import json
import os
import shutil
import subprocess
import time

import marks
import upgrade
import upgrade_fleet
import upgrade_misses
import upgrade_moves
import upgrade_reboots
import upgrade_restores
import upgrade_scripts
import upgrade_sides
import upgrade_stages
from fake_clock import fake_clock
from harness import ROOT, RULES, Node, check, equal, free_port, unique, wait_for
from test_rules import rules_of

FIXTURES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../upgrade")
DAY = 24 * 3600 * 1000


def releases():
    with open(os.path.join(FIXTURES, "releases"), encoding="utf-8") as file:
        rows = [line.split() for line in file if line.strip() and not line.startswith("#")]
    check(rows and all(len(row) == 2 and len(row[1]) == 40 for row in rows), f"VERSION COMMIT in each line: {rows}")
    return [version for version, _ in rows]


def covers(new, old, place):
    """Later versions may show more, but what was there says the same."""
    if isinstance(old, dict):
        for name, value in old.items():
            check(isinstance(new, dict) and name in new, f"{place}.{name} is gone")
            covers(new[name], value, f"{place}.{name}")
    elif isinstance(old, list):
        equal(len(new), len(old), f"{place}: how many")
        for i, value in enumerate(old):
            covers(new[i], value, f"{place}[{i}]")
    else:
        equal(new, old, place)


def clock_after(state, seconds=60):
    """A wall clock that starts `seconds` after the fixture was written. Downtime counts toward a cool-down, so the real one would end it."""
    written_s = max(datetime.datetime.fromisoformat(lock["acquired_at"]).timestamp() for lock in state["locks"])
    return fake_clock(thread_safe=True, FAKETIME=f"{round(written_s + seconds - time.time()):+d}", NO_FAKE_STAT="1")


def opened(version, clock):
    home = os.path.join(ROOT, unique(f"release-{version}"))
    os.makedirs(home, mode=0o700)
    subprocess.run(["tar", "-xf", os.path.join(FIXTURES, f"{version}.tar.xz"), "-C", home], check=True)
    ports = free_port(), free_port()
    flags = ["--http", f"127.0.0.1:{ports[0]}", "--raft", f"127.0.0.1:{ports[1]}", "--state-hash-every", "10"]
    return Node("n1", home, flags, *ports).start(env=clock)


def check_release(version):
    with open(os.path.join(FIXTURES, f"{version}.json"), encoding="utf-8") as file:
        expected = json.load(file)
    equal(expected["version"], version, "fixture")
    clock = clock_after(expected["state"])
    node = opened(version, clock)
    node.wait_ready()
    covers(upgrade.state_of(node), expected["state"], version)
    fleet = expected.get("fleet")  # from 0.5.0 on
    if fleet:
        covers(upgrade_fleet.state_of(node), fleet["state"], f"{version}.fleet")
    stages = expected.get("stages")  # from 0.6.0 on
    if stages:
        covers(upgrade_stages.state_of(node), stages, f"{version}.stages")
    reboots = expected.get("reboots")  # from 0.7.0 on
    if reboots:
        covers(upgrade_reboots.state_of(node), reboots, f"{version}.reboots")
    scripts = expected.get("scripts")  # from 0.8.0 on
    if scripts:
        covers(upgrade_scripts.state_of(node), scripts, f"{version}.scripts")
    misses = expected.get("misses")  # from 0.9.0 on
    if misses:
        covers(upgrade_misses.state_of(node), misses, f"{version}.misses")
    restores = expected.get("restores")  # from 1.0.0 on
    if restores:
        covers(upgrade_restores.state_of(node), restores, f"{version}.restores")
    found = upgrade.hashes(node)
    for index, value in expected["hashes"].items():
        equal(found.get(int(index)), {value}, f"hash of the state at index {index}")
    # It goes on where that version ended.
    equal(node.acquire("backup", "x", occurrence="2026-01-01T02:00:00Z", ttl_ms=DAY).code, "occurrence_done", "the same instant")
    equal(node.acquire("floor", "x", occurrence="2026-02-01T00:00:00Z").code, "occurrence_done", "below the floor")
    equal(node.acquire("compaction", "x", DAY).code, "cooling_down", "least time between grants")
    again = node.acquire("vacuum", "host-a", 7 * DAY, key="kept-key")
    equal(again.status, 201, "a repeat by its key")
    revoking = [lock for lock in expected["state"]["locks"] if lock.get("revoking")]
    equal(len(revoking), 1, "one lock is being revoked")
    equal(node.renew("vacuum", revoking[0]["token"]).code, "lock_lost", "a revoked lock")
    fresh = node.acquire("fresh", "x")
    check(fresh.status == 201 and fresh.json["token"] > expected["last_token"], f"{fresh} after {expected['last_token']}")
    # And has what that version had not, once the rules are raised.
    wait_for(lambda: rules_of(node) == RULES, "the rules are raised", nodes=[node])
    equal(node.request("PUT", "/groups/new", {"slots": 1}).status, 200, "a group")
    equal(node.request("PUT", "/schedules/fresh", {"group": "new"}).status, 200, "a schedule in it")
    equal(node.request("PUT", "/freezes/none*", {"reason": "r", "actor": "a", "ttl_ms": DAY}).status, 200, "a freeze")
    shown = upgrade.state_of(node)
    equal(node.stop(), 0, "exit")
    node.start(env=clock)
    node.wait_ready()
    equal((rules_of(node), upgrade.state_of(node)), (RULES, shown), "after a restart")
    equal(node.request("GET", "/groups/new").json, {"name": "new", "slots": 1, "held": 0, "schedules": 1}, "the group")
    for part, occurrence in fleet["occurrences"].items() if fleet else ():
        upgrade_fleet.check_in_force(node, part, occurrence)
        if stages:
            upgrade_stages.check_in_force(node, part)
        if reboots:
            upgrade_reboots.check_in_force(node, part)
        if scripts:
            upgrade_scripts.check_in_force(node, part)
        if misses:
            upgrade_misses.check_in_force(node, part)
    for part in expected.get("moves", ()):  # from 1.1.0 on
        upgrade_moves.check_in_force(node, part)
    for part in expected.get("sides", ()):  # from 1.2.0 on
        upgrade_sides.check_in_force(node, part)
    if scripts:
        equal(node.stop(), 0, "exit")
        node.start(env=clock_after(expected["state"], seconds=8 * DAY // 1000)).wait_ready()
        for part in scripts:
            upgrade_scripts.check_after_a_week(node, part)
            if restores:
                upgrade_restores.check_after_a_week(node, part)
    equal(node.stop(), 0, "exit")
    shutil.rmtree(node.directory)


@marks.takes(30)
def test_what_each_release_wrote_opens():
    versions = releases()
    for version in versions:
        check_release(version)
    return ", ".join(versions)
