"""`baton agent` passes the addresses that it knows to the process of each run."""

import pathlib
import shlex

import harness
import marks
from client_setups import recent_libcurl
from fixtures import outcomes, shared_node
from harness import equal, unique, wait_for
from strangers import NameServer
from test_client_agent import Agent


def check_firing(**variables: str) -> None:
    node, job = shared_node(), unique("job")
    with NameServer() as names:
        names.known.add("pod.invalid")
        program = pathlib.Path(harness.ROOT, unique("baton"))
        program.write_text(f'#!/bin/sh\nexec {shlex.join([*names.prefix, harness.BATON])} "$@"\n', encoding="utf-8")
        program.chmod(0o755)
        jobs = [{"schedule": job, "cron": "0 0 29 2 *", "shell": "true"}]
        agent = Agent(jobs, endpoints=[f"http://pod.invalid:{node.http_port}"], env={"no_proxy": "*", **variables}, binary=str(program))
        wait_for(lambda: node.request("GET", f"/schedules/{job}/timetable").status == 200, "the job's declaration")
        names.silent.add("pod.invalid")
        equal(node.request("POST", f"/schedules/{job}/trigger", {}).status // 100, 2, "the trigger's status class")
        wait_for(lambda: outcomes(node, job) == ["succeeded"], "the run's result", seconds=30)
        equal(agent.stop(), 0, "the agent's exit code")


@marks.takes(2)
def test_name_service_dies_before_an_agents_firing() -> None:
    check_firing()


@marks.takes(2)
def test_name_service_dies_with_a_recent_libcurl() -> None:
    """Its lookups run on a pool of threads, which must not delay the end of a process."""
    check_firing(**recent_libcurl())
