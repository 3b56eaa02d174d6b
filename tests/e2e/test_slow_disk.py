"""Failover with real processes whose syncs are slow. tests/unit/server/replica/slow_disk_test.c has the variants and the time bound."""

import os

from disks import faulty
from harness import Cluster, check, unique, wait_for
from test_health import reason, wait_reason

SYNC_MS = 400  # a vote takes two syncs, which is longer than any election time-out


def test_a_slow_disk_is_named_and_does_not_prevent_failover():
    with Cluster(flags=["--disk-io", "pool"], default_timing=True) as cluster:
        delays = {node: os.path.join(cluster.home, f"{node.name}.delay") for node in cluster.nodes}
        for node in cluster.nodes:
            node.start(env={**faulty(node), "DISK_FAULTS_DELAY": delays[node]})
        cluster.wait_ready()
        leader = cluster.leader()
        fast, slow = cluster.followers()
        with open(delays[slow], "w") as file:
            file.write(str(SYNC_MS))
        leader.kill()

        def granted():
            answer = fast.try_request("POST", f"/locks/{unique('job')}", {"holder": "h", "ttl_ms": 60000})
            return answer is not None and answer.status == 201

        wait_for(granted, "the two that are left grant a lock", 60, nodes=[fast, slow])
        wait_for(lambda: granted() and reason(slow, "disk_slow"), "the slow disk is noticed", 60, nodes=[slow])
        check("ms" in wait_reason(slow, "disk_slow", 200, "degraded"), "the reason gives the duration of a write")
        check("\nbaton_disk_slow 1\n" in slow.request("GET", "/metrics").body.decode(), "the metric")
        os.remove(delays[slow])
