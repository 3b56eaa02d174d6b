"""Judges a firing: compares what the service says with the journal. Only a fault in the journal excuses anything."""

import math

from fleet_plan import HOSTS

KILLS = ("kill", "power_cut")
RECOVERY_S = 2.5  # a fault counts for this much longer, since a client backs off for about 2 s
REPORT_S = 3  # a holder that reaches the service for so long has reported
EXIT_S = 0.02  # from a job's last line to its exit, including the journal's 10 ms resolution
STOP_S = 1  # from an agent's SIGTERM to its jobs' stop signal
DEAD_S = 1  # a killed host stays down for at least so long
CHANCE_S = 5  # a host that could take a firing for so long in all has taken it
YIELD_S = 15  # a host whose attempt failed leaves the firing to others for so long, or for half of the remaining window
YIELD_AGAIN_S = 2  # from its second failure on


def merged(spans):
    """Spans are (from, until) in seconds."""
    result = []
    for began, ended in sorted(span for span in spans if span[0] < span[1]):
        if result and began <= result[-1][1]:
            result[-1] = (result[-1][0], max(result[-1][1], ended))
        else:
            result.append((began, ended))
    return result


def overlapping(spans, since, until):
    return [(began, ended) for began, ended in spans if began <= until and ended >= since]


def gaps(spans, since, until):
    """The parts of (since, until) that no span covers."""
    edges = [since, *(edge for span in merged(overlapping(spans, since, until)) for edge in span), until]
    return merged(zip(edges[::2], edges[1::2], strict=True))


def length(spans):
    return sum(ended - began for began, ended in merged(spans))


