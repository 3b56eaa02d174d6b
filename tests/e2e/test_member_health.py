"""Each node lists the health of all members."""

import json
import pathlib
import signal

import marks
from harness import Cluster, Node, equal, wait_for
from program import REFUSED, Client
from test_metrics import Scrape
from test_tls import Authority

CODE = "certificate_expiring"


def start_with_old_certificate(cluster: Cluster) -> Authority:
    """The certificate of n3 expires tomorrow."""
    authority = Authority()
    authority.guard(cluster)
    authority.give("n3", "renewed")
    for ending in ("pem", "key"):
        pathlib.Path(authority.file(f"n3.{ending}")).unlink()
    authority.make("n3,127.0.0.1", days=10, days_ago=9)
    cluster.start()
    return authority


def options(authority: Authority, *nodes: Node) -> tuple[str, ...]:
    return "--endpoint", ",".join(f"https://127.0.0.1:{node.http_port}" for node in nodes), "--ca-file", authority.file("ca.pem")


def expiring(page: dict) -> list[str]:
    return [problem["name"] for problem in page["problems"] if problem["code"] == CODE]


def check_status_names_n3(authority: Authority, *nodes: Node) -> None:
    code, out, _ = Client().run("status", "--json", *options(authority, *nodes))
    equal((code, expiring(json.loads(out))), (REFUSED, ["n3"]), f"status from {[node.name for node in nodes]}")


def wait_page(node: Node, missing: list[str], names: list[str]) -> None:
    def matches() -> bool:
        response = node.request("GET", "/status")
        return response.status == 200 and (response.json["member_health"]["missing"], expiring(response.json)) == (missing, names)

    wait_for(matches, f"{node.name} lacks the health of {missing}, and lists {names}", nodes=[node])


@marks.takes(10)
def test_one_node_lists_the_health_of_all() -> None:
    with Cluster(3) as cluster:
        authority = start_with_old_certificate(cluster)
        n1, n2, n3 = cluster.nodes
        for node in cluster.nodes:
            wait_page(node, [], ["n3"])
        check_status_names_n3(authority, n1)
        check_status_names_n3(authority, n1, n2, n3)
        series = ("baton_problem", (("code", CODE), ("kind", "cluster"), ("name", "n3")))
        equal([series in Scrape(node).values for node in cluster.nodes], [False, False, True], "the nodes with the metric")

        n3.kill()
        wait_page(n1, ["n3"], [])
        n3.start()
        wait_page(n1, [], ["n3"])
        authority.give("renewed", "n3")
        wait_page(n1, [], [])


def unreachable(node: Node) -> list[str]:
    return sorted(member["name"] for member in node.request("GET", "/cluster").json["nodes"] if not member["reachable"])


@marks.takes(20)
def test_a_follower_notices_members_that_hang() -> None:
    """A stopped process keeps its connections open, so only its silence shows."""
    with Cluster(3, default_timing=True).start() as cluster:
        leader = cluster.leader()
        witness, hung = cluster.followers()
        hung.signal(signal.SIGSTOP)
        wait_for(lambda: unreachable(witness) == [hung.name], "the other follower misses it")
        code, output, _ = Client(witness).run("status")
        equal((code, f"{hung.name} can't be reached" in output), (REFUSED, True), f"baton status, which said {output!r}")
        leader.signal(signal.SIGSTOP)
        wait_for(lambda: unreachable(witness) == sorted([hung.name, leader.name]), "it misses both")
        for node in (hung, leader):
            node.signal(signal.SIGCONT)
        wait_for(lambda: [unreachable(node) for node in cluster.nodes] == [[], [], []], "all are back")
