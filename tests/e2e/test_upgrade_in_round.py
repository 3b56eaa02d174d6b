"""A round goes on while the nodes and agents are upgraded."""

import contextlib
import functools

import harness
import marks
from harness import Cluster, check_listed, equal, wait_for
from machine import Machine
from program import Client
from test_client_agent import Agent, job
from test_rolling_upgrade import change, released_client, start_released, under_load
from upgrade_round import Round

MARKS = (marks.unsanitized, marks.takes(30), marks.old_release)


def test_a_round_goes_on_while_nodes_and_agents_are_upgraded() -> str:
    """Each node restarts under load and during a turn of its own, so old and new agents hold a turn through a restart."""
    with Cluster(key=True, default_timing=True) as cluster:
        start_released(cluster)
        granted = {}
        with contextlib.closing(Round(cluster, released_client())) as turns:
            follower, last = cluster.followers()
            for node in (follower, cluster.leader(), last):
                turns.running_host()
                granted.update(under_load(cluster, functools.partial(change, cluster, node, None)))
                if node is last:
                    cluster.wait_rules()
                    turns.upgrade_idle_agent()
                turns.finish_turn()
            turns.finish_turn()  # This host has waited through all of it.
            order = turns.audit()
        for node in cluster.nodes:
            check_listed(node, granted)
        return f"{order}; {len(granted)} grants"


class PatchedHost:
    """Has the job `patch`, which always reboots."""

    def __init__(self, cluster: Cluster, stage: int, baton: str) -> None:
        name, self.machine = f"stage-{stage}", Machine(baton)
        keys = {"reboot_if": "true", "reboot_command": 'echo reboot >>"$JOURNAL"; sleep 1000', "verify": 'echo verify >>"$JOURNAL"'}
        patch = job("patch", 'echo patch >>"$JOURNAL"', cron="@manual", hosts="each", window="4h", stage=stage, **keys)
        endpoints = [f"http://127.0.0.1:{node.http_port}" for node in cluster.nodes]
        self.agent = Agent([patch], name, endpoints, self.machine.env, binary=str(self.machine.program))
        wait_for(lambda: cluster.nodes[0].request("GET", f"/schedules/patch@{name}/timetable").status == 200, f"{name} has the job")

    def shut_down(self) -> None:
        equal(self.agent.wait_lines(2, 60), ["patch", "reboot"], "what has run")
        equal(self.agent.stop(), 0, "the shutdown")

    def boot(self, baton: str) -> None:
        self.machine.boot(baton)
        self.agent.start()


@marks.root
def test_a_round_goes_on_while_hosts_reboot_during_the_upgrade() -> None:
    """A new agent reboots with old nodes, an old one with new nodes, and between them the patch itself upgrades an agent."""
    old, new = released_client(), str(harness.BATON)
    with Cluster(key=True) as cluster:
        start_released(cluster)
        client = Client(*cluster.nodes)
        first, second, third = hosts = [PatchedHost(cluster, stage, baton) for stage, baton in enumerate((new, old, old), 1)]
        client.done("trigger", "patch")

        first.shut_down()
        change(cluster, cluster.nodes[0], None)
        equal(second.agent.lines, [], "the second host, while the first is down")
        first.boot(new)

        second.shut_down()
        for node in cluster.nodes[1:]:
            change(cluster, node, None)
        cluster.wait_rules()
        equal(third.agent.lines, [], "the third host, while the second is down")
        second.boot(new)

        third.shut_down()
        third.boot(old)

        wait_for(lambda: all(row["last_success_at"] for row in cluster.nodes[0].request("GET", "/report").json["rows"]), "all hosts succeed", 60)
        equal([each["state"] for each in client.json("status", "--prefix", "patch")["jobs"]], ["ok"], "the job's state")
        for host in hosts:
            equal(host.agent.lines, ["patch", "reboot", "verify"], "what has run")
            equal(host.agent.stop(), 0, "the agent's exit code")
