"""Judges the runs and rounds of rolling jobs. Halts are derived from the runs, and never read from the service.

No check expects a speed. A host is blamed for a miss only if its canary shows that it ran jobs while the slot was free.
"""

import collections
import dataclasses
import math
from collections.abc import Iterator

from fleet_audit import RECOVERY_S, gaps, merged, overlapping
from fleet_ledger import Grant, occurrence_of, seconds_of
from fleet_plan import HOSTS
from rounds_journal import Journal, Run, Span
from rounds_ledger import Grants, Json, Round
from rounds_plan import JOB_OF, OFFSETS_S, TTL_S, WINDOW_S, Job

SLACK_S = 0.1  # between times of the journal, the test and the service
CHANCE_S = 4  # longer than an agent backs off in a window, and two periods of the canary
TURN_HOLD_S = 5  # a free slot is kept so long for a host with an older last start
SILENCE_S = 15  # a host that is away for less is not down: the time-out is 30 s, and a heartbeat is sent every 10 s


@dataclasses.dataclass(frozen=True)
class Problem:
    text: str
    job: Job
    host: str
    occurrence: str


@dataclasses.dataclass(frozen=True)
class Halt:
    """It lasted at least until `surely_until`, and at most until `until`."""

    host: str
    since: float
    surely_until: float
    until: float
    token: int = 0  # of the attempt that caused it; 0: the host was down


def has_succeeded(grant: Grant) -> bool:
    return "succeeded" in (grant.outcome, grant.late_outcome)


