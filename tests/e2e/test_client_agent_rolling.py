"""`baton agent` with constraints on an older cluster, and a limit that counts real processes."""

import signal
from typing import Any

import marks
from harness import Cluster, equal, wait_for
from runs import Run
from test_client_agent import FIRED, Agent, fresh, job, nodes
from test_client_agent_firings import gated, new_path, record, stop, timetable, wait_state
from test_rolling_upgrade import released

Job = dict[str, Any]


def manual(schedule: str, script: str = FIRED, **fields: Any) -> Job:
    return job(schedule, script, cron="@manual", **fields)


def wait_declared(*schedules: str) -> None:
    wait_for(lambda: all(timetable(schedule) for schedule in schedules), f"{schedules} are declared", 30)


def trigger(schedule: str, **fields: Any) -> str:
    response = nodes()[0].request("POST", f"/schedules/{schedule}/trigger", {"actor": "test", **fields})
    equal(response.status // 100, 2, repr(response))
    return response.json["occurrence"]


def wait_reason(schedule: str, occurrence: str, reason: str) -> None:
    wait_for(lambda: record(schedule, occurrence).get("pending_reason") == reason, f"{schedule} is open as {reason}", 30)


# ---- older clusters ----


@marks.old_release
def test_an_old_cluster_starts_no_job_with_constraints() -> None:
    with Cluster(1) as cluster:
        cluster.nodes[0].binary = released("0.4.0")
        cluster.start()
        keys = {"each": {"hosts": "each"}, "group": {"group": "ring"}, "no": {"only_if": "false"}, "yes": {"only_if": "true"}}
        jobs = [job(name, every="2s", **fields) for name, fields in keys.items()]
        agent = Agent(jobs, endpoints=[f"http://127.0.0.1:{cluster.nodes[0].http_port}"])
        agent.wait_log('level=error msg="schedule each@node-a skipped')
        agent.wait_log("does not start until all nodes of the service are upgraded", 2)
        agent.wait_lines(2)
        stop(agent)
        equal({line.split()[0] for line in agent.lines}, {"yes"}, "the jobs that ran")


@marks.old_release
def test_during_an_upgrade_only_the_jobs_with_constraints_wait() -> None:
    with Cluster() as cluster:
        new, _, old = cluster.nodes
        old.binary = released("0.4.0")
        cluster.start()
        jobs = [job("each", every="2s", hosts="each"), job("no", every="2s", skip_if="true"), job("plain", every="2s")]
        agent = Agent([*jobs, job("rare", cron="@yearly")], endpoints=[f"http://127.0.0.1:{new.http_port}"])
        agent.wait_log("does not start until all nodes of the service are upgraded")
        wait_for(lambda: timetable("rare", new), "the other jobs are declared", 30)
        wait_for(lambda: 'skips_total{schedule="no",reason="skipped"} 0' not in agent.page("/metrics"), "a skip is no outage", 30)
        agent.wait_lines(2)
        stop(agent)
        equal({line.split()[0] for line in agent.lines}, {"plain"}, "the jobs that ran")
        run = Run(new, "holiday", "echo", "ran", options=["--every", "366d", "--attempts", "2", "--skip-if", "true", "--timeout", "5s"])
        equal((run.wait(), run.out, run.err), (0, "", ""), "a skip of baton run is no outage either")


# ---- limits ----


def test_a_limit_counts_the_commands_of_a_killed_agent_and_an_idle_host_takes_over() -> None:
    long, shared, local, gate = fresh(), fresh(), fresh(), new_path("gate")
    jobs = [manual(long, gated(gate, FIRED)), manual(shared), manual(local)]
    busy = Agent(jobs, limits={"heavy": 1}, defaults={"limit": "heavy"})
    wait_declared(long, shared, local)
    trigger(long)
    busy.wait_lines()
    busy.signal(signal.SIGKILL)
    busy.process.wait()
    busy.top["endpoints"] = busy.endpoints[1:]  # as after a node was removed
    busy.configure(jobs)
    busy.start()
    firing = trigger(shared)
    wait_reason(shared, firing, "hosts_busy")
    wait_reason(local, trigger(local), "hosts_busy")
    idle = Agent([manual(shared)], holder="node-b")
    equal(wait_state(shared, "succeeded", firing)["holder"], "node-b", "the holder")
    gate.touch()
    equal([line.split()[0] for line in busy.wait_lines(3)], [long, long, local], "the runs")
    stop(busy, idle)
