"""`baton agent` with rolling jobs, conditions, limits, reruns and a prefix."""

import signal
import time
from typing import Any

from harness import Cluster, check, equal, unique, wait_for
from runs import Run
from test_client_agent import FIRED, Agent, fresh, job, nodes
from test_client_agent_firings import children, gated, new_path, record, reload, stop, timetable, wait_standby, wait_state, warnings
from test_rolling_upgrade import released

Job = dict[str, Any]

PLANNED = 'echo "$0 $BATON_PLANNED_AT" >>"$JOURNAL"'


def manual(schedule: str, script: str = FIRED, **fields: Any) -> Job:
    return job(schedule, script, cron="@manual", **fields)


def soon() -> tuple[str, str]:
    """An @at expression, and its occurrence. An agent that starts up to a minute late still runs it."""
    at = time.gmtime(time.time() + 2)
    return time.strftime("@at %Y-%m-%d %H:%M:%S", at), time.strftime("%Y-%m-%dT%H:%M:%SZ", at)


def wait_declared(*schedules: str) -> None:
    wait_for(lambda: all(timetable(schedule) for schedule in schedules), f"{schedules} are declared", 30)


def trigger(schedule: str, **fields: Any) -> str:
    response = nodes()[0].request("POST", f"/schedules/{schedule}/trigger", {"actor": "test", **fields})
    equal(response.status // 100, 2, repr(response))
    return response.json["occurrence"]


def wait_reason(schedule: str, occurrence: str, reason: str) -> None:
    wait_for(lambda: record(schedule, occurrence).get("pending_reason") == reason, f"{schedule} is open as {reason}", 30)


def pause(schedule: str) -> None:
    equal(nodes()[0].request("PUT", f"/freezes/{schedule}", {"ttl_ms": 600000, "reason": "test", "actor": "test"}).status // 100, 2, "the freeze")


def block(group: str) -> tuple[str, int]:
    """Takes the group's slot. Returns the schedule and token that release it."""
    other = unique("other")
    return other, nodes()[0].acquire(other, ttl_ms=600000, constraints={"group": group}).json["token"]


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


def test_a_switch_of_hosts_neither_loses_nor_repeats_a_firing() -> None:
    name, group, (cron, firing) = fresh(), unique("group"), soon()
    one, blocker = job(name, cron=cron, group=group), block(group)
    agent = Agent([one])
    wait_reason(name, firing, "group_full")
    reload(agent, [{**one, "hosts": "each"}])
    wait_for(lambda: timetable(name) is None, "the plain id is withdrawn")
    nodes()[0].release(*blocker, "succeeded")
    wait_state(f"{name}@node-a", "succeeded", firing)
    reload(agent, [job(name, cron=cron)])
    wait_for(lambda: timetable(f"{name}@node-a") is None, "the member is withdrawn")
    check(not timetable(name).get("constraints"), "the group is cleared")
    later = trigger(name)
    wait_state(name, "succeeded", later)
    stop(agent)
    equal([line.split()[1] for line in agent.lines], [firing, later], "the runs")


def test_a_new_prefix_or_holder_withdraws_the_old_id() -> None:
    name = unique("job")
    jobs = [manual(name, hosts="each", group=name)]
    agent = Agent(jobs, env={"BATON_PREFIX": "staging."})
    wait_declared(f"staging.{name}@node-a")
    agent.top.update(prefix="test.", holder="node-b")
    reload(agent, jobs)
    wait_for(lambda: timetable(f"staging.{name}@node-a") is None, "the old id is withdrawn")
    equal(timetable(f"test.{name}@node-b")["constraints"]["group"], f"test.{name}", "the group")
    wait_state(f"test.{name}@node-b", "succeeded", trigger(f"test.{name}"))
    stop(agent)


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


# ---- conditions ----


def test_checks_decide_which_host_runs_and_a_skip_is_no_warning() -> None:
    dump, holiday = fresh(), fresh()
    on_replica = manual(dump, only_if='[ "$BATON_HOLDER" = replica ]')
    primary = Agent([on_replica, manual(holiday, skip_if=["true"])], holder="primary")
    wait_declared(dump, holiday)
    firing = trigger(dump)
    wait_reason(dump, firing, "declined")
    wait_reason(holiday, trigger(holiday), "skipped")
    replica = Agent([on_replica], holder="replica")
    equal(wait_state(dump, "succeeded", firing)["attempts"], 1, "attempts")
    stop(primary, replica)
    equal((primary.lines, warnings(primary)), ([], []), "runs and warnings of the primary")


def test_a_host_checks_again_after_a_wait_and_after_an_edit() -> None:
    name, group, unhealthy, (cron, firing) = fresh(), unique("group"), new_path("unhealthy"), soon()
    blocker = block(group)
    agent = Agent([job(name, cron=cron, group=group, only_if=f"[ ! -e {unhealthy} ]")])
    wait_reason(name, firing, "group_full")
    unhealthy.touch()
    nodes()[0].release(*blocker, "succeeded")
    agent.wait_log("reason=declined")
    equal(agent.lines, [], "what ran")
    reload(agent, [job(name, cron=cron, group=group, only_if=f"{FIRED}; exec sleep 1000")])
    agent.wait_lines()
    reload(agent, [job(name, cron=cron, group=group)])
    equal(wait_state(name, "succeeded", firing)["attempts"], 1, "attempts")
    stop(agent)


def test_a_hung_check_is_declined_before_a_short_window_ends() -> None:
    name = fresh()
    agent = Agent([job(name, every="3s", only_if="sleep 1000")])
    wait_for(lambda: b"only_if timed out" in nodes()[0].request("GET", f"/schedules/{name}/firings").body, "the ledger says why", 60)
    stop(agent)


def test_jobs_that_wait_leave_their_limit_to_others() -> None:
    backup, vacuum, queued, group, (cron, firing) = fresh(), fresh(), fresh(), unique("group"), soon()
    gate, blocker = new_path("gate"), block(group)
    pause(backup)
    jobs = [job(vacuum, after=backup), job(queued, cron=cron, group=group), job(backup, gated(gate, FIRED), cron=cron)]
    agent = Agent(jobs, limits={"heavy": 1}, defaults={"limit": "heavy"})
    wait_reason(queued, firing, "group_full")
    wait_standby(agent, vacuum)
    nodes()[0].request("DELETE", f"/freezes/{backup}")
    agent.wait_lines()
    nodes()[0].release(*blocker, "succeeded")
    agent.wait_log(f"schedule={queued} occurrence={firing} reason=hosts_busy")
    gate.touch()
    equal([line.split()[0] for line in agent.wait_lines(4)[:2]], [backup, backup], "nothing starts during the backup")
    stop(agent)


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


# ---- triggers ----


def test_a_forced_rerun_passes_a_firing_that_waits_for_the_pause() -> None:
    name, tuesday, (cron, firing) = fresh(), "2026-01-06T03:00:00Z", soon()
    pause(name)
    commands = {key: ["sh", "-c", PLANNED, key] for key in ("only_if", "command", "on_failure")}
    agent = Agent([job(name, cron=cron, success_codes=[1], **commands)])
    agent.wait_log(f"baton resume {name}")
    trigger(name, force=True, rerun_of=tuesday)
    wait_for(lambda: f"on_failure {tuesday}" in agent.lines, "on_failure has run", 30)
    stop(agent)
    equal(set(agent.lines), {f"only_if {firing}", *(f"{key} {tuesday}" for key in commands)}, "the planned instants")
