"""Makes a leader compact its log, with as little work as possible."""

from crowd import Crowd
from disks import big_entries
from harness import Node, equal, post_bytes, wait_for
from test_bounds import LIMIT


def push_out_of_the_log(leader: Node) -> None:
    """Afterwards a member that missed any earlier entry needs a snapshot."""
    # More entries than the log keeps behind a snapshot, and then enough bytes to make one due.
    count = LIMIT["SNAPSHOT_TRAILING"] + 100
    small = post_bytes("/renew", {"locks": [{"schedule_id": "x", "token": 1}]})
    with Crowd(leader.http_port, 1) as crowd:
        equal(crowd.ask([small] * count, depth=50), {200: count}, "responses")
    taken = leader.log.count("snapshot taken")
    equal(big_entries(leader, 70), {200: 70}, "responses")
    wait_for(lambda: leader.log.count("snapshot taken") > taken, "the leader takes a snapshot", 60, nodes=[leader])
