"""Puts the audit of a fleet into words: its figures, and all that is known about a wrong firing."""

import collections
import itertools
import re

from fleet_plan import HOSTS

EXPLAINED = 6  # wrong firings


def tally(things):
    return ", ".join(f"{count} {thing}" for thing, count in collections.Counter(things).most_common()) or "none"


def result_of(firing):
    record = firing.record
    if record["state"] == "succeeded":
        return "succeeded"
    if len(firing.job.failures) == len(HOSTS):
        return "without a healthy host"
    if firing.job.attempts == 1:
        return record["reason"]
    return f"{record['reason']} with {'no attempt' if record['attempts'] == firing.job.attempts else 'no time'} left"


def kind_of(firing):
    if firing.is_trigger:
        return "triggers"
    if firing.job.revision is not None:
        return "of added and removed jobs"
    return "with attempts" if firing.job.attempts > 1 else "with the defaults"


def figures(audit, firings):
    results = collections.defaultdict(list)
    for firing in firings:
        if firing.record is not None:
            results[kind_of(firing)].append(result_of(firing))
    takeovers = [
        "after a failure" if audit.has_failed(firing, first) else "after a fault"
        for firing in firings
        for first, second in itertools.pairwise(firing.attempts)
        if first.holder != second.holder
    ]
    repeated = sum(sum(run.code == 0 for run in audit.runs(firing).values()) > 1 for firing in firings)
    return "; ".join([
        *(f"{len(seen)} {kind}: {tally(seen)}" for kind, seen in results.items()),
        f"takeovers: {tally(takeovers)}",
        f"{repeated} completed twice",
        f"faults: {tally(fault.kind for fault in audit.journal.faults)}",
        f"{len(audit.journal.edits)} reloads",
    ])  # fmt: skip


def explanation(audit, firing, logs):
    """Times are in seconds after the planned instant, except in the logs, which have each host's clock."""
    job, zero = firing.job, firing.planned_s
    since, until = zero - 15, zero + audit.plan.period_s + 15
    spans = [(one.began, one.ended, f"{one.kind} of {one.host or 'the service'}") for one in audit.journal.faults]
    spans += [(one.began, one.ended, f"{one.host} loads revision {one.revision}") for one in audit.journal.edits]
    spans += [
        (one.began, one.ended, f"grant {one.token} of {one.occurrence} to {one.holder}: {one.outcome}, late: {one.late_outcome}, exit code {one.exit_code}")
        for one in firing.job_grants
    ]
    spans += [
        (run.started, run.ended or run.started, f"run {token} on {run.holder}, revisions {run.line_revision} and {run.variable_revision}: exit code {run.code}")
        for token, run in audit.runs(firing).items()
    ]
    yield f"{job}, clocks: {audit.offsets}"
    yield f"record: {firing.record}"
    yield from (f"{began - zero:+7.2f} to {ended - zero:+7.2f}  {what}" for began, ended, what in sorted(spans) if ended >= since and began <= until)
    for host, log in logs.items():
        lines = re.findall(rf"^.*\bschedule={job.schedule}\b.*$", log, re.MULTILINE)
        yield from [f"{host}: {line[:300]}" for line in lines if firing.occurrence in line][-12:]


def failure(audit, wrong, logs):
    """`wrong` has pairs of a firing and its problem. Each kind of problem is explained before any is explained twice."""
    seen, ranked = collections.Counter(), []
    for firing, problem in wrong:
        seen[problem] += 1
        ranked.append((seen[problem], problem, firing))
    lines = [f"{len(wrong)} firings are wrong: {dict(seen)}"]
    for _, problem, firing in sorted(ranked, key=lambda entry: entry[0])[:EXPLAINED]:
        lines.append(f"  {firing.job.schedule} {firing.occurrence}: {problem}")
        lines += [f"      {line}" for line in explanation(audit, firing, logs)]
    return "\n".join(lines)
