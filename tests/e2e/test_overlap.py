"""Overlapping runs: what the service allows, and that the agent and `baton run` ask for it."""

import subprocess

import harness
from harness import Answer, check, equal, unique
from ledger import granted
from runs import environment
from test_backup import new_node
from test_client_agent import nodes
from test_constraints_api import blocked
from test_contract import problem
from test_rolling_upgrade import grow_until_snapshot


def ask(schedule: str, occurrence: str, holder: str = "a", **fields: object) -> Answer:
    return nodes()[0].acquire(schedule, holder=holder, occurrence=occurrence, ttl_ms=600000, **{"overlap": True, **fields})


def test_overlap_needs_the_consent_of_every_grant() -> None:
    shared, plain = unique("job"), unique("job")
    granted(ask(shared, "one"))
    granted(ask(shared, "two"))
    granted(ask(plain, "one", overlap=False))
    for holder in "ab":
        problem(ask(shared, "two", holder), 409, "lock_held")
        problem(ask(shared, "three", holder, overlap=False), 409, "lock_held")
        problem(ask(plain, "two", holder), 409, "lock_held")


def test_overlap_yields_to_policy_group_and_parallel() -> None:
    limited, grouped, rolling = unique("job"), unique("job"), unique("job")
    equal(nodes()[0].request("PUT", f"/schedules/{limited}", {"slots": 2}).status, 200, "the policy")
    granted(ask(limited, "one"))
    granted(ask(limited, "two"))
    problem(ask(limited, "three"), 409, "lock_held")
    granted(ask(grouped, "one", constraints={"group": grouped}))
    problem(ask(grouped, "two"), 409, "group_full")
    granted(ask(f"{rolling}@a", "one", constraints={"job": rolling, "parallel": 2}))
    granted(ask(f"{rolling}@a", "two"))
    blocked(ask(f"{rolling}@a", "three"), "group_full", "parallel")


def test_baton_run_overlaps_only_if_allowed() -> None:
    schedule = unique("job")
    granted(ask(schedule, "one"))
    run = [harness.BATON, "run", "--endpoint", f"http://127.0.0.1:{nodes()[0].http_port}", "--ttl", "10m"]
    for mode, output in (("forbid", ""), ("allow", "ran\n"), ("yes", "")):
        command = [*run, "--overlap", mode, schedule, "--", "echo", "ran"]
        done = subprocess.run(command, env=environment({}), capture_output=True, text=True, timeout=60, check=False)
        equal(done.stdout, output, f"{mode}: {done.stderr}")
    check("allow or forbid" in done.stderr, done.stderr)


def test_overlap_is_bounded_and_survives_a_snapshot() -> None:
    node = new_node("overlap")
    node.start().wait_ready()
    for _ in range(255):
        granted(node.acquire("dispatch", holder="a", ttl_ms=600000, overlap=True))
    grow_until_snapshot(node)
    node.kill()
    node.start().wait_ready()
    granted(node.acquire("dispatch", holder="a", overlap=True))
    problem(node.acquire("dispatch", holder="b", overlap=True), 409, "lock_held")
    equal(node.stop(), 0, "stop")
