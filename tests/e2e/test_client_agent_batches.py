"""What a firing costs `baton agent`, in processes, connections and requests; and that running jobs do not depend on the agent."""

import pathlib
import re
import signal

import marks
from client_setups import Balancer
from harness import check, equal, wait_for
from test_client_agent import Agent, fresh, nodes
from test_client_agent_firings import ON_TIME, THREE, children, gated, new_path, nightly, stop, wait_state

JOBS = 40


def batches(proxy):
    """The keys in each batch. One that was sent again because the machine is slow counts once."""
    bodies = re.findall(rb'\{"locks":\[.*?\}\]\}', proxy.requests)
    return {tuple(re.findall(rb'"idempotency_key":"(\w+)"', body)) for body in bodies}


def reaped_faults(agent):
    """Page faults of the processes that the agent has reaped. Every process has some."""
    return int(pathlib.Path(f"/proc/{agent.process.pid}/stat").read_text(encoding="ascii").rpartition(")")[2].split()[8])


def test_skipped_firings_cost_one_request_and_no_process():
    schedules = [fresh() for _ in range(JOBS)]
    for schedule in schedules:
        nodes()[0].release(schedule, nodes()[0].acquire(schedule, occurrence=THREE).json["token"], "succeeded")
    with Balancer([nodes()[0].http_port]) as proxy:
        agent = Agent([nightly(schedule) for schedule in schedules], endpoints=[proxy.url], at=ON_TIME)
        agent.wait_log("reason=occurrence_done", JOBS)
        equal([len(keys) for keys in batches(proxy)], [JOBS], "the sizes of the batches")
        check(b"POST /locks/" not in proxy.requests, "no lock is requested alone")
        check(proxy.connections < JOBS / 4, f"{proxy.connections} connections")
        equal((children(agent), reaped_faults(agent)), ([], 0), "processes")
        stop(agent)


def test_jobs_that_start_together_each_run_once():
    """More than the agent starts at a time."""
    schedules = [fresh() for _ in range(2 * JOBS)]
    agent = Agent([nightly(schedule) for schedule in schedules], at=ON_TIME)
    for count in range(len(schedules)):  # on a busy machine grants lapse, so any job may be the last: the timeout is for progress
        agent.wait_lines(count + 1)
    for schedule in schedules:
        wait_state(schedule, "succeeded")
    equal(sorted(agent.lines), sorted(f"{schedule} {THREE} node-a" for schedule in schedules), "the runs")
    stop(agent)


@marks.takes(15)
def test_late_confirmations_slow_down_further_starts():
    """Otherwise each lapsed grant is replaced by another process, and the host never recovers."""
    late, blocked, further = [fresh() for _ in range(64)], fresh(), [fresh()]
    nodes()[0].acquire(blocked, ttl_ms=3600000)
    jobs = [nightly(schedule, window="4h") for schedule in (*late, blocked, *further)]
    with Balancer([nodes()[0].http_port]) as proxy:
        proxy.delayed = b"/renew"
        agent = Agent(jobs, endpoints=[proxy.url], env={"BATON_TIMEOUT": "1h"}, at=ON_TIME)
        wait_for(lambda: len(batches(proxy)) > 1, "a second batch")
        equal(sorted(map(len, batches(proxy)))[-2:], [1, 64], "the sizes of the largest batches")
        wait_for(lambda: len(batches(proxy)) > 2, "a third batch")
        sent = len(proxy.requests)
        wait_for(lambda: f'"schedule_id":"{blocked}"'.encode() in proxy.requests[sent:], "the standby polls")
        check(f"POST /locks/{blocked} ".encode() not in proxy.requests, "the standby does not wait in the service")
        proxy.delay_ended.set()
        for count in range(len(late + further)):
            agent.wait_lines(count + 1)
        equal(sorted(agent.lines), sorted(f"{schedule} {THREE} node-a" for schedule in late + further), "the runs")
        wait_for(lambda: nodes()[0].status(blocked).json["waiting"] == 1, "the standby is in the queue", pause=0.2)
        stop(agent)


@marks.takes(12)
def test_long_jobs_are_no_overload():
    """The standby polls for 10 s, and joins the queue only if the agent is not throttled by then."""
    held, gate = fresh(), new_path("gate")
    nodes()[0].acquire(held, occurrence=THREE, ttl_ms=3600000, timetable={"cron": "0 3 * * *", "timezone": "UTC", "max_attempts": 2})
    agent = Agent([nightly(held, attempts=2), *(nightly(fresh(), gated(gate)) for _ in range(8))], at=ON_TIME)
    agent.wait_lines(8)
    wait_for(lambda: nodes()[0].status(held).json["waiting"] == 1, "the standby is in the queue", pause=0.2)
    gate.touch()
    agent.wait_log("outcome=succeeded", 8)
    stop(agent)


def test_a_job_keeps_its_lock_while_the_agent_is_frozen():
    schedule, gate = fresh(), new_path("gate")
    agent = Agent([nightly(schedule, gated(gate), ttl="8s", kill_after="100ms")], at=ON_TIME)
    agent.wait_lines()
    agent.signal(signal.SIGSTOP)
    deadlines = set()
    wait_for(lambda: deadlines.add(nodes()[0].status(schedule).json["holders"][0]["expires_at"]) or len(deadlines) > 1, "it is renewed")
    gate.touch()
    wait_state(schedule, "succeeded")
    agent.signal(signal.SIGCONT)
    agent.wait_log("outcome=succeeded")
    stop(agent)
