"""Each node lists the health of all members, and clients ask only the nodes that are too old for that."""

import json
import pathlib

import marks
from harness import Cluster, Node, check, equal, wait_for
from program import REFUSED, Client
from receivers import Notifier, Webhook
from test_client_notify import run
from test_metrics import Scrape
from test_rolling_upgrade import released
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


def check_handover(old_nodes: set[str], first_is_old: bool) -> None:
    """One notifier reports a job and n3, and the other release's takes over."""
    old_baton = str(pathlib.Path(released("0.6.0")).with_name("baton"))
    with Cluster(3) as cluster, Webhook() as webhook:
        for node in cluster.nodes:
            node.binary = released("0.6.0") if node.name in old_nodes else node.binary
        authority = start_with_old_certificate(cluster)
        n1 = cluster.nodes[0]
        wait_for(lambda: n1.request("GET", "/status").status == 200, "the cluster has a status", nodes=[n1])
        check_status_names_n3(authority, *cluster.nodes)
        arguments = (*options(authority, n1), "--webhook-file", webhook.url_file, "--settle", "0")
        for job, is_old in (("before", first_is_old), ("after", not first_is_old)):
            run(n1, job)
            with Notifier([], *arguments, executable=old_baton if is_old else None) as notifier:
                webhook.wait(f"n3/{CODE}", "degraded")
                webhook.wait(job, "failing")
                notifier.stop()
        names = [name for name, _ in webhook.changes]
        check(all(names.count(name) == 1 for name in ("before", "after", f"n3/{CODE}")), f"each is reported once: {webhook.changes}")


@marks.takes(40)
@marks.unsanitized
@marks.old_release
@marks.long
def test_a_notifier_of_0_6_0_works_with_new_nodes_and_its_upgrade_repeats_nothing() -> None:
    check_handover(set(), first_is_old=True)


@marks.takes(40)
@marks.unsanitized
@marks.old_release
@marks.long
def test_a_new_notifier_works_with_nodes_of_0_6_0_and_its_downgrade_repeats_nothing() -> None:
    check_handover({"n1", "n2", "n3"}, first_is_old=False)


@marks.takes(40)
@marks.unsanitized
@marks.old_release
@marks.long
def test_clients_ask_the_old_member_of_a_mixed_cluster() -> None:
    check_handover({"n3"}, first_is_old=False)
