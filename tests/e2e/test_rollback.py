"""A node that is started from an old copy of its data directory. tests/unit/server/replica/rollback_test.c has the variants."""

import os
import shutil
import subprocess

import marks
from harness import Cluster, check, equal, unique, wait_for
from test_health import wait_gone, wait_reason


def rolled_back(node):
    return [member["name"] for member in node.request("GET", "/cluster").json["nodes"] if member.get("rolled_back")]


@marks.takes(10)
def test_an_old_copy_is_refused_named_and_replaced():
    with Cluster().start() as cluster:
        node = cluster.followers()[0]
        copy = node.directory + ".copy"
        node.stop()
        subprocess.run(["cp", "-a", "--sparse=always", node.directory, copy], check=True)
        node.start().wait_ready()
        for _ in range(3):
            schedule = unique("job")
            wait_for(lambda schedule=schedule: node.acquire(schedule, key=schedule).status == 201, "a grant")
        node.stop()
        shutil.rmtree(node.directory)
        os.rename(copy, node.directory)

        equal(node.start().wait_exit(), 65, "the exit code")
        check("data directory rolled back" in node.log and "--join" in node.log, f"the log says what to do: {node.log[-500:]}")
        leader = cluster.leader()
        check(wait_reason(leader, "member_rolled_back", 200, "degraded").startswith(node.name), "the reason names the member")
        equal(rolled_back(leader), [node.name], "/cluster")
        check("\nbaton_raft_members_rolled_back 1\n" in leader.request("GET", "/metrics").body.decode(), "the metric")
        check("member rolled back" in leader.log, "the leader's log")

        node.wipe()
        node.start(["--join", f"http://127.0.0.1:{leader.http_port}"]).wait_ready()
        wait_gone(leader, "member_rolled_back")
        equal(rolled_back(leader), [], "/cluster after the replacement")
