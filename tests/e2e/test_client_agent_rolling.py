"""`baton agent` with rolling jobs, conditions, limits, reruns and a prefix."""

import time

from harness import Cluster, equal, wait_for
from runs import Run
from test_client_agent import Agent, fresh, job, nodes
from test_client_agent_firings import children, gated, new_path, record, stop, timetable, wait_standby, wait_state
from test_rolling_upgrade import released


def soon() -> tuple[str, str]:
    """An @at expression, and its occurrence. An agent that starts up to a minute late still runs it."""
    at = time.gmtime(time.time() + 2)
    return time.strftime("@at %Y-%m-%d %H:%M:%S", at), time.strftime("%Y-%m-%dT%H:%M:%SZ", at)


def wait_reason(schedule: str, occurrence: str, reason: str) -> None:
    wait_for(lambda: record(schedule, occurrence).get("pending_reason") == reason, f"{schedule} is open as {reason}", 30)


# ---- rolling jobs ----


def test_hosts_take_turns_and_a_restarted_agent_resumes_the_round() -> None:
    name, gate, (cron, firing) = fresh(), new_path("gate"), soon()
    jobs = [job(name, gated(gate), cron=cron, hosts="each", window="1h")]
    first = Agent(jobs, holder="db-1")
    first.wait_lines()
    equal(nodes()[0].status(f"{name}@db-1").json["holders"][0]["ttl_ms"], 60000, "the TTL is not the window")
    second = Agent(jobs, holder="db-2")
    wait_reason(f"{name}@db-2", firing, "group_full")
    equal(children(second), [], "processes of an agent that waits")
    stop(second)
    late = Agent(jobs, holder="db-2", at=time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(time.time() + 600)))
    wait_standby(late, f"{name}@db-2")
    equal(late.lines, [], "what ran out of turn")
    gate.touch()
    wait_state(f"{name}@db-2", "succeeded", firing)
    stop(first, late)
    equal([line.split()[1:] for line in first.lines + late.lines], [[firing, "db-1"], [firing, "db-2"]], "the runs")


def test_a_failure_halts_the_other_hosts_until_it_is_resumed() -> None:
    name, (cron, firing) = fresh(), soon()
    jobs = [job(name, '[ "$BATON_HOLDER" = db-2 ] && exit 3', cron=cron, hosts="each", success_codes=[0, 3])]
    first = Agent(jobs, holder="db-1")
    wait_state(f"{name}@db-1", "failed", firing)
    second = Agent(jobs, holder="db-2")
    second.wait_log("reason=halted")
    equal(nodes()[0].request("DELETE", f"/schedules/{name}/halt").status, 200, "the resume")
    wait_state(f"{name}@db-2", "succeeded", firing)
    stop(first, second)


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