class Audit:
    def __init__(self, plan, journal, offsets):
        self.plan, self.journal = plan, journal
        self.offsets = dict(zip(HOSTS, offsets, strict=True))
        self.outages = self.spans_of(lambda fault: fault.host is None)
        # When a host is down or does not reach the service, or the service is down.
        self.absences = {host: self.spans_of(lambda fault, host=host: fault.host in (None, host)) for host in HOSTS}

    def spans_of(self, matches):
        return merged((fault.began, fault.ended + RECOVERY_S) for fault in self.journal.faults if matches(fault))

    def runs(self, firing):
        return self.journal.runs.get((firing.job.schedule, firing.occurrence), {})

    def problem(self, firing):
        """What is wrong with a firing; None: nothing."""
        if firing.record is None and (firing.job.revision is None or firing.attempts):
            return "the ledger has no single record of it"
        checks = (self.miscount, self.wrong_result, self.repetition, self.wrong_revision, self.missing_handover, self.untrue_record, self.loss)
        return next(filter(None, (check(firing) for check in checks)), None)

    # ---- what the faults explain ----

    def faults_during(self, grant, kinds):
        return [
            fault for fault in self.journal.faults
            if fault.kind in kinds and fault.host == grant.holder and fault.began <= grant.ended and fault.ended >= grant.began
        ]  # fmt: skip

    def was_lost(self, grant):
        """Its holder died, or was away for long enough to miss a renewal."""
        absences = overlapping(self.absences[grant.holder], grant.began, grant.ended)
        return bool(self.faults_during(grant, KILLS)) or any(ended - began >= self.plan.ttl_s / 3 for began, ended in absences)

    def was_stopped_while_exiting(self, grant, run):
        """The stop coincided with the job's last line. The exit code is 0 if the job exited between the guard's check and its signal."""
        restarts = self.faults_during(grant, ("restart",))
        return grant.outcome == "failed" and any(grant.exit_code != 0 or -EXIT_S < run.ended - fault.began < STOP_S for fault in restarts)

    def could_not_report(self, grant, run, until):
        """Between the end of its job and `until`, the holder was dead, paused or cut off."""
        if grant.outcome == "succeeded":
            return False
        if self.was_stopped_while_exiting(grant, run):
            return True
        # A kill may still count as going on when the host's new agent starts a run, but it has not hit that run.
        until = min([until, *(fault.began for fault in self.faults_during(grant, KILLS) if run.started < fault.began + DEAD_S)])
        return self.was_lost(grant) and length(gaps(self.absences[grant.holder], run.ended, until)) < REPORT_S

    def has_job_until(self, host, firing):
        """When the host began to remove the job; -inf if it had not added the job when the firing came due."""
        revision = firing.job.revision
        if revision is None:
            return math.inf
        edits = {edit.revision: edit for edit in self.journal.edits if edit.host == host}
        if revision > 0 and edits[revision].ended > self.due(host, firing):
            return -math.inf
        return edits[revision + 1].began if revision + 1 in edits else math.inf

    def died_before_declaring(self, host, firing):
        """The host added the job and was killed at once, so the service never planned this firing."""
        edits = [edit for edit in self.journal.edits if (edit.host, edit.revision) == (host, firing.job.revision)]
        return firing.record is None and any(
            edit.began <= fault.began <= self.due(host, firing) and length(gaps(self.absences[host], edit.ended, firing.planned_s)) < REPORT_S
            for edit in edits for fault in self.journal.faults if fault.host == host and fault.kind in KILLS
        )  # fmt: skip

    def due(self, host, firing):
        return firing.planned_s - self.offsets[host]

    def yield_spans(self, host, firing):
        """When the host may wait for others after its failed attempts, as docs/internals/client.md specifies. This is an upper bound:
        the wait ends early if every declarer has tried the firing, but the journal does not record declarers."""
        due = self.due(host, firing)
        failures = [grant.ended for grant in firing.attempts if grant.holder == host and self.has_failed(firing, grant)]
        spans = []
        for failed in failures:
            until = max(failed + (YIELD_AGAIN_S if spans else YIELD_S), due + YIELD_S)
            spans.append((failed, min(until, (failed + due + firing.window_s) / 2)))
        return spans

    def chance_s(self, firing, hosts):
        """For how long one of `hosts` was up, reached the service and was within the window, while the lock was free. A grant that was
        abandoned counts as free, unless a fault explains it. The time for which a failed host may yield does not count."""
        held = [
            (grant.began, grant.ended) for grant in firing.job_grants
            if grant.is_attempt or overlapping(self.absences[grant.holder], grant.began, grant.ended)
        ]  # fmt: skip
        chances = []
        for host in hosts:
            earlier, later = sorted((firing.planned_s, self.due(host, firing)))
            until = min(earlier + firing.window_s, self.has_job_until(host, firing))
            chances += gaps(self.absences[host] + held + self.yield_spans(host, firing), later, until)
        return length(chances)

    # ---- the checks ----

    def miscount(self, firing):
        holders = {grant.token: grant.holder for grant in firing.attempts}
        if any(holders.get(token) != run.holder for token, run in self.runs(firing).items()):
            return "it started without using an attempt"
        if len(holders) > firing.job.attempts:
            return "it used too many attempts"
        return "the record has another number of attempts" if firing.record and firing.record["attempts"] != len(holders) else None

    def wrong_result(self, firing):
        for grant in firing.attempts:
            run = self.runs(firing).get(grant.token)
            if "succeeded" in (grant.outcome, grant.late_outcome):
                if run is None or run.code != 0:
                    return "a success was reported for a run that did not complete"
            elif not (self.has_failed(firing, grant) or self.was_lost(grant) or self.faults_during(grant, ("restart",))):
                return "an attempt was lost without a fault"
        return None

    def has_failed(self, firing, grant):
        """The job failed by itself, and the holder reported its exit code."""
        run = self.runs(firing).get(grant.token)
        return run is not None and grant.holder in firing.job.failures and run.code not in (None, 0) and run.code == grant.exit_code

    def repetition(self, firing):
        attempts = firing.attempts
        for number, grant in enumerate(attempts):
            run = self.runs(firing).get(grant.token)
            if run is None or run.code != 0:
                continue
            if number + 1 < len(attempts):
                if run.ended > attempts[number + 1].began + EXIT_S and not self.faults_during(grant, ("pause",)):
                    return "it was granted again while a run that completed was still going on"
                if not self.could_not_report(grant, run, attempts[number + 1].began):
                    return "it ran again although the holder of a completed run could report"
            elif firing.record["state"] != "succeeded" and not self.could_not_report(grant, run, grant.ended):
                return "it is not a success although the holder of a completed run could report"
        return None

    def wrong_revision(self, firing):
        for grant in firing.attempts:
            if run := self.runs(firing).get(grant.token):
                loaded = [edit.revision for edit in self.journal.edits if edit.host == run.holder and edit.ended + 1 < grant.began]
                if run.line_revision != run.variable_revision or not firing.job.is_in(run.line_revision):
                    return "it ran with a mix of two revisions"
                if run.line_revision < max(loaded, default=0):
                    return "it ran with a revision that its host had replaced"
        return None

    def missing_handover(self, firing):
        attempts = firing.attempts
        for number, grant in enumerate(attempts):
            is_early = grant.began < self.due(grant.holder, firing) + min(YIELD_S, firing.window_s / 2) - 1
            before = attempts[:number] if is_early else attempts[:number][-1:]
            if not any(one.holder == grant.holder and one.outcome == "failed" and self.has_failed(firing, one) for one in before):
                continue
            hosts = [host for host in HOSTS if is_early or self.due(host, firing) + REPORT_S <= grant.began]
            if any(self.could_take(host, firing, grant) for host in hosts):
                return "a host that had failed got another attempt while a healthy one was up"
        return None

    def could_take(self, host, firing, grant):
        """At the time of `grant` the host was healthy and up, had the job, reached the service, and had not tried the firing."""
        if host in firing.job.failures or any(one.holder == host for one in firing.grants if one.token < grant.token):
            return False
        if any(edit.host == host and edit.revision == firing.job.revision and edit.ended > grant.began - 1 for edit in self.journal.edits):
            return False
        is_in_time = grant.began < min(self.due(host, firing) + firing.window_s - 1, self.has_job_until(host, firing))
        return is_in_time and not overlapping(self.absences[host], grant.began - 1, grant.began)

    def untrue_record(self, firing):
        record = firing.record
        if record is None:
            return None
        if record["state"] not in ("succeeded", "failed", "missed"):
            return "it is not closed"
        is_true = self.is_true_miss(firing) if record["state"] == "missed" else self.is_true_result(firing)
        return None if is_true else f"`{record['reason'] or record['state']}` is not true"

    def is_true_result(self, firing):
        record = firing.record
        grant = next((grant for grant in firing.attempts if grant.token == record["token"]), None)
        if grant is None or grant.holder != record["holder"]:
            return False
        if record["state"] == "succeeded":
            return "succeeded" in (grant.outcome, grant.late_outcome)
        match record["reason"]:
            case "exit_code":
                return self.has_failed(firing, grant) and record["exit_code"] == grant.exit_code
            case "holder_lost":
                return self.was_lost(grant)
            case "interrupted":
                return bool(self.faults_during(grant, ("restart",)))
        return False

    def is_true_miss(self, firing):
        if firing.attempts:
            return False
        match firing.record["reason"]:
            case "service_down":
                return bool(overlapping(self.outages, firing.planned_s, firing.planned_s + 1))
            case "could_not_start":
                return any(overlapping(self.absences[grant.holder], grant.began, grant.ended) for grant in firing.grants)
            case "previous_running":
                others = [(grant.began, grant.ended) for grant in firing.job_grants if grant.occurrence != firing.occurrence]
                return bool(overlapping(others, firing.planned_s - max(self.offsets.values()), firing.planned_s + firing.window_s))
            case "nobody_asked":  # also after a returned grant
                return self.chance_s(firing, HOSTS) < CHANCE_S
        return False

    def loss(self, firing):
        record = firing.record or {"state": "missed", "reason": None}
        if record["state"] == "succeeded" or len(firing.attempts) == firing.job.attempts:
            return None
        if firing.job.attempts == 1 and (record["reason"] == "previous_running" or firing.grants):
            return None  # with a single attempt, hosts wait neither for another firing nor for long for another host
        healthy = [host for host in HOSTS if host not in firing.job.failures]
        hosts = [host for host in healthy or HOSTS if not self.died_before_declaring(host, firing)]
        if self.chance_s(firing, hosts) >= CHANCE_S:
            return "it was lost although attempts remained and a host could run it"
        return None
