"""`baton agent` has won a lock, and something keeps its process from starting."""

import contextlib
import os
import re
import resource
import shutil

import harness
from client_setups import Balancer
from harness import check, equal, wait_for
from test_client_agent import Agent, fresh, nodes
from test_client_agent_firings import ON_TIME, nightly, reload, stop, wait_state


def batches(proxy):
    """The keys in each batch. One that was sent again because the machine is slow counts once."""
    bodies = re.findall(rb'\{"locks":\[.*?\}\]\}', proxy.requests)
    return {tuple(re.findall(rb'"idempotency_key":"(\w+)"', body)) for body in bodies}


def trigger(schedule):
    wait_for(lambda: nodes()[0].request("GET", f"/schedules/{schedule}/timetable").status == 200, "it is declared")
    return nodes()[0].request("POST", f"/schedules/{schedule}/trigger", {}).json["occurrence"]


@contextlib.contextmanager
def file_limit(agent, limit):
    before = resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (limit, before[1]))
    yield
    resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, before)


def test_a_setting_that_no_process_accepts_takes_no_lock():
    schedule = fresh()
    agent = Agent([nightly(schedule)], env={"BATON_TIMEOUT": "soon"}, at=ON_TIME)
    agent.wait_log("reason=invalid")
    status = nodes()[0].status(schedule).json
    equal((agent.lines, status["holders"], status["last_run"]), ([], [], None), "runs and grants")
    stop(agent)


def test_a_process_that_cannot_run_releases_its_grant():
    """Else the lock is blocked until the grant lapses."""
    schedule = fresh()
    equal(nodes()[0].request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": 0, "max_ttl_ms": 1500}).status, 200, "the policy")
    with Balancer([nodes()[0].http_port]) as proxy:
        agent = Agent([{"schedule": schedule, "cron": "0 3 * * *", "shell": 'echo ran >>"$JOURNAL"'}], endpoints=[proxy.url], at=ON_TIME)
        agent.wait_log("reason=invalid")
        check(b"&outcome=abandoned" in proxy.requests, "the grant is released")
        equal(agent.lines, [], "what ran")
        stop(agent)


def test_a_grant_is_found_again_after_a_failed_start():
    schedule = fresh()
    with Balancer([nodes()[0].http_port]) as proxy:
        agent = Agent([nightly(schedule)], endpoints=[proxy.url], at=ON_TIME)
        wait_state(schedule, "succeeded")
        wait_for(lambda: agent.health(schedule)["state"] == "idle" and b"GET /events?types" in proxy.requests, "it has its connections")
        used = {int(fd) for fd in os.listdir(f"/proc/{agent.process.pid}/fd")}
        with file_limit(agent, min(set(range(len(used) + 1)) - used)):
            occurrence = trigger(schedule)
            agent.wait_log("baton run can't be started")
        wait_state(schedule, "succeeded", occurrence)
        equal(len(batches(proxy)), 2, "the number of keys for two firings")
        stop(agent)


def test_a_failed_exec_ends_the_firing_with_its_cause():
    schedule = fresh()
    binary = shutil.copy(harness.BATON, os.path.join(harness.ROOT, harness.unique("baton")))
    agent = Agent([nightly(schedule)], at=ON_TIME, binary=binary)
    wait_state(schedule, "succeeded")
    os.chmod(binary, 0o600)
    trigger(schedule)
    cause = "baton run can't be started: Permission denied"
    agent.wait_log(cause)
    wait_for(lambda: cause in str(nodes()[0].request("GET", f"/schedules/{schedule}/runs").json), "the run has the cause")
    check("service unavailable" not in agent.log, "the service isn't blamed")
    stop(agent)


def test_a_job_that_cannot_run_as_written_is_refused_alone():
    large = "a" * 140000
    keys = [
        ({"shell": "true", "environment": {"BUNDLE": large}}, "BUNDLE: a variable is too large"),
        ({"command": ["true", "&&", "false"]}, "command: && and ||"),
        ({"shell": "true", "skip_if": ["false", "||", "true"]}, "skip_if: && and ||"),
        ({"shell": "true", "on_failure": ["true", "&&", "true"]}, "on_failure: && and ||"),
        ({"shell": "true", "on_failure": f"echo {large}"}, "on_failure: it is too large"),
    ]
    good, refused = fresh(), [{"job": fresh(), "cron": "0 3 * * *", **key} for key, _ in keys]
    agent = Agent([*refused, nightly(good)])
    wait_state(good, "succeeded", trigger(good))
    for job, (_, cause) in zip(refused, keys, strict=True):
        agent.wait_log(cause)
        equal(nodes()[0].request("GET", f"/schedules/{job['job']}/runs").json.get("runs", []), [], cause)
    stop(agent)


def test_standbys_leave_descriptors_for_won_locks():
    blocked, free = [fresh() for _ in range(30)], fresh()
    tokens = [nodes()[0].acquire(schedule, ttl_ms=600000).json["token"] for schedule in blocked]
    agent = Agent([nightly(free)], at=ON_TIME)
    wait_state(free, "succeeded")
    with file_limit(agent, 80):
        reload(agent, [nightly(free), *(nightly(schedule, wait="1h") for schedule in blocked)])
        agent.wait_log("reason=lock_held", len(blocked))
        wait_state(free, "succeeded", trigger(free))
        for schedule, token in zip(blocked, tokens, strict=True):
            nodes()[0].release(schedule, token)
        for schedule in blocked:
            wait_state(schedule, "succeeded")
    stop(agent)
