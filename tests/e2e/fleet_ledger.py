"""What the service says about a fleet's firings: their records in the ledger, and the grants for them."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import datetime
import itertools
import math
import threading
import time

from fleet_plan import Job
from fleet_service import request

TRIGGER_WINDOW_S = 3600


def seconds_of(instant):
    return datetime.datetime.fromisoformat(instant).timestamp()


def occurrence_of(planned_s):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(planned_s))


@dataclasses.dataclass(frozen=True)
class Grant:
    token: int
    holder: str
    occurrence: str
    began: float
    ended: float
    outcome: str
    late_outcome: str | None
    exit_code: int | None

    @property
    def is_attempt(self):
        return "abandoned" not in (self.outcome, self.late_outcome)


@dataclasses.dataclass(frozen=True)
class Firing:
    job: Job
    occurrence: str
    planned_s: float
    window_s: int
    record: dict | None
    job_grants: list[Grant]  # of all its job's firings, oldest first

    @property
    def is_trigger(self):
        return self.occurrence.startswith("trigger-")

    @property
    def grants(self):
        return [grant for grant in self.job_grants if grant.occurrence == self.occurrence]

    @property
    def attempts(self):
        return [grant for grant in self.grants if grant.is_attempt]


def record_of(records, planned_s):
    """The one record of the ledger that covers a planned firing. A record of its own overrides a gap's."""
    own = [record for record in records if record["count"] == 1 and record["occurrence"] == occurrence_of(planned_s)]
    gaps = [
        record for record in records
        if record["count"] > 1 and seconds_of(record["first_planned_at"]) <= planned_s <= seconds_of(record["planned_at"])
    ]  # fmt: skip
    found = own or gaps
    return found[0] if len(found) == 1 else None


def recent_grants(cluster, schedule):
    """By token."""
    return {
        run["token"]: Grant(
            run["token"], run["holder"], run["occurrence"], seconds_of(run["acquired_at"]),
            seconds_of(run["ended_at"]) if run["ended_at"] else math.inf, run["outcome"], run["late_outcome"], run.get("exit_code"),
        )
        for run in request(cluster, "GET", f"/schedules/{schedule}/runs").json["runs"]
    }  # fmt: skip


class Ledger:
    def __init__(self, plan, cluster, since_s, lag_s):
        """`lag_s`: how far the slowest clock is behind."""
        self.plan, self.cluster, self.since_s, self.lag_s = plan, cluster, since_s, lag_s
        self.grants = collections.defaultdict(dict)  # schedule to token to Grant

    def read_grants(self, job):
        self.grants[job.schedule] |= recent_grants(self.cluster, job.schedule)

    @contextlib.contextmanager
    def collecting_grants(self):
        """Reads each job's about once a period, since the service retains only 16."""
        jobs, is_done = self.plan.jobs(), threading.Event()

        def collect():
            for job in itertools.cycle(jobs):
                if is_done.wait(self.plan.period_s / len(jobs)):
                    return
                self.read_grants(job)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            collecting = pool.submit(collect)
            try:
                yield
            finally:
                is_done.set()
            collecting.result()

    def firings(self, job):
        """Those of the plan's rounds, and the triggers."""
        records = request(self.cluster, "GET", f"/schedules/{job.schedule}/firings").json.get("firings", [])
        self.read_grants(job)
        grants = [grant for _, grant in sorted(self.grants[job.schedule].items())]
        planned = [
            Firing(job, occurrence_of(planned_s), planned_s, self.plan.period_s, record_of(records, planned_s), grants)
            for planned_s in self.plan.planned(job, self.since_s)
        ]
        triggers = [record for record in records if record.get("trigger")]
        return planned + [Firing(job, one["occurrence"], seconds_of(one["planned_at"]), TRIGGER_WINDOW_S, one, grants) for one in triggers]

    def is_final(self, firing, read_at):
        record = firing.record or {"state": None, "reason": None}
        if any(grant.outcome == "running" for grant in firing.grants):
            return False
        if record["state"] == "succeeded" or (record["reason"] == "exit_code" and record["attempts"] == firing.job.attempts):
            return True
        is_closed = record["state"] in ("missed", "failed") or (firing.record is None and firing.job.revision is not None)
        is_unchanged = all(grant.ended < read_at for grant in firing.grants)
        return is_closed and is_unchanged and read_at > firing.planned_s + self.plan.period_s + self.lag_s + 1

    def settled_firings(self):
        """Waits until no host can start any of them any more. What is still open long after that is returned as it is."""
        deadline = self.since_s + (self.plan.rounds + 1) * self.plan.period_s + self.lag_s + 2 * self.plan.ttl_s + 30
        settled, jobs = [], self.plan.jobs()
        while jobs:
            unsettled = []
            for job in jobs:
                read_at = time.time()
                firings = self.firings(job)
                if read_at > deadline or all(self.is_final(firing, read_at) for firing in firings):
                    settled += firings
                else:
                    unsettled.append(job)
            jobs = unsettled
            time.sleep(self.plan.period_s / 40 if jobs else 0)
        return settled
