"""Real file systems: power that fails under load, a disk that turns read-only, and one that fills up. Each is an ext4 of its
own on a loop device."""

import os
import time

import marks
from disks import MIB, Ext4, big_entries, single
from harness import Cluster, Failure, blast, check, check_held, check_listed, end_load, equal, post_bytes, run_load, unique, wait_for
from test_disk import fill
from test_rules import common_hashes

MARKS = (marks.unsanitized,)
ROUNDS = int(os.environ.get("BATON_POWER_ROUNDS", "3"))


@marks.root
def test_power_fails_under_load():
    """All three nodes lose it at once, so nobody can help another one."""
    with Ext4(600 * MIB) as disk:
        homes = {name: os.path.join(disk.path, name) for name in ("n1", "n2", "n3")}
        with Cluster(flags=["--state-hash-every", "5"], directories=homes) as cluster:
            for node in cluster.nodes:
                node.log_path = os.path.join(cluster.home, f"{node.name}.log")  # not on that disk
            granted = {}
            for turn in range(ROUNDS):
                for node in cluster.nodes:
                    node.start()
                cluster.wait_ready()
                check_listed(cluster.nodes[turn % 3], granted)
                loads = run_load(cluster.nodes, 3)
                wait_for(lambda loads=loads: all(len(load.granted) > 5 + turn % 20 for load in loads), "load runs", nodes=cluster.nodes)
                disk.cut_power()
                for node in cluster.nodes:
                    wait_for(lambda node=node: not node.running, f"{node.name} notices")
                    equal(node.process.returncode, 1, f"{node.name}'s exit code")
                    check("disk failure" in node.log.splitlines()[-1], f"{node.name} says why: {node.log[-300:]}")
                new = end_load(loads)
                check(min(new.values()) > max(granted.values(), default=0), "tokens grow")
                granted.update(new)
                disk.restore_power()
            for node in cluster.nodes:
                node.start()
            cluster.wait_ready()
            for node in cluster.nodes:
                check_listed(node, granted)
            return f"{ROUNDS} times; {len(granted)} grants, {common_hashes(cluster.nodes)} hashes compared"


def on_disk(disk, *flags):
    node = single(os.path.join(disk.path, "data"), *flags)
    node.log_path = f"{disk.image}.log"
    return node


@marks.root
def test_a_disk_turns_read_only():
    """As the kernel does it after an error. The process may not even notice as long as it writes where it wrote before; what
    it acknowledges must be there."""
    for io in ("aio", "pool"):
        with Ext4(160 * MIB, ",errors=remount-ro") as disk:
            node = on_disk(disk, "--disk-io", io).start()
            node.wait_ready()
            granted = {name: node.acquire(name).json["token"] for name in (unique("read-only") for _ in range(5))}
            with open(f"/sys/fs/ext4/{disk.device}/trigger_fs_error", "w", encoding="ascii") as file:
                file.write("a test")
            deadline = time.monotonic() + 2
            while node.running and time.monotonic() < deadline:
                name = unique("read-only")
                answer = node.try_request("POST", f"/locks/{name}", {"holder": "h", "ttl_ms": 600000})
                if answer is not None and answer.status == 201:
                    granted[name] = answer.json["token"]
            if node.running:
                node.kill()
            else:
                equal(node.process.returncode, 1, "exit code")
                # A sync that is under way when the kernel gives up the journal is answered with the other one.
                why = node.log.splitlines()[-1]
                check("Read-only" in why or "Input/output error" in why, f"it says why: {node.log[-300:]}")
            node.start()
            check(node.wait_exit() in (1, 65), f"a start is refused: {node.state}")
            check("Read-only" in node.log.splitlines()[-1], f"it says why: {node.log[-300:]}")
            disk.restore_power()
            node.start().wait_ready()
            check_held(node, granted)
            equal(node.stop(), 0, "exit")


@marks.root
def test_a_full_disk_is_announced_and_then_loses_nothing():
    with Ext4(300 * MIB) as disk:
        node = on_disk(disk).start()
        node.wait_ready()

        def reasons():
            codes = (reason.split(":")[0] for reason in node.health()["reasons"])
            return [code for code in codes if code.startswith("disk_")]  # on a busy machine there may be others

        def shows(low, full):
            return f"\nbaton_disk_low {low}\n" in (text := node.request("GET", "/metrics").body.decode()) and f"\nbaton_disk_full {full}\n" in text

        granted = {"first": node.acquire("first").json["token"]}
        # A node whose snapshots still fit recycles its segments and keeps running. This one's take 2 MB.
        large = [post_bytes(f"/locks/large-{i}", {"holder": "h", "ttl_ms": 600000, "metadata": {"m": "x" * 1000}}) for i in range(2000)]
        equal(blast(node.http_port, large, 8), {201: 2000}, "a large state")
        check(reasons() == [] and shows(0, 0), f"with space nothing is said: {node.health()}")
        filler = fill(disk.path, 60 * MIB)
        wait_for(lambda: reasons() == ["disk_low"], "it warns", nodes=[node])
        wait_for(lambda: shows(1, 0) and "disk space is low" in node.log, "so do the metric and the log", nodes=[node])
        granted["second"] = node.acquire("second").json["token"]
        more = fill(disk.path, 0, "more")
        wait_for(lambda: reasons() == ["disk_reserve"], "the reserve is gone", nodes=[node])
        check(shows(1, 1), "the metrics say so")
        equal(node.acquire("third").code, "capacity", "nothing that grows")
        equal(node.renew("first", granted["first"]).status, 200, "a renewal")
        try:
            big_entries(node, 200)  # the log's files that were made ahead are full after 128
        except (Failure, OSError):
            pass
        equal(node.wait_exit(), 1, "exit code when the log has nowhere to go")
        check("No space left" in node.log.splitlines()[-1], f"it says why: {node.log[-300:]}")
        os.unlink(more)
        os.unlink(filler)
        node.start().wait_ready()
        wait_for(lambda: reasons() == [] and shows(0, 0), "all is well again", nodes=[node])
        check_held(node, granted)
        equal(node.stop(), 0, "exit")
