"""Five agents and three nodes under faults, edits and triggers: every firing runs once, or the ledger truly says why not."""

import contextlib
import os
import pathlib
import time

import fleet_report
import harness
import marks
from fleet import Member
from fleet_audit import Audit
from fleet_faults import Faults
from fleet_journal import Journal
from fleet_ledger import Ledger
from fleet_link import Link
from fleet_plan import DEFAULT_TTL_S, HOSTS, Plan, long_plan
from fleet_service import noting_stalls, request
from harness import Cluster, Failure, equal, unique, wait_for

MARKS = (marks.unsanitized,)

EQUAL = (0, 0, 0, 0, 0)
SKEWED = (10, 5, 0, -5, -10)
SHORT = Plan(lasting_jobs=24, passing_jobs=3, broken_among=11, period_s=20, rounds=1, fault_gap_s=2, trigger_gap_s=3, ttl_s=5)
LONG = long_plan(int(os.environ.get("BATON_FLEET_FIRINGS", "10000")))


def declarers(cluster, schedule):
    return request(cluster, "GET", f"/schedules/{schedule}/timetable").json.get("declarers", [])


@contextlib.contextmanager
def running_fleet(cluster, journal, configuration, offsets, jobs):
    with contextlib.ExitStack() as stack:
        hosts = []
        for name, offset_s in zip(HOSTS, offsets, strict=True):
            host = Member(name, stack.enter_context(contextlib.closing(Link(cluster.nodes))), offset_s, journal)
            host.configure(configuration)
            for job in jobs:
                if name in job.failures:
                    (host.failures / job.schedule).write_text(job.failures[name], encoding="utf-8")
            hosts.append(host)
        for host in hosts:
            stack.enter_context(host)
        for job in configuration["jobs"]:
            wait_for(lambda job=job: len(declarers(cluster, job["schedule"])) == len(hosts), "all hosts declare", 120)
        yield hosts


def new_journal():
    return Journal(pathlib.Path(harness.ROOT, unique("journal")))


def allow_short_locks(cluster, jobs):
    for job in jobs:
        equal(request(cluster, "PUT", f"/schedules/{job.schedule}", {"safety_margin_ms": 200}).status, 200, "the policy")


def judge(audit, firings, hosts):
    figures = fleet_report.figures(audit, firings)
    if wrong := [(firing, problem) for firing in firings if (problem := audit.problem(firing))]:
        raise Failure(f"{fleet_report.failure(audit, wrong, {host.name: host.log for host in hosts})}\n  {figures}")
    triggers = sorted((firing.job.schedule, firing.occurrence) for firing in firings if firing.is_trigger)
    equal(triggers, sorted(audit.journal.triggers), "the triggers in the ledger")
    return figures


def drive(plan, offsets):
    journal, jobs = new_journal(), plan.jobs()
    with Cluster(default_timing=True) as cluster:
        cluster.start()
        if plan.ttl_s != DEFAULT_TTL_S:
            allow_short_locks(cluster, jobs)
        with running_fleet(cluster, journal, plan.configuration(0), offsets, jobs) as hosts:
            since_s = int(time.time()) + max(offsets) + 2
            ledger = Ledger(plan, cluster, since_s, -min(offsets))
            with noting_stalls(cluster, journal):
                with ledger.collecting_grants():
                    Faults(plan, cluster, hosts, journal).inject(since_s, since_s + plan.rounds * plan.period_s - max(offsets))
                firings = ledger.settled_firings()
            journal.update()
            figures = judge(Audit(plan, journal, offsets), firings, hosts)
            for job in jobs:
                if not job.is_in(plan.rounds):
                    wait_for(lambda job=job: not declarers(cluster, job.schedule), f"all hosts withdraw the removed {job.schedule}")
            return figures


@marks.takes(45)
@marks.long
def test_faults_with_equal_clocks():
    return drive(SHORT, EQUAL)


@marks.takes(55)
@marks.long
def test_faults_with_clocks_10_s_ahead_and_behind():
    return drive(SHORT, SKEWED)


@marks.long
@marks.takes(1200)
def test_10000_firings_with_equal_clocks():
    return drive(LONG, EQUAL)


@marks.long
@marks.takes(1200)
def test_10000_firings_with_clocks_10_s_ahead_and_behind():
    return drive(LONG, SKEWED)