class Audit:
    def __init__(self, journal: Journal, grants: Grants) -> None:
        self.journal, self.grants = journal, grants
        self.absences = {
            host: merged((fault.began, fault.ended + RECOVERY_S) for fault in journal.faults if fault.host in (None, host))
            for host in (None, *HOSTS)
        }  # None: the service's
        self.taken: dict[str, list[Span]] = collections.defaultdict(list)  # by slot: when it was held or in its pause
        self.halts: dict[str, list[Halt]] = collections.defaultdict(list)  # by slot
        for schedule, job in JOB_OF.items():
            own = [grant for _, grant in sorted(grants[schedule].items())]
            self.taken[job.slot] += [(grant.began, grant.ended + job.pause_ms / 1000) for grant in own]
            if job.halts:
                self.halts[job.slot] += [*self.halts_by_failure(job, own), *self.halts_by_silence(schedule.partition("@")[2])]

    def halts_by_failure(self, job: Job, grants: list[Grant]) -> Iterator[Halt]:
        """The service does not say when a late success arrived, so only its earliest time is known."""
        for grant in grants:
            if grant.outcome in ("succeeded", "abandoned"):
                continue
            ends = [span for span in self.journal.resumes[job.name] if span[1] >= grant.ended - SLACK_S]
            ends = [(sent, answered if sent > grant.ended else math.inf) for sent, answered in ends]
            ends += [
                (later.ended, later.ended if later.outcome == "succeeded" else math.inf)
                for later in grants if later.token >= grant.token and has_succeeded(later)
            ]  # fmt: skip
            earliest, latest = zip((math.inf, math.inf), *ends, strict=True)
            yield Halt(grant.holder, grant.ended, min(earliest), min(latest), grant.token)

    def halts_by_silence(self, member: str) -> Iterator[Halt]:
        for began, ended in self.absences.get(member, []):
            if ended - began > SILENCE_S:
                yield Halt(member, began + SILENCE_S, -math.inf, ended)
        for fault in self.journal.faults:
            if (fault.kind, fault.host) == ("down", member):
                yield Halt(member, fault.began, fault.ended, fault.ended)

    def problems(self, rounds: list[Round]) -> Iterator[Problem]:
        last_runs: dict[str, Run] = {}  # by slot: the one that was seen last, of those that nothing excuses
        for _, run in sorted(self.journal.runs.items()):
            job = JOB_OF[run.schedule]
            texts = (self.overlap(last_runs.get(job.slot), run), self.wrong_start(run))
            yield from (Problem(text, job, run.host, run.occurrence) for text in texts if text)
            if not self.was_stopped_beyond_lock(run):
                last_runs[job.slot] = max(last_runs.get(job.slot, run), run, key=lambda one: one.last_seen)
        for one in rounds:
            verdicts = [(host, self.wrong_record(one.job, host, one.planned_s, one.records[host])) for host in HOSTS]
            verdicts.append(("all hosts", wrong_summary(one)))
            yield from (Problem(text, one.job, host, occurrence_of(one.planned_s)) for host, text in verdicts if text)

    # ---- runs ----

    def was_stopped_beyond_lock(self, run: Run) -> bool:
        grant = self.grants[run.schedule].get(run.token)
        pauses = [(fault.began, fault.ended) for fault in self.journal.faults if (fault.kind, fault.host) == ("pause", run.host)]
        return grant is not None and grant.outcome == "expired" and bool(overlapping(pauses, grant.began, grant.ended))

    @staticmethod
    def overlap(earlier: Run | None, run: Run) -> str | None:
        if earlier is None:
            return None
        if run.started < earlier.last_seen:
            return "it overlaps another run"
        is_early = run.started < earlier.last_seen + JOB_OF[earlier.schedule].pause_ms / 1000 - SLACK_S
        return "it started during the pause" if is_early else None

    def wrong_start(self, run: Run) -> str | None:
        grant = self.grants[run.schedule].get(run.token)
        if grant is None or not grant.is_attempt or (grant.holder, grant.occurrence) != (run.host, run.occurrence):
            return "it started without using an attempt"
        if run.started < seconds_of(run.occurrence) - max(OFFSETS_S[run.host], 0) - SLACK_S:
            return "it started before its window"
        for halt in self.halts[JOB_OF[run.schedule].slot]:
            is_later = run.token > halt.token if halt.token else grant.began > halt.since + SLACK_S
            if halt.host != run.host and is_later and grant.began < halt.surely_until - SLACK_S:
                return "it started during a halt" if halt.token else "it started while a member was down"
        return None

    # ---- records ----

    def wrong_record(self, job: Job, host: str, planned_s: int, record: Json | None) -> str | None:
        if record is None:
            return "the ledger has no single record of it"
        occurrence = occurrence_of(planned_s)
        grants = [grant for grant in self.grants[job.schedule(host)].values() if grant.occurrence == occurrence]
        attempts = [grant for grant in grants if grant.is_attempt]
        if len(attempts) > 1:
            return "it had several attempts"
        if record["attempts"] != len(attempts):
            return "the record has another number of attempts"
        if not attempts and self.had_chance(host, planned_s, self.taken[job.slot] + self.kept(host, planned_s) + self.halted(job, host)):
            return "a healthy host did not run although the slot was free"
        is_true = self.is_true_result(record, attempts[0]) if attempts else self.is_true_miss(record, job, host, planned_s, grants)
        return None if is_true else f"`{record['reason'] or record['state']}` is not true"

    def kept(self, host: str, planned_s: int) -> list[Span]:
        """When the slot may have been kept for another host, which was away and so did not ask."""
        asked = planned_s - OFFSETS_S[host]
        is_away = any(overlapping(self.absences[other], asked, asked + TURN_HOLD_S) for other in HOSTS if other != host)
        return [(asked, asked + TURN_HOLD_S)] if is_away else []

    def halted(self, job: Job, host: str) -> list[Span]:
        """When a halt may have kept the host out."""
        return [(halt.since, halt.until) for halt in self.halts[job.slot] if halt.host != host]

    def had_chance(self, host: str, planned_s: int, obstacles: list[Span]) -> bool:
        """The host ran two canaries in a stretch without fault or obstacle, inside the window by its clock and the service's."""
        earlier, later = sorted((planned_s, planned_s - OFFSETS_S[host]))
        return any(
            until - since >= CHANCE_S and sum(since <= due and ran <= until - 1 for due, ran in self.journal.canaries[host]) >= 2
            for since, until in gaps(self.absences[host] + obstacles, later, earlier + WINDOW_S)
        )

    def is_true_result(self, record: Json, grant: Grant) -> bool:
        run = self.journal.runs.get(grant.token)
        code = run.code if run else None
        if (record["token"], record["holder"]) != (grant.token, grant.holder):
            return False
        if has_succeeded(grant):
            return (record["state"], code) == ("succeeded", 0)
        match record["state"], record["reason"]:
            case "failed", "exit_code":
                return code not in (None, 0) and code == record["exit_code"]
            case "failed", "holder_lost":
                missed_renewal = grant.ended - grant.began >= TTL_S / 3  # a busy machine needs no fault for that
                return missed_renewal or bool(overlapping(self.absences[grant.holder], grant.began, grant.ended))
            case "failed", "interrupted":
                return any((one.kind, one.host) == ("stop", grant.holder) and one.began <= grant.ended + SLACK_S for one in self.journal.faults)
        return False

    def is_true_miss(self, record: Json, job: Job, host: str, planned_s: int, grants: list[Grant]) -> bool:
        window = (planned_s - max(OFFSETS_S[host], 0) - SLACK_S, planned_s + WINDOW_S + SLACK_S)
        own = [(grant.began, grant.ended) for grant in self.grants[job.schedule(host)].values()]
        causes = {
            "halted": self.halted(job, host),
            "group_full": self.taken[job.slot] + self.kept(host, planned_s),
            "previous_running": own,
            "service_down": [(began - RECOVERY_S, ended) for began, ended in self.absences[None]],  # the test may notice it late
            "could_not_start": [window] if grants else [],
        }
        if record["state"] != "missed":
            return False
        if record["reason"] == "nobody_asked":
            return not self.had_chance(host, planned_s, own)
        return bool(overlapping(causes.get(record["reason"], []), *window))


def wrong_summary(one: Round) -> str | None:
    """/rounds must agree with the hosts' ledgers."""
    if len(one.summaries) != 1 or sorted(entry["host"] for entry in one.summaries[0]["hosts"]) != sorted(HOSTS):
        return "/rounds does not list each host once"
    summary = one.summaries[0]
    for entry in summary["hosts"]:
        record = one.records[entry["host"]] or {}
        if any(entry[key] != record.get(key) for key in ("state", "reason", "attempts", "holder", "token", "exit_code")):
            return "/rounds differs from a host's ledger"
    states = collections.Counter(entry["state"] for entry in summary["hosts"])
    expected = {
        "occurrence": occurrence_of(one.planned_s),
        "state": next((state for state in ("failed", "missed") if states[state]), "succeeded"),
        "total": len(HOSTS),
        **{state: states[state] for state in ("succeeded", "failed", "missed", "running", "waiting", "skipped")},
    }
    is_right = expected.items() <= summary.items() and summary["text"].startswith(f"{states['succeeded']} of {len(HOSTS)}")
    return None if is_right else "/rounds has wrong totals"
