"""Nodes whose wall clocks are wrong. tests/unit/server/replica/wall_clock_test.c and ticks_test.c have the variants."""

import datetime
import os
import time

import marks
from fake_clock import fake_clock
from harness import ROOT, Cluster, check, equal, unique, wait_for
from test_health import wait_gone, wait_reason
from test_metrics import Scrape
from test_occurrence_spellings import lone_node, start

DAY_S = 86400


class Clock:
    """The wall clock of one process, which can be stepped while it runs."""

    def __init__(self, path):
        self.path = path
        self.set(0)

    def set(self, offset_s):
        with open(f"{self.path}.new", "w", encoding="ascii") as file:
            file.write(f"{offset_s:+d}\n")
        os.replace(f"{self.path}.new", self.path)

    def environment(self):
        return fake_clock(FAKETIME_TIMESTAMP_FILE=self.path, FAKETIME_NO_CACHE="1", NO_FAKE_STAT="1")


def seconds_of(instant):
    return datetime.datetime.fromisoformat(instant).timestamp()


def granted(node, schedule, occurrence):
    """A busy machine may leave a node without an agreed time, or the cluster without a leader, for a moment."""
    answer = wait_for(lambda: (got := node.acquire(schedule, key="k", occurrence=occurrence)).status not in (503, 504) and got, "an answer")
    equal(answer.status, 201, f"{occurrence} at {node.name}: {answer}")
    return seconds_of(answer.json["occurrence"])


def check_true_time_is_used(cluster, wrong):
    began = time.time()
    schedule = unique("job")
    equal(wrong.request("PUT", f"/schedules/{schedule}/timetable", {"every_ms": 1000, "window_ms": 600000}).status, 200, "PUT")
    check(began - 1 <= granted(wrong, schedule, "@firing") <= time.time() + 1, "@firing is named by the true time")
    check(began - 61 <= granted(wrong, unique("job"), "@minute") <= time.time() + 1, "@minute is expanded by the true time")

    def ledger():
        return cluster.leader().request("GET", f"/schedules/{schedule}/firings").json["firings"]

    wait_for(lambda: len(ledger()) >= 3, "firings are recorded")
    planned = [seconds_of(firing["planned_at"]) for firing in ledger()]
    equal(planned, [planned[0] - i for i in range(len(planned))], "no firing is skipped")
    check(began - 1 <= planned[-1] and planned[0] <= time.time() + 1, f"no firing is invented: {planned}")


@marks.unsanitized
@marks.takes(15)
def test_one_wrong_clock_is_outvoted_as_leader_and_as_follower():
    with Cluster() as cluster:
        wrong, other, _ = cluster.nodes
        clock = Clock(os.path.join(cluster.home, "clock"))
        for node in cluster.nodes:
            node.start(env=clock.environment() if node is wrong else None)
        cluster.wait_ready()
        cluster.wait_rules()
        wait_for(lambda: all(node.health()["status"] == "ok" for node in cluster.nodes), "all nodes are connected")
        for leader, offset_s, words in ((wrong, 365 * DAY_S, "ahead of"), (other, -DAY_S, "behind")):
            wait_for(lambda to=leader: cluster.leader() is to or not to.try_request("POST", "/cluster/transfer", {"to": to.name}),
                     f"{leader.name} leads", pause=0.1)  # fmt: skip
            clock.set(offset_s)
            for node in (wrong, other):
                wait_for(lambda node=node, words=words: words in wait_reason(node, "member_clock", 200, "degraded"), f"it is {words}")
            check(wait_reason(other, "member_clock", 200, "degraded").startswith(wrong.name), "the reason names the member")
            wait_for(lambda s=offset_s: abs(Scrape(wrong).get("baton_clock_offset_seconds") - s) < 2, "the metric has the offset")
            check_true_time_is_used(cluster, wrong)
        clock.set(0)
        wait_gone(other, "member_clock")


@marks.unsanitized
@marks.takes(6)
def test_misses_are_recorded_after_the_clock_is_set_back():
    home = os.path.join(ROOT, unique("set-back"))
    clock = Clock(f"{home}.clock")
    node = start(lone_node(home), env=clock.environment())

    def declare(schedule):
        equal(node.request("PUT", f"/schedules/{schedule}/timetable", {"every_ms": 1000}).status, 200, "PUT")

    def misses(schedule):
        firings = node.request("GET", f"/schedules/{schedule}/firings").json["firings"]
        return [seconds_of(firing["planned_at"]) for firing in firings if firing["state"] == "missed"]

    schedules = ("kept", "declared-again")
    for schedule in schedules:
        declare(schedule)
        equal(node.acquire(schedule).status, 201, "a lock keeps the schedule without its timetable")
    clock.set(DAY_S)
    for schedule in schedules:
        wait_for(lambda s=schedule: max(misses(s), default=0) > time.time() + DAY_S / 2, "a day of misses is recorded")
    equal(node.request("DELETE", "/schedules/declared-again/timetable").status // 100, 2, "DELETE")
    clock.set(0)
    set_back_at = time.time()
    declare("declared-again")
    for schedule in schedules:
        wait_for(lambda s=schedule: set_back_at < max(misses(s), default=0) < time.time(), f"{schedule} has a new miss")
    equal(node.stop(), 0, "exit")
