"""Clusters whose clients want the same locks while a nemesis does its worst. Each scenario's history has to be one that can be:
checker.py says what that is, and build/tests/cluster keeps them."""

import contextlib
import os
import random
import time

import marks
from agents import TTL_MS as AGENTS_TTL_MS
from agents import Agents
from harness import mount_tmpfs, unmount
from nemesis import CUTS, Nemesis, cut_in_two
from test_partitions import Switched
from workload import Workload

SEED = int(os.environ.get("BATON_CLUSTER_SEED") or time.time_ns() % 10**6)


@contextlib.contextmanager
def besieged(name, size=3, disks=()):
    """A nemesis of a cluster at work. The nodes `disks` have a small file system each."""
    mounts = {node: mount_tmpfs("160m") for node in disks}
    try:
        with Switched(size, {node: os.path.join(path, "data") for node, path in mounts.items()}) as cluster:
            cluster.start()
            with Workload(name, cluster.nodes, SEED) as workload:
                workload.wait_grants()
                yield Nemesis(cluster, workload, random.Random(SEED))
    finally:
        for path in mounts.values():
            unmount(path)


def counted(nemesis):
    results = nemesis.workload.results
    return f"{sum(results.values())} requests, {results['granted']} granted, {results['unknown']} without an answer; seed {SEED}"


def test_01_partitions():
    with besieged("01-partitions") as nemesis:
        for cut in CUTS[1:]:
            nemesis.partition(cut)
    return counted(nemesis)


@marks.takes(15)
def test_02_five_nodes_in_two_parts():
    with besieged("02-two-parts", 5) as nemesis:
        for cut in (CUTS[0], *random.Random(SEED).sample(CUTS, 3)):
            nemesis.partition(cut)
    return counted(nemesis)


def test_03_kills():
    with besieged("03-kills", 5) as nemesis:
        for count in (1, 2, 5, 3, 4):
            nemesis.kill(count)
    return counted(nemesis)


def test_04_pauses():
    with besieged("04-pauses") as nemesis:
        for ttls in (1, 3, 0.1):
            nemesis.pause(ttls)
    return counted(nemesis)


def test_05_slow_networks():
    with besieged("05-slow") as nemesis:
        for delay_ms, loss in ((5, 0.1), (20, 0.02), (40, 0)):
            nemesis.slow(delay_ms, loss)
    return counted(nemesis)


@marks.takes(20)
def test_06_full_disks():
    with besieged("06-full-disks", disks=("n1", "n2", "n3")) as nemesis:
        leader, others = nemesis.sides()
        for node in (others[0], leader):
            nemesis.fill_disk(node)
    return counted(nemesis)


def test_07_wall_clocks():
    with besieged("07-clocks") as nemesis:
        nemesis.move_clocks((-1000, 5, 30000))
    return counted(nemesis)


def test_08_members():
    with besieged("08-members") as nemesis:
        nemesis.join()
        nemesis.join()
        nemesis.remove_leader()
        nemesis.kill()
        nemesis.remove_leader()
    return counted(nemesis)


def test_09_transfers_and_backups():
    with besieged("09-operators") as nemesis:
        for _ in range(15):
            nemesis.transfer()
            nemesis.back_up()
        nemesis.recover()
    return counted(nemesis)


@marks.takes(25)
def test_10_everything_and_agents():
    with besieged("10-everything", 5) as nemesis:
        with Agents(nemesis) as agents:
            with nemesis.slowed(10, 0.01):
                for fault in (nemesis.kill, nemesis.transfer, nemesis.pause, nemesis.back_up):
                    fault()
            agents.kill_one()
            nemesis.partition(cut_in_two, 2 * AGENTS_TTL_MS)
            agents.wait_runs()
    return f"{counted(nemesis)}; {agents}"
