"""`baton agent` with a limit that counts real processes."""

import signal
from typing import Any

from harness import equal, wait_for
from test_client_agent import FIRED, Agent, fresh, job, nodes
from test_client_agent_firings import gated, new_path, record, stop, timetable, wait_state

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
