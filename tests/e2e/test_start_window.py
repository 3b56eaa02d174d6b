"""`start_within_ms` through a follower. The rules are tested in tests/fleet/scenarios."""

import time

from harness import check, equal, unique, wait_for
from test_contract import both
from test_host_api import beat, declare, done


def test_a_firing_outside_its_window_is_refused_with_the_time_of_the_cluster() -> None:
    job = unique("window")
    for node in both():
        declare(node, job, holder="h")
        wait_for(lambda node=node: "cluster_time_ms" in done(beat(node, job, jobs=[], stopping=True)), "an agreed time")
    for node in both():
        for occurrence, marked in (("2020-01-02T00:00:00Z", "unplanned"), ("2200-01-01T00:00:00Z", "ahead")):
            began = time.time()
            refusal = node.acquire(job, occurrence=occurrence, start_within_ms=3600000, provisional=True).json
            equal((refusal.get("code"), refusal.get(marked)), ("outside_window", True), occurrence)
            check(began - 3 < refusal["cluster_time_ms"] / 1000 < time.time() + 3, f"the time in {refusal}")
        grant = done(node.acquire(unique("window"), occurrence="2020-01-01T00:00:00Z", start_within_ms=10**13))
        check(0 < grant["start_left_ms"] < 10**13 - 10**11, f"the time left in {grant}")
