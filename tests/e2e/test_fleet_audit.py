"""The audit of the fleet test rejects made-up histories that are wrong, and accepts them once a fault explains them."""

import pathlib

import harness
import marks
from fleet_audit import CHANCE_S, RECOVERY_S, Audit
from fleet_journal import Edit, Fault, Journal, Run
from fleet_ledger import Firing, Grant
from fleet_plan import Job, long_plan
from harness import check, equal, unique

MARKS = (marks.unsanitized,)

JOB = Job("job", 0, 3, {"host-0": "false"}, None)


def journal_of(faults, edits):
    journal = Journal(pathlib.Path(harness.ROOT, unique("journal")))
    journal.faults, journal.edits = list(faults), list(edits)
    return journal


def problem(result, *attempts, job=JOB, faults=(), edits=(), blocked_until=None):
    """Of a firing at second 0 with a window of 120 s. An attempt is (host, from, until, outcome, the job's exit code)."""
    journal = journal_of(faults, edits)
    grants = [Grant(0, "host-4", "earlier", -1, blocked_until, "expired", None, None)] if blocked_until else []
    record = {"state": "missed", "reason": result, "attempts": 0}
    for token, (host, began, ended, outcome, code) in enumerate(attempts, 1):
        grants.append(Grant(token, host, "now", began, ended, outcome, None, None if outcome == "expired" else code))
        if outcome != "abandoned":
            journal.runs["job", "now"][token] = Run(host, began + 0.2, 0, 0, None if code is None else began + 0.5, code)
            record |= {"state": "failed", "attempts": record["attempts"] + 1, "token": token, "holder": host, "exit_code": code}
    if result == "succeeded":
        record |= {"state": result, "reason": None}
    return Audit(long_plan(1), journal, (0, 0, 0, 0, 0)).problem(Firing(job, "now", 0, 120, record, grants))


def rejects(found, words):
    check(found is not None and words in found, f"the audit says {found!r} instead of {words!r}")


def away(hosts, began, ended):
    return [Fault("black_hole", f"host-{number}", began, ended) for number in hosts]


def test_a_lost_firing():
    failure = ("host-0", 0, 1, "failed", 1)
    rejects(problem("exit_code", failure), "attempts remained")
    rejects(problem("exit_code", failure, faults=away((1, 2, 3), 0, 120)), "attempts remained")
    equal(problem("exit_code", failure, faults=away((1, 2, 3, 4), 0, 120)), None, "without a healthy host")
    rejects(problem("exit_code", failure, faults=away((1, 2, 3, 4), 7, 120)), "attempts remained")  # only host-0 yields
    rejects(problem("previous_running", blocked_until=59), "attempts remained")
    deaths = [("host-1", 0, 60, "expired", None), ("host-2", 60, 120, "expired", None)]
    kills = [Fault("kill", "host-1", 0.1, 70), Fault("kill", "host-2", 60.1, 130)]
    equal(problem("holder_lost", *deaths, faults=kills), None, "lost attempts used up the window")
    rejects(problem("holder_lost", *deaths, faults=kills[:1]), "without a fault")


def test_a_missing_handover():
    attempts = [("host-0", 20, 21, "failed", 1), ("host-0", 22, 23, "failed", 1), ("host-1", 40, 41, "succeeded", 0)]
    rejects(problem("succeeded", *attempts), "healthy one was up")
    equal(problem("succeeded", *attempts, faults=away((1, 2, 3, 4), 10, 30)), None, "the others were cut off")
    restart, outage = Fault("power_cut", "host-0", 21.1, 21.9), Fault("quorum", None, 22.1, 22.9)
    for faults in ([restart], [outage], [restart, outage]):
        rejects(problem("succeeded", *attempts, faults=faults), "healthy one was up")


def test_a_host_that_has_not_loaded_the_job_cannot_take_it():
    grant = Grant(1, "host-0", "now", 2, 3, "failed", None, 1)
    firing = Firing(Job("job", 0, 3, {}, 1), "now", 0, 120, None, [grant])
    journal = journal_of([], [Edit("host-1", 1, -1, 0), Edit("host-2", 1, 3, 4)])
    audit = Audit(long_plan(1), journal, (0, -5, -5, 0, 0))
    equal([audit.could_take(host, firing, grant) for host in ("host-1", "host-2")], [True, False], "hosts whose clocks are behind")


def test_the_first_firing_of_a_job_that_was_never_declared():
    def verdict(loaded, kind):
        edits = [Edit("host-0", 1, loaded - 1, loaded), *(Edit(f"host-{number}", 1, 10, 11) for number in range(1, 5))]
        journal = journal_of([Fault(kind, "host-0", -3, 60)], edits)
        return Audit(long_plan(1), journal, (0, 0, 0, 0, 0)).problem(Firing(Job("job", 0, 1, {}, 1), "now", 0, 120, None, []))

    equal(verdict(-3, "kill"), None, "its only host was killed as it loaded the job")
    rejects(verdict(-10, "kill"), "attempts remained")
    rejects(verdict(-3, "black_hole"), "attempts remained")


