"""One instant is one occurrence in every spelling, also in data of 0.3.0; and the service expands @minute, @hour and @day."""

import os
import subprocess

import marks
from fake_clock import fake_clock
from harness import ROOT, RULES, Node, check, equal, free_port, leader_and_follower, unique, wait_for
from test_backup import new_node, restore
from test_rules import rules_of
from test_upgrade import FIXTURES

SPELLINGS = (
    "2026-12-25T03:00:00Z", "2026-12-25T04:00:00+0100", "2026-12-25T03:00Z", "2026-12-25T04+01", "20261225T030000Z",
    "2026-12-25 03:00:00,000z", "2026-12-25 04:00:00 +0100", "2026-12-25T04:00:00+01:00[Europe/Berlin]",
    "2026-12-24T24:00-03:00", "2026-359T03:00Z", "2026-W52-5T03:00Z",
)  # fmt: skip


def check_refused(node, schedule, code):
    for spelling in SPELLINGS:
        equal(node.acquire(schedule, "other", occurrence=spelling).code, code, f"{schedule}: {spelling}")


def start(node, **named):
    node.start(**named).wait_ready()
    wait_for(lambda: rules_of(node) == RULES, "the rules are raised", nodes=[node])
    return node


def lone_node(directory):
    ports = free_port(), free_port()
    return Node("n1", directory, ["--http", f"127.0.0.1:{ports[0]}", "--raft", f"127.0.0.1:{ports[1]}"], *ports)


@marks.quick
def test_an_instant_runs_once_in_every_spelling():
    leader, follower = leader_and_follower()
    schedule = unique("spelling")
    lock = follower.acquire(schedule, occurrence="2026-12-25 04:00:00+0100", key="k").json
    equal(lock["occurrence"], "2026-12-25T04:00:00+0100", "the stored spelling")
    equal(leader.acquire(schedule, occurrence="2026-12-25 04:00:00+0100", key="k").json["token"], lock["token"], "a retry")
    equal(leader.release(schedule, lock["token"], "succeeded").status, 200, "release")
    check_refused(follower, schedule, "occurrence_done")
    equal(follower.acquire(schedule, occurrence="2026-12-25T03:00:00").status, 201, "without an offset it is a string")


def check_stored_strings(node):
    for prefix in ("snapshot", "log"):
        check_refused(node, f"{prefix}.done", "occurrence_done")
        check_refused(node, f"{prefix}.twice", "occurrence_done")
        lock = node.acquire(f"{prefix}.failed", occurrence="2026-359T03Z").json
        equal(lock["attempt"], 3, "the attempt after those in two other spellings")
        equal(node.release(f"{prefix}.failed", lock["token"], "failed").status, 200, "release")
    equal(node.stop(), 0, "exit")
    start(node)
    for prefix in ("snapshot", "log"):
        check_refused(node, f"{prefix}.failed", "attempts_exhausted")
    equal(node.stop(), 0, "exit")


def test_instants_that_were_stored_as_strings_stay_done():
    home = os.path.join(ROOT, unique("occurrences"))
    os.makedirs(home)
    subprocess.run(["tar", "-xf", os.path.join(FIXTURES, "occurrences-0.3.0.tar.xz"), "-C", home], check=True)
    check_stored_strings(start(lone_node(os.path.join(home, "data"))))
    restored = new_node("restored")
    restore(os.path.join(home, "backup"), restored)
    equal(start(restored).request("DELETE", "/freezes/*").status, 200, "the freeze of a restore is lifted")
    check_stored_strings(restored)


def wall_clock_at(start_time):
    """The environment in which a process's wall clock starts there, in UTC."""
    return fake_clock(thread_safe=True, FAKETIME=f"@{start_time}", TZ="UTC")


@marks.unsanitized
def test_periods_are_expanded_and_a_retry_crosses_their_boundary():
    node = start(lone_node(os.path.join(ROOT, unique("periods"))), env=wall_clock_at("2026-12-25 23:00:00"))
    locks = {word: node.acquire(word[1:], occurrence=word, key="k").json for word in ("@minute", "@hour", "@day")}
    check(locks["@minute"]["occurrence"].startswith("2026-12-25T23:") and locks["@minute"]["occurrence"].endswith(":00.000Z"), locks)
    equal([locks[word]["occurrence"] for word in ("@hour", "@day")], ["2026-12-25T23:00:00.000Z", "2026-12-25T00:00:00.000Z"], "names")
    equal(node.stop(), 0, "exit")
    start(node, env=wall_clock_at("2026-12-26 00:00:00"))
    for word, lock in locks.items():
        again = node.acquire(word[1:], occurrence=word, key="k").json
        equal((again.get("token"), again.get("occurrence")), (lock["token"], lock["occurrence"]), f"the retry of {word}")
    equal(node.release("day", locks["@day"]["token"], "succeeded").status, 200, "release")
    today = node.acquire("day", occurrence="@day").json
    equal(today["occurrence"], "2026-12-26T00:00:00.000Z", "the next day")
    equal(node.release("day", today["token"], "succeeded").status, 200, "release")
    equal(node.acquire("day", occurrence="@day").code, "occurrence_done", "the same day")
    equal(node.stop(), 0, "exit")
