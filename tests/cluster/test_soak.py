"""Hours of load and faults on one cluster, after which it must need no more than before: tests/soak.sh."""

import os
import random
import time

import marks
import test_partitions
from harness import check
from nemesis import Nemesis
from test_bounds import bytes_on_disk
from test_metrics import Scrape
from test_partitions import Switched
from test_scenarios import SEED
from workload import Workload

MARKS = (marks.long, marks.alone)
HOURS = float(os.environ.get("BATON_SOAK_HOURS", "1"))
MIB = 1 << 20
# What may come on top of a quarter more: one sample isn't like the other.
SLACK = {"memory": 16 * MIB, "descriptors": 16, "disk": 64 * MIB}


def needs(node):
    """Of a node that was never started again."""
    scrape = Scrape(node)
    disk, _ = bytes_on_disk(node.directory)
    named = {"memory": scrape.get("process_resident_memory_bytes"), "descriptors": scrape.get("process_open_fds"), "disk": disk}
    return {name: int(value) for name, value in named.items()}


def test_a_cluster_stays_as_it_is():
    test_partitions.NETWORK_SECONDS = int(HOURS * 3600) + 1200
    chance, requests, rounds = random.Random(SEED), 0, []
    with Switched() as cluster:
        cluster.start()
        until = time.monotonic() + HOURS * 3600
        while time.monotonic() < until or len(rounds) < 4:
            # The same names again, but not at once, since what is remembered of a schedule is remembered for 40 days.
            with Workload(f"soak-{len(rounds) % 4}", cluster.nodes, SEED + len(rounds)) as workload:
                nemesis = Nemesis(cluster, workload, chance)
                nemesis.spared = cluster["n1"]
                for _ in range(5):
                    nemesis.anything()
                nemesis.recover()
            os.unlink(workload.path)  # it was found right
            requests += len(workload.lines)
            rounds.append(needs(cluster["n1"]))
            print(f"    seed {workload.seed}: {dict(workload.results)}, {rounds[-1]}", flush=True)
    # The first quarter is for filling what is kept of events, and the log up to its first snapshots.
    settled, late = rounds[len(rounds) // 4 : len(rounds) * 5 // 8], rounds[len(rounds) * 5 // 8 :]
    for name, slack in SLACK.items():
        before, after = (max(one[name] for one in part) for part in (settled, late))
        check(after <= before * 1.25 + slack, f"{name} grew from {before} to {after}")
    return f"{requests} requests in {len(rounds)} rounds; memory, descriptors and disk are flat"
