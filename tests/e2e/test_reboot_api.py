"""How the API shows a reboot. The scenarios reboot_wait.c, reboot_firings.c and nodes.c test the rules."""

from typing import Any

from clients import Reader
from harness import Cluster, Node, check, equal, wait_for
from ledger import firing, granted, release
from test_constraints_api import ask, join
from test_host_api import beat, done
from test_rounds_api import enter, open_round


def read_round(node: Node, job: str, occurrence: str) -> Any:
    (one,) = done(node.request("GET", f"/schedules/{job}/rounds?occurrence={occurrence}"))["rounds"]
    return one


def hosts_of_rebooting_nodes(node: Node) -> list[str]:
    return [member["host"] for member in done(node.request("GET", "/cluster"))["nodes"] if member.get("rebooting")]


def test_a_reboot_is_shown_from_its_wait_to_its_result() -> None:
    with Cluster(size=1) as cluster:
        node = cluster.start().leader()
        host = node.name
        for job in ("patch", "trim"):
            join(node, job, host)
        done(beat(node, host, jobs=[f"patch@{host}", f"trim@{host}"]))
        patching = open_round(node, "patch")
        turn, dump = granted(ask(node, "patch", host, patching)), granted(node.acquire("dump", host))

        done(enter(node, turn, "rebooting"))
        equal(read_round(node, "patch", patching)["hosts"][0]["waits_for"]["name"], "dump", "the awaited job")
        (row,) = done(node.request("GET", "/report?schedule=patch"))["rows"]
        check("dump" in row["last_result"]["progress"], str(row))

        done(release(node, dump))
        done(enter(node, turn, "rebooting"))
        equal(wait_for(lambda: hosts_of_rebooting_nodes(node), "the node is shown as rebooting"), [host], "its host")
        trimming = open_round(node, "trim")
        for shown in (firing(node, f"trim@{host}", trimming), done(node.request("GET", f"/status/trim@{host}"))["recent"][0]):
            equal(shown["awaits_reboot"], True, "a firing that fell due meanwhile")

        done(enter(node, turn, "verifying"))
        with Reader(node, "schedule=patch&types=failed") as reader:
            done(release(node, turn, outcome="failed"))
            event = reader.wait_kind("failed")[0].data
        ended = read_round(node, "patch", patching)
        for shown in (event, firing(node, f"patch@{host}", patching), ended["hosts"][0]):
            equal(shown["rebooted"], True, "the turn")
        equal(ended["rebooted"], 1, "the round")
