"""Snapshots: taken when the log has grown, sent to who was away over a link that breaks, and no stall while 100,000 locks are
held."""

import os
import re

import cpu
import marks
from compaction import push_out_of_the_log
from crowd import Crowd
from harness import Cluster, check, equal, free_port, post_bytes, wait_for
from peerwire import Proxy

LONG = 3600 * 1000
CHUNK_BYTES = 256 * 1024


def snapshots(node):
    """Names and times of its published snapshot files."""
    directory = os.path.join(node.directory, "snapshot")
    found = set()
    for name in os.listdir(directory):
        try:
            found.add((name, os.stat(os.path.join(directory, name)).st_mtime_ns))
        except FileNotFoundError:
            pass
    return found


def acquires(count, prefix, metadata):
    for i in range(count):
        body = {"holder": "h", "ttl_ms": LONG, "metadata": metadata}
        yield post_bytes(f"/locks/{prefix}-{i}", body)


@marks.takes(15)
def test_a_node_that_was_away_gets_a_snapshot():
    """Over a link that is cut twice: the transfer goes on where it was, and leadership stays where it is."""
    proxy = Proxy(free_port(), False)
    with Cluster(proxies={"n3": proxy}, flags=["--commit-timeout", "60000"]) as cluster:
        away = cluster["n3"]
        proxy.target = away.raft_port
        proxy.cut_transfer((10, 40))
        cluster.start_stable()
        for i in range(20):
            equal(cluster.leader().acquire(f"before-{i}").status, 201, "acquire")
        away.kill()
        leader = cluster.leader()
        before = snapshots(leader)
        with Crowd(leader.http_port, 64) as crowd:
            equal(crowd.ask(acquires(13000, "away", {"x": "y" * 1000}), depth=8), {201: 13000}, "answers")
        push_out_of_the_log(leader)
        wait_for(lambda: snapshots(leader) - before, "the leader took a snapshot", 30)
        index, changes = leader.health()["applied_index"], leader.log.count("leadership ended")
        away.start()
        wait_for(lambda: (away.health() or {}).get("applied_index", 0) >= index, "it has caught up", 60, nodes=[away])
        cluster.wait_ready()
        check(snapshots(away), "it has a snapshot of its own")
        size = int(re.findall(r"snapshot announced.* bytes=(\d+)", away.log)[-1])
        equal(proxy.mutations, 2, "cuts")
        check(proxy.chunks < size / CHUNK_BYTES + 30, f"{proxy.chunks} chunks of {size} bytes: it began again")
        equal((leader.health()["role"], leader.log.count("leadership ended")), ("leader", changes), "who leads")
        others = [node for node in cluster.nodes if node is not away and node is not cluster.leader()]
        for name in ("before-0", "away-0", "away-9999", "away-12999"):
            own, true = away.status(name, "?consistency=stale").json["holders"][0], leader.status(name).json["holders"][0]
            equal((own["token"], own["metadata"]), (true["token"], true["metadata"]), name)
        for node in others:
            node.kill()  # so that the quorum needs the one that was away
        cluster.wait_ready([node for node in cluster.nodes if node not in others])
        equal(away.acquire("after").status, 201, "it votes and writes")
        cluster.kill()
        for node in cluster.nodes:
            node.start(extra=["--election-timeout", "1000"])
        cluster.wait_ready(seconds=60)
        for node in cluster.nodes:
            equal(node.status("away-12999").json["held"], True, f"{node.name} after a restart from snapshot and log")


@marks.unsanitized
@marks.takes(15)
def test_the_loop_does_not_stall_while_a_snapshot_is_taken():
    """The goal is 10 ms of loop stall. batond tells of each turn of its loop over 10 ms, with the CPU time that it took itself:
    that is bounded here. tests/bench measures what a client sees."""
    with Cluster(size=1, flags=["--log-level", "debug"]) as cluster:
        node = cluster.start().nodes[0]
        held = 100_000
        with Crowd(node.http_port, 128) as crowd:
            equal(crowd.ask(acquires(held, "held", {"job": "x" * 40}), depth=16), {201: held}, "answers")
        seen, filled = len(node.log), node.health()["applied_index"]
        renewals = post_bytes("/renew", {"locks": [{"schedule_id": f"{i}".ljust(250, "x"), "token": 1} for i in range(100)]})

        def is_taken():
            with Crowd(node.http_port, 2) as crowd:
                equal(crowd.ask([renewals] * 100), {200: 100}, "answers")
            return any(int(index) > filled for index in re.findall(r'"snapshot taken" index=(\d+)', node.log))

        wait_for(is_taken, "a snapshot is taken", 240, pause=0, nodes=[node])
        longest = cpu.longest_turn_ms(node.log[seen:])
        check(longest < 20, f"a turn of the loop took {longest} ms of CPU time")
        return f"{held} locks held; the longest turn over 10 ms had {longest:.1f} ms of CPU time"
