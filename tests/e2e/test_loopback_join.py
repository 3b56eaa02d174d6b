"""A node on another host joins a single node whose Raft address is on loopback."""

import marks
from harness import check, equal, wait_for
from test_partitions import Switched

MARKS = (marks.root,)


def test_both_nodes_advise_moved_and_the_join_then_completes() -> None:
    with Switched(size=0) as cluster:
        first, second = cluster.place(), cluster.place()
        first.flags = ["--http", ":7420", "--insecure"]
        first.start().wait_ready()
        second.start(extra=["--join", f"http://{first.address}:7420"])
        words = ("n1 has the loopback address 127.0.0.1:7421", "--moved n1=HOST:7420:7421")
        wait_for(lambda: all(word in node.log for node in (first, second) for word in words), "the advice in both logs")
        reasons = " ".join(first.health()["reasons"])
        check(all(word in reasons for word in words), reasons)
        check("same name" not in second.log, second.log)

        equal(first.stop(), 0, "the exit code")
        first.start(extra=["--moved", f"n1={first.address}:7420:7421"]).wait_ready()
        second.wait_ready()
        wait_for(lambda: first.request("GET", "/cluster").json["change"] is None, "the end of the join")