def test_a_job_that_is_removed_while_its_failed_host_yields():
    job = Job("job", 0, 3, {f"host-{number}": "false" for number in range(5)}, 0)

    def verdict(failures, removed):
        attempts = [("host-0", ended - 1, ended, "failed", 1) for ended in failures]
        faults = away((1, 2, 3, 4), -1, 130) + away((0,), -5, failures[0] - 1 - RECOVERY_S)
        return problem("exit_code", *attempts, job=job, faults=faults, edits=[Edit("host-0", 1, removed, removed + 1)])

    for failures, may_retry in (([1], 16), ([40], 55), ([1, 17], 19), ([100], 110)):
        equal(verdict(failures, may_retry + CHANCE_S - 1), None, f"failures at {failures}")
        rejects(verdict(failures, may_retry + CHANCE_S), "attempts remained")


def test_a_second_completed_run():
    attempts = [("host-1", 0, 60, "expired", 0), ("host-2", 60, 61, "succeeded", 0)]
    equal(problem("succeeded", *attempts, faults=away((1,), 0.2, 70)), None, "the holder was cut off")
    equal(problem("succeeded", *attempts, faults=[Fault("kill", "host-1", 0.6, 2)]), None, "the holder died")
    rejects(problem("succeeded", *attempts, faults=away((1,), 0.2, 30)), "could report")
    rejects(problem("succeeded", *attempts, faults=[Fault("kill", "host-1", 10, 12)]), "could report")
    rejects(problem("succeeded", *attempts, faults=[Fault("kill", "host-1", -2, 0.1)]), "could report")  # before the run
    reported = [("host-1", 0, 0.6, "succeeded", 0), ("host-2", 1, 2, "succeeded", 0)]
    rejects(problem("succeeded", *reported, faults=away((1,), 0.55, 70)), "could report")
    together = [("host-1", 0, 0.3, "expired", 0), ("host-2", 0.3, 1, "succeeded", 0)]
    rejects(problem("succeeded", *together, faults=away((1,), 0.2, 70)), "still going on")
    equal(problem("succeeded", *together, faults=[Fault("pause", "host-1", 0.2, 70)]), None, "the holder stood still")


def test_a_run_that_completes_as_its_agent_stops():
    def verdicts(stop_began):
        stopped, faults = ("host-1", 0, 1, "failed", 0), [Fault("restart", "host-1", stop_began, 2)]
        return [
            problem("interrupted", stopped, job=Job("job", 0, 1, {}, None), faults=faults),
            problem("succeeded", stopped, ("host-2", 1, 2, "succeeded", 0), faults=faults),
        ]

    equal(verdicts(0.46), [None, None], "the stop began 40 ms before the job's last line")
    after_the_exit, ignored_stop = verdicts(0.53), verdicts(-0.6)
    for found in after_the_exit + ignored_stop:
        rejects(found, "could report")


def test_an_untrue_record():
    outage = [Fault("quorum", None, -1, 130)]
    equal(problem("service_down", faults=outage), None, "an outage")
    equal(problem("nobody_asked", faults=away(range(5), -1, 130)), None, "all hosts were cut off")
    for reason in ("service_down", "nobody_asked", "could_not_start", "previous_running", "frozen"):
        rejects(problem(reason), "is not true")
    returned = ("host-1", 0, 0.1, "abandoned", None)
    equal(problem("nobody_asked", returned, faults=away(range(5), 0.1, 130)), None, "a returned grant keeps the reason")
    rejects(problem("nobody_asked", returned), "is not true")
    rejects(problem("could_not_start", ("host-1", 0, 5, "abandoned", None)), "is not true")
    for reason in ("holder_lost", "interrupted", "succeeded"):
        rejects(problem(reason, ("host-0", 0, 1, "failed", 1)), "is not true")
    rejects(problem("exit_code", ("host-1", 0, 1, "failed", 143), faults=[Fault("restart", "host-1", 0.4, 2)]), "is not true")
    rejects(problem("succeeded", ("host-1", 0, 1, "succeeded", None)), "did not complete")


def test_an_ignored_edit():
    success = ("host-1", 10, 11, "succeeded", 0)
    rejects(problem("succeeded", success, edits=[Edit("host-1", 1, 2, 3)]), "had replaced")
    equal(problem("succeeded", success, edits=[Edit("host-2", 1, 2, 3)]), None, "another host's edit")
