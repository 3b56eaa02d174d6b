"""A refusal that changes nothing needs a majority, but no log entry."""

import signal

import marks
from clients import Reader
from harness import Cluster, Node, check, equal, wait_for
from ledger import release
from test_acquire_batch import acquire_all, codes, item
from test_backup import tool
from test_metrics import total


def has_logged_boot_ids(leader: Node, nodes: list[Node]) -> bool:
    log = tool("inspect", "--entries", "1000", leader.directory)
    return all(f"set the boot id of {node.name}" in log for node in nodes)


@marks.quick
def test_refusals_write_no_entry_and_need_a_majority():
    with Cluster(flags=["--commit-timeout", "1000"]) as cluster:
        cluster.start_stable().wait_rules()
        leader, nodes = cluster.leader(), cluster.nodes
        wait_for(lambda: has_logged_boot_ids(leader, nodes), "the leader has logged each node's boot id", pause=0.2)
        lock = wait_for(lambda: (answer := leader.acquire("job", key="first", occurrence="one")).status == 201 and answer.json, "a grant")
        wait_for(lambda: release(leader, lock, outcome="succeeded").status == 200, "its release")
        before = leader.health()["commit_index"]
        with Reader(leader) as events:
            for node in nodes:
                equal({node.acquire("job", holder="late", occurrence="one").code for _ in range(10)}, {"occurrence_done"}, "alone")
                equal(set(codes(acquire_all(node, [item("job", occurrence="one") for _ in range(10)]))), {"occurrence_done"}, "in a batch")
            events.wait(lambda _: events.kinds().count("refused") == 20, "an event for each refusal of this node")
        written = leader.health()["commit_index"] - before
        check(written <= 3, f"{written} entries for 60 refusals")  # an idle leader writes a few of its own
        equal(total(nodes, "baton_lock_acquire_total", result="occurrence_done"), 60, "counted refusals")

        for node in cluster.followers():
            node.signal(signal.SIGSTOP)
        equal(leader.acquire("job", holder="late", occurrence="one").code, "no_leader", "without a majority")
