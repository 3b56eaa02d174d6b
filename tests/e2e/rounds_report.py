"""Puts the audit of rolling jobs into words: its figures, and what is known about the first problem of each kind."""

from collections.abc import Iterator

from fleet_ledger import seconds_of
from fleet_report import tally
from harness import Failure
from rounds_audit import Audit, Problem
from rounds_journal import Journal
from rounds_ledger import Grants, Round
from rounds_plan import JOB_OF, OFFSETS_S, PERIOD_S


def figures(audit: Audit, rounds: list[Round]) -> str:
    results = [record["reason"] or record["state"] for one in rounds for record in one.records.values() if record]
    return "; ".join([
        f"{len(rounds)} rounds: {tally(results)}",
        f"{sum(halt.token != 0 for halts in audit.halts.values() for halt in halts)} halts",
        f"{sum(map(len, audit.journal.resumes.values()))} resumes",
        f"faults: {tally(fault.kind for fault in audit.journal.faults)}",
    ])  # fmt: skip


def explanation(audit: Audit, problem: Problem, rounds: list[Round], log: str) -> Iterator[str]:
    """Times are in seconds after the planned instant, except in the log, which has the host's clock."""
    job, zero = problem.job, seconds_of(problem.occurrence)
    spans = [(one.began, one.ended, f"{one.kind} of {one.host or 'the service'}") for one in audit.journal.faults]
    spans += [(one.since, one.until, f"halt by {one.host}, surely until {one.surely_until - zero:+.2f}") for one in audit.halts[job.slot]]
    spans += [
        (one.began, one.ended, f"grant {one.token} of {schedule} {one.occurrence}: {one.outcome}, late: {one.late_outcome}")
        for schedule, grants in audit.grants.items() if JOB_OF[schedule].slot == job.slot for one in grants.values()
    ]  # fmt: skip
    spans += [
        (run.started, run.last_seen, f"run {run.token} on {run.host}: exit code {run.code}")
        for run in audit.journal.runs.values() if JOB_OF[run.schedule].slot == job.slot
    ]  # fmt: skip
    yield f"{job}, clocks: {OFFSETS_S}"
    yield from (str(one.records.get(problem.host, one.summaries)) for one in rounds if (one.job, one.planned_s) == (job, zero))
    for began, ended, what in sorted(spans):
        if ended >= zero - PERIOD_S / 2 and began <= zero + PERIOD_S:
            yield f"{began - zero:+7.2f} to {ended - zero:+7.2f}  {what}"
    yield from [line[:300] for line in log.splitlines() if f"schedule={job.name}" in line and problem.occurrence in line][-12:]


def judge(journal: Journal, grants: Grants, rounds: list[Round], logs: dict[str, str]) -> str:
    audit = Audit(journal, grants)
    problems = list(audit.problems(rounds))
    if not problems:
        return figures(audit, rounds)
    lines = [tally(problem.text for problem in problems), figures(audit, rounds)]
    for problem in {problem.text: problem for problem in reversed(problems)}.values():
        lines.append(f"  {problem.job.name} {problem.occurrence} on {problem.host}: {problem.text}")
        lines += [f"      {line}" for line in explanation(audit, problem, rounds, logs.get(problem.host, ""))]
    raise Failure("\n".join(lines))
