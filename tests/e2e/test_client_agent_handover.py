"""`baton agent` has won a lock, and something keeps its process from starting."""

import os
import resource
import signal
import time

from client_setups import Balancer
from harness import check, equal, wait_for
from test_client_agent import Agent, fresh, nodes
from test_client_agent_batches import batches, spawner
from test_client_agent_firings import ON_TIME, THREE, nightly, reload, stop, wait_state


def trigger(schedule):
    wait_for(lambda: nodes()[0].request("GET", f"/schedules/{schedule}/timetable").status == 200, "it is declared")
    return nodes()[0].request("POST", f"/schedules/{schedule}/trigger", {}).json["occurrence"]


def test_a_process_that_cannot_run_releases_its_grant():
    """Else the lock is blocked until the grant lapses, or for its TTL while a node runs 0.3.0."""
    schedule = fresh()
    with Balancer([nodes()[0].http_port]) as proxy:
        agent = Agent([nightly(schedule)], endpoints=[proxy.url], env={"BATON_TIMEOUT": "soon"}, at=ON_TIME)
        agent.wait_log("reason=invalid")
        wait_for(lambda: b"&outcome=abandoned" in proxy.requests, "the grant is released")
        equal(agent.lines, [], "what ran")
        stop(agent)


def test_a_grant_is_found_again_after_a_failed_start():
    schedule = fresh()
    with Balancer([nodes()[0].http_port]) as proxy:
        agent = Agent([nightly(schedule)], endpoints=[proxy.url], at=ON_TIME)
        wait_state(schedule, "succeeded")
        frozen = spawner(agent)
        os.kill(frozen, signal.SIGSTOP)
        try:
            occurrence = trigger(schedule)
            wait_for(lambda: nodes()[0].status(schedule).json["holders"], "the lock is granted")
        finally:
            os.kill(frozen, signal.SIGKILL)
        wait_state(schedule, "succeeded", occurrence)
        equal(len(batches(proxy)), 2, "the number of keys for two firings")
        stop(agent)


def test_grants_that_lapse_in_a_backlog_get_no_process():
    """An overloaded host would spend its time on firings that other hosts have taken over."""
    first, late = fresh(), [fresh() for _ in range(12)]
    with Balancer([nodes()[0].http_port]) as proxy:
        agent = Agent([nightly(first)], endpoints=[proxy.url], at=ON_TIME)
        wait_state(first, "succeeded")
        frozen = spawner(agent)
        os.kill(frozen, signal.SIGSTOP)
        try:
            reload(agent, [nightly(schedule) for schedule in (first, *late)])
            wait_for(lambda: nodes()[0].status(late[0]).json["holders"], "the locks are granted")
            wait_for(lambda: not any(nodes()[0].status(schedule).json["holders"] for schedule in late), "the grants lapse", pause=0.1)
            for schedule in late[1:]:
                nodes()[0].release(schedule, nodes()[0].acquire(schedule, occurrence=THREE).json["token"], "succeeded")
            time.sleep(1)  # the agent counts from when the response arrived
        finally:
            os.kill(frozen, signal.SIGCONT)
        wait_state(late[0], "succeeded")
        agent.wait_log("reason=occurrence_done", len(late) - 1)
        confirmed = [schedule for schedule in late[1:] if f"/locks/{schedule}/renew".encode() in proxy.requests]
        check(len(confirmed) <= 1, f"only the start that was under way has a process: {confirmed}")
        stop(agent)


def test_standbys_leave_descriptors_for_won_locks():
    blocked, free = [fresh() for _ in range(30)], fresh()
    for schedule in blocked:
        nodes()[0].acquire(schedule, ttl_ms=600000)
    agent = Agent([nightly(free)], at=ON_TIME)
    wait_state(free, "succeeded")
    hard = resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE)[1]
    resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (80, hard))
    reload(agent, [nightly(free), *(nightly(schedule, window="4h") for schedule in blocked)])
    wait_for(lambda: all(nodes()[0].status(schedule).json["waiting"] == 1 for schedule in blocked), "all are in the queue", 30, pause=0.2)
    wait_state(free, "succeeded", trigger(free))
    stop(agent)
