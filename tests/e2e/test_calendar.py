"""Weekday offsets and periods with a start, while a node of 0.6.0 remains. The rules are tested in tests/fleet/scenarios."""

import marks
from harness import Cluster, Node, check, equal, unique
from program import OK, Client
from test_client_agent import Agent
from test_client_agent_firings import stop
from test_rolling_upgrade import released

PERIOD = "@every 1s from 2020-01-01 00:00"


def check_nothing_starts(node: Node) -> None:
    client, job = Client(node), unique("calendar")
    for cron in (PERIOD, "0 1 * * mon,L5-1"):
        code, output, error = client.run("run", job, "--cron", cron, "--", "echo", "started")
        check(code != OK and output == "" and "feature version 7" in error, f"{cron} through {node.name}: {code} {output} {error}")
    check(node.request("PUT", f"/schedules/{job}/timetable", {"cron": "0 1 * * tue#2+2"}).status in (400, 503), "it is declared")

    agent = Agent([{"schedule": job, "cron": PERIOD, "shell": "true"}], endpoints=[f"http://127.0.0.1:{node.http_port}"])
    agent.wait_log("does not start until all nodes")
    agent.wait_log("feature version 7")
    stop(agent)
    equal(node.request("GET", f"/schedules/{job}").status, 404, "the schedule")
    equal(client.done("run", job, "--cron", "0 1 L-1 jul-dec friL,1-2", "--", "echo", "started"), "started\n", "an older form")


@marks.takes(8)
@marks.unsanitized
@marks.old_release
@marks.long
def test_new_expressions_do_not_start_in_a_mixed_cluster() -> None:
    with Cluster(3) as cluster:
        cluster.nodes[0].binary = released("0.6.0")
        cluster.start()
        for node in cluster.nodes[:2]:
            check_nothing_starts(node)
