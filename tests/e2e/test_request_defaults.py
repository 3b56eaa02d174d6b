"""What an acquire or a release means when it leaves a field out, and how status shows a run without a result."""

import ledger
from clients import Reader
from harness import check, equal, leader_and_follower, shared_cluster, unique, wait_for
from program import Client


def job_status(node, job):
    return node.request("GET", f"/status/{job}").json


def test_a_timetable_without_an_occurrence_runs_each_firing_once():
    cron, at_s = ledger.daily()
    for node in leader_and_follower():
        job = unique("inline")
        lock = ledger.granted(node.acquire(job, "a", timetable={"cron": cron, "max_attempts": 2}))
        equal(ledger.seconds(lock["occurrence"]), at_s, "the firing")
        equal(ledger.release(node, lock).json["outcome"], "ended", "a release without a result")
        item = {"schedule_id": job, "idempotency_key": job, "holder": "b", "ttl_ms": 60000, "timetable": {"cron": cron, "max_attempts": 2}}
        refusal = node.request("POST", "/acquisitions", {"locks": [item]}).json["results"][0]
        equal(refusal["code"], "occurrence_done", "a second host, in a batch")
        check("not reported" in refusal["detail"], refusal["detail"])


def test_a_firing_without_a_result_is_not_shown_as_a_success():
    node, job = shared_cluster().nodes[0], unique("ended")
    baton = Client(node)
    lock = ledger.granted(node.acquire(job, timetable={"cron": ledger.daily()[0]}))
    baton.done("release", job, str(lock["token"]))
    status = job_status(node, job)
    equal((status["state"], status["last_success_at"], status["unreported"], status["released"]), ("ok", None, True, True), "the job")
    for shown in (baton.done("status", job), baton.done("history", job)):
        check("result not reported" in shown and "succeeded" not in shown, shown)
    check("\tended\t" in baton.done("firings", job), "the list of firings")


def test_a_run_without_a_result_ends_a_series_of_failures():
    node, job = shared_cluster().nodes[0], unique("plain")
    ledger.release(node, ledger.granted(node.acquire(job)), exit_code=3)
    equal(job_status(node, job)["state"], "failing", "after a failure")
    ledger.release(node, ledger.granted(node.acquire(job)))
    status = job_status(node, job)
    equal((status["state"], status["last_success_at"], status["released"]), ("ok", None, True), "after a release without a result")
    ledger.release(node, ledger.granted(node.acquire(job)), exit_code=0)
    check("unreported" not in job_status(node, job), "after a success")


def test_an_overdue_job_is_told_to_send_its_exit_code():
    node, job = shared_cluster().nodes[0], unique("overdue")
    equal(node.request("PUT", f"/schedules/{job}", {"expected_every_ms": 1000}).status, 200, "the policy")
    ledger.release(node, ledger.granted(node.acquire(job)))
    cause = wait_for(lambda: job_status(node, job)["cause"], "the job to be overdue")
    check("exit_code" in cause["text"], cause)


def test_a_round_without_a_result_is_not_shown_as_a_success():
    node, job = shared_cluster().nodes[0], unique("round")
    ledger.release(node, ledger.granted(node.acquire(f"{job}@h", timetable={"cron": ledger.daily()[0]}, constraints={"job": job})))
    for command in ("status", "firings", "report"):
        shown = Client(node).on_terminal(command, job, columns=200)
        check("result not reported" in str(shown) and "succeeded" not in str(shown), shown)
    (row,) = node.request("GET", f"/report?schedule={job}").json["rows"]
    for shown in (job_status(node, job)["round"], row["last_result"]):
        equal((shown["state"], shown["unreported"], shown["released"]), ("succeeded", True, True), repr(shown))


def test_a_failure_that_is_reported_after_the_lock_has_its_real_duration():
    node, job = shared_cluster().nodes[0], unique("outlived")
    equal(node.request("PUT", f"/schedules/{job}", {"safety_margin_ms": 0}).status, 200, "the policy")
    timetable = {"cron": ledger.daily()[0], "max_attempts": 2}
    lock = ledger.granted(node.acquire(f"{job}@h", ttl_ms=200, timetable=timetable, constraints={"job": job}))
    wait_for(lambda: not node.status(f"{job}@h").json["held"], "the lock to expire")
    ledger.release(node, lock, exit_code=3)
    (row,) = node.request("GET", f"/report?schedule={job}").json["rows"]
    with Reader(node, f"prefix={job}&types=failed") as reader:
        equal(node.request("POST", f"/schedules/{job}/stop", {"reason": "no retry"}).status, 200, "closing the firing")
        (event,) = (event for event in reader.wait_kind("failed") if event.kind == "failed")
    for shown in (row["last_result"], event.data):
        check(shown["outlived_lock"] and shown["duration_ms"] >= 200, repr(shown))


def test_an_unknown_keyword_is_no_occurrence():
    answer = shared_cluster().nodes[0].acquire(unique("daily"), occurrence="@daily")
    equal((answer.status, answer.json["field"]), (400, "occurrence"), repr(answer))


def test_a_name_that_was_meant_to_change_is_no_occurrence():
    node = shared_cluster().nodes[0]
    for name in ("daily", "NOW", "run-${DATE}", "%Y"):
        answer = node.acquire(unique("fixed"), occurrence=name)
        equal((answer.status, answer.json["field"]), (400, "occurrence"), repr(answer))
    for name in ("migration-42", "daily-1", "backup", "100%", "a%3Ab", "{a}"):
        equal(node.acquire(unique("once"), occurrence=name).status, 201, name)
