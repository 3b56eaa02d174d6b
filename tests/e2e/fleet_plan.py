"""What a fleet runs: its jobs in each revision of the configuration, and the hosts on which they fail."""

import dataclasses
import math

from fleet_journal import job_line

HOSTS = tuple(f"host-{number}" for number in range(5))
ATTEMPTS = 3
DEFAULT_TTL_S = 60
DEFAULTS_EVERY = 6  # one job in so many has no `attempts`
# By job, the hosts on which it fails. With skewed clocks, the hosts ask in the order of their numbers.
BROKEN_HOSTS = ((0,), (0, 1), (2, 4), (0, 3), (1, 3), (0, 2), (0, 4), (0, 1, 2, 3, 4))
FAILURES = ("false", "sleep 0.5; (exit 3)", "/dev/null", "/dev/null/missing")  # end with 1, 3, 126 and 127


@dataclasses.dataclass(frozen=True)
class Job:
    schedule: str
    phase_s: int
    attempts: int
    failures: dict[str, str]  # host to the line that it runs instead of the job
    revision: int | None  # the only one that has the job; None: all

    def is_in(self, revision):
        return self.revision in (None, revision)


@dataclasses.dataclass(frozen=True)
class Plan:
    """Each round lasts a period, and rolls out a new revision."""

    lasting_jobs: int
    passing_jobs: int  # that each revision adds, and the next one removes
    broken_among: int  # of so many jobs, one fails on each entry of BROKEN_HOSTS; a prime, so that all kinds of jobs do
    period_s: int  # divides a minute, or is whole minutes that divide an hour
    rounds: int
    fault_gap_s: float
    trigger_gap_s: float
    ttl_s: int = DEFAULT_TTL_S
    job_seconds: float = 0.6

    def jobs(self):
        passing = [revision for revision in range(self.rounds + 1) for _ in range(self.passing_jobs)]
        return [self._job(number, revision) for number, revision in enumerate([None] * self.lasting_jobs + passing)]

    def _job(self, number, revision):
        entry = number % self.broken_among
        broken = BROKEN_HOSTS[entry] if entry < len(BROKEN_HOSTS) else ()
        failures = {HOSTS[host]: FAILURES[(number + host) % len(FAILURES)] for host in broken}
        attempts = ATTEMPTS if (number + 1) % DEFAULTS_EVERY else 1
        return Job(f"job-{number}", number * 7 % self.period_s, attempts, failures, revision)

    def cron(self, job):
        if self.period_s < 60:
            return f"{job.phase_s}/{self.period_s} * * * * *"
        return f"{job.phase_s % 60} {job.phase_s // 60}/{self.period_s // 60} * * * *"

    def planned(self, job, since_s):
        first = since_s + (job.phase_s - since_s) % self.period_s
        return range(first, first + self.rounds * self.period_s, self.period_s)

    def configuration(self, revision):
        defaults = {"shell": job_line(revision, self.job_seconds), "environment": {"REVISION": str(revision)}}
        if self.ttl_s != DEFAULT_TTL_S:
            defaults |= {"ttl": f"{self.ttl_s}s", "margin": "200ms"}
        jobs = [
            {"schedule": job.schedule, "cron": self.cron(job), **({"attempts": job.attempts} if job.attempts > 1 else {})}
            for job in self.jobs()
            if job.is_in(revision)
        ]
        return {"listen": "off", "log_level": "debug", "defaults": defaults, "jobs": jobs}


def long_plan(firings):
    """At least so many firings have `attempts`, and no other setting. A round has up to 1,250 of them."""
    rounds = math.ceil(firings / 1250)
    jobs = math.ceil(firings / rounds / (DEFAULTS_EVERY - 1)) * DEFAULTS_EVERY
    return Plan(jobs, passing_jobs=12, broken_among=29, period_s=120, rounds=rounds, fault_gap_s=5, trigger_gap_s=5)
