"""What the service says about the rolling jobs of test_rounds.py: their grants, their ledgers and their rounds."""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import threading
from collections.abc import Iterator
from typing import Any

from fleet_ledger import Grant, occurrence_of, recent_grants, record_of
from fleet_plan import HOSTS
from fleet_service import request
from harness import Cluster, equal, wait_for
from rounds_plan import JOB_OF, JOBS, PERIOD_S, Job

Json = dict[str, Any]
Grants = dict[str, dict[int, Grant]]  # by schedule and token


@dataclasses.dataclass(frozen=True)
class Round:
    job: Job
    planned_s: int
    records: dict[str, Json | None]  # by host, from its own ledger
    summaries: list[Json]  # from /rounds


def read_list(cluster: Cluster, schedule: str, name: str, query: str) -> list[Json]:
    response = request(cluster, "GET", f"/schedules/{schedule}/{name}?{query}")
    equal(response.status, 200, repr(response))
    return response.json[name]


@contextlib.contextmanager
def collecting_grants(cluster: Cluster) -> Iterator[Grants]:
    """Reads each schedule's about once a period, since the service retains only 16, and at the end when none is running."""
    grants: Grants = {schedule: {} for schedule in JOB_OF}
    is_done = threading.Event()

    def collect() -> None:
        for schedule in itertools.cycle(grants):
            if is_done.wait(PERIOD_S / len(grants)):
                return
            grants[schedule] |= recent_grants(cluster, schedule)

    def have_ended() -> bool:
        for schedule, known in grants.items():
            known.update(recent_grants(cluster, schedule))
        return all(grant.outcome != "running" for known in grants.values() for grant in known.values())

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        collecting = pool.submit(collect)
        try:
            yield grants
        finally:
            is_done.set()
        collecting.result()
    wait_for(have_ended, "all grants have ended", pause=0.2)


def closed_records(cluster: Cluster, schedule: str, planned: range) -> list[Json]:
    def closed() -> list[Json] | None:
        records = read_list(cluster, schedule, "firings", "limit=256")
        states = {record["state"] for planned_s in planned if (record := record_of(records, planned_s))}
        return records if record_of(records, planned[-1]) and not states & {"open", "running"} else None

    return wait_for(closed, f"the firings of {schedule} up to {occurrence_of(planned[-1])} are closed", pause=0.2)


def read_rounds(cluster: Cluster, since_s: int, until_s: int) -> Iterator[Round]:
    """The agents must have stopped, so that no late report changes a record between two reads."""
    for job in JOBS:
        planned = job.planned(since_s, until_s)
        ledgers = {host: closed_records(cluster, job.schedule(host), planned) for host in HOSTS}
        for planned_s in planned:
            records = {host: record_of(ledgers[host], planned_s) for host in HOSTS}
            yield Round(job, planned_s, records, read_list(cluster, job.name, "rounds", f"occurrence={occurrence_of(planned_s)}"))
