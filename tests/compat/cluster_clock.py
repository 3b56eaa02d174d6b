"""Lets a setup.patch give the cluster the fake clock of a test's agents. tree.py copies this file beside the release's tests."""

import calendar
import functools
import time
from collections.abc import Callable
from unittest import mock

import harness
from fake_clock import fake_clock

LEAD_S = 30  # for the set-up, so that the cluster has not passed a firing when its job is declared; a host may be a minute early

Test = Callable[[], None]


def clock_at(at: str) -> dict[str, str]:
    """The environment of a node whose clock is about to show `at`, in UTC."""
    ahead_s = calendar.timegm(time.strptime(at, "%Y-%m-%d %H:%M:%S")) - LEAD_S - time.time()
    return fake_clock(thread_safe=True, FAKETIME=f"{ahead_s:+.3f}")


def enforces_windows(node: harness.Node) -> bool:
    response = node.acquire(harness.unique("clock"), occurrence="2020-01-01T00:00:00Z", start_within_ms=1000)
    return "cluster_time_ms" in response.json


def cluster_at(at: str) -> Callable[[Test], Test]:
    """For one test, replaces the shared cluster by one with that clock."""

    def decorate(test: Test) -> Test:
        @functools.wraps(test)
        def run() -> None:
            with harness.Cluster(flags=["--commit-timeout", "15000"], key=True) as cluster, mock.patch.object(harness, "_shared", [cluster]):
                for node in cluster.nodes:
                    node.start = functools.partial(node.start, env=clock_at(at))
                cluster.start_stable()
                harness.wait_for(lambda: enforces_windows(cluster.nodes[0]), "the nodes agree on the time", pause=0.2)
                test()

        return run

    return decorate
