"""Five agents and three nodes take rolling jobs through rounds under faults. The jobs' own journal judges the service."""

import contextlib
import math
import pathlib
import time
from collections.abc import Iterator

import harness
import marks
from fleet import Member
from fleet_journal import Fault
from fleet_link import Link
from fleet_plan import HOSTS
from fleet_service import noting_stalls, request
from harness import Cluster, equal, unique, wait_for
from rounds_faults import PATIENCE_S, Faults
from rounds_journal import Journal
from rounds_ledger import collecting_grants, read_rounds
from rounds_plan import JOB_OF, JOBS, MARGIN_MS, OFFSETS_S, PERIOD_S, configuration
from rounds_report import judge


def wait_declared(cluster: Cluster, schedule: str) -> None:
    wait_for(lambda: request(cluster, "GET", f"/schedules/{schedule}/timetable").status == 200, f"{schedule} is declared", PATIENCE_S)


@contextlib.contextmanager
def running_hosts(cluster: Cluster, journal: Journal) -> Iterator[dict[str, Member]]:
    """The host with the old file starts last, since nothing restricts it before a member has declared the job."""
    for job in JOBS:
        equal(request(cluster, "PUT", f"/schedules/{job.name}", {"safety_margin_ms": MARGIN_MS}).status, 200, "the policy")
    with contextlib.ExitStack() as stack:
        hosts = {}
        for name in HOSTS:
            host = Member(name, stack.enter_context(contextlib.closing(Link(cluster.nodes))), OFFSETS_S[name], journal)
            host.configure(configuration(name))
            hosts[name] = stack.enter_context(host)
            for job in JOBS:
                wait_declared(cluster, job.schedule(name))
        yield hosts


def wait_recovered(journal: Journal) -> None:
    """Every halt ends without an operator."""
    known = len(journal.update())

    def have_succeeded() -> bool:
        runs = [run for run in journal.update()[known:] if run.code == 0]
        hosts = [{run.host for run in runs if JOB_OF[run.schedule] == job} for job in JOBS]
        return min(map(len, hosts)) > 1 and set().union(*hosts) == set(HOSTS)

    wait_for(have_succeeded, "since the last fault, each job has succeeded on two hosts, and each host once", PATIENCE_S, pause=0.1)


def drive(least_rounds: int) -> str:
    journal = Journal(pathlib.Path(harness.ROOT, unique("journal")))
    with Cluster() as cluster, noting_stalls(cluster.start(), journal), running_hosts(cluster, journal) as hosts:
        since_s = math.ceil(time.time() + max(OFFSETS_S.values()))
        until_s = since_s + math.ceil(least_rounds / len(JOBS)) * PERIOD_S
        with collecting_grants(cluster) as grants:
            faults = Faults(cluster, hosts, journal, since_s)
            faults.inject_each_kind()
            faults.inject_at_random(until_s)
            wait_recovered(journal)
            until_s = max(until_s, int(time.time()) - PERIOD_S)
            for host in hosts.values():
                journal.faults.append(Fault("stop", host.name, time.time(), math.inf))
                host.stop()
        rounds = list(read_rounds(cluster, since_s, until_s))
    journal.update()
    return judge(journal, grants, rounds, {name: host.log for name, host in hosts.items()})


@marks.takes(75)
@marks.long
def test_each_kind_of_fault() -> str:
    return drive(30)


@marks.long
@marks.takes(1700)
def test_1000_rounds() -> str:
    return drive(1000)
