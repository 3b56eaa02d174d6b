"""`baton run --kubernetes-job`: the firing is in the name of a CronJob's Job, and a manual Job takes a plain lock."""

import calendar
import time

from harness import check, equal
from runs import Run
from test_client_firings import STAY, clock_at, fresh, node

TELL = ("sh", "-c", 'echo "ran ${BATON_OCCURRENCE:-plain}$BATON_KUBERNETES_JOB"')


def job(schedule, name, options=(), env=None):
    run = Run(node(), schedule, *TELL, options=options, env={"BATON_KUBERNETES_JOB": name, **(env or {})})
    equal((run.wait(), run.err), (0, ""), name)
    return run.out


def instant(minute):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(minute * 60))


def test_a_scheduled_job_runs_once():
    schedule = fresh()
    now = int(time.time()) // 60
    for minute in (now - 30 * 24 * 60, now, now + 2):
        equal(job(schedule, f"db-2-{minute}"), f"ran {instant(minute)}\n", "the first Job")
        equal(job(schedule, f"elsewhere-{minute}"), "", "another cluster's Job")
    by_hand = Run(node(), schedule, *TELL, options=["--ttl", "1m", "--occurrence", instant(now)])
    equal((by_hand.wait(), by_hand.out), (0, ""), "the same firing, named by --occurrence")


def test_manual_jobs_always_run():
    schedule = fresh()
    names = ["x", "x-", "29970893", "x-manual", "x-manual-1", "x-manual-1", "x-0", "x-20261226", "x-26122026", "x-2026-12-26",
             "x-202612260300", "x-1798254000", "x-029970893", "x-29970893a", "x-29970893-retry", "x-" + "9" * 40]  # fmt: skip
    for name in names:
        equal(job(schedule, name, env=clock_at("2026-12-26 03:00:00")), "ran plain\n", name)


def test_a_manual_job_uses_no_firing_of_the_timetable():
    schedule = fresh()
    minute = int(time.time()) // 60
    daily = time.strftime("%M %H * * *", time.gmtime(minute * 60))
    options = ["--cron", daily, "--timezone", "UTC", "--window", "1h", "--attempts", "2", "--retry-delay", "1s"]
    equal(job(schedule, "x-manual-1", options), "ran plain\n", "before the firing")
    equal(job(schedule, f"x-{minute}", options), f"ran {instant(minute)}\n", "the firing")
    equal(job(schedule, f"x-{minute}", options), "", "the firing again")
    equal(job(schedule, "x-manual-2", options), "ran plain\n", "after the firing")


def test_a_repeated_hour_has_the_firings_that_cron_would_make():
    first = calendar.timegm((2100, 10, 31, 0, 0, 0)) // 60  # 02:00 in Berlin, and again an hour later
    berlin = ["--timezone", "Europe/Berlin"]
    rows = [
        (["--cron", "0 2 * * *", *berlin], first),
        (["--cron", "0 2 * * *"], first),  # the pod's own zone
        (["--cron", "*/30 12 * * *; 0 2 * * *", *berlin], first),
        (["--cron", "*/30 0-6 * * *; 0 2 * * *", *berlin], first + 60),
        (["--cron", "0 0-23 * * *", *berlin], first),
        (["--cron", "0 * * * *", *berlin], first + 60),
        (["--cron", "@every 1h"], first + 60),
        ([], first + 60),
    ]
    for options, firing in rows:
        env = {"BATON_KUBERNETES_JOB": f"x-{first + 60}", **clock_at("2100-10-31 01:00:05", TZ="Europe/Berlin")}
        run = Run(node(), fresh(), *TELL, options=options, env=env)
        equal((run.wait(), run.out), (0, f"ran {instant(firing)}\n"), f"{options}: {run.err}")


def test_a_manual_job_does_not_overlap_a_scheduled_one():
    schedule = fresh()
    running = Run(node(), schedule, *STAY, options=["--ttl", "1m", "--kubernetes-job", f"x-{int(time.time()) // 60}"], holder="b")
    running.wait_out("up")
    equal(job(schedule, "x-manual-1"), "", "while the lock is held")
    running.process.terminate()
    running.wait()


def start(schedule, name, holder, script="exit 3", options=()):
    return Run(node(), schedule, "sh", "-c", script, options=["--ttl", "1m", "--kubernetes-job", name, *options], holder=holder)


def test_a_restart_repeats_the_failure():
    schedule, name = fresh(), f"x-{int(time.time()) // 60}"
    equal(start(schedule, name, "pod").wait(), 3, "the first container")
    again = start(schedule, name, "pod", "echo ran")
    equal((again.wait(), again.out), (3, ""), "its restart")
    check("earlier attempt has not succeeded" in again.err, again.err)
    equal(start(schedule, name, "pod", options=["-E", "9"]).wait(), 9, "with an exit code for skips")
    equal(start(schedule, name, "other").wait(), 0, "another cluster's Job")
    equal(Run(node(), schedule, "true", options=["--ttl", "1m", "--occurrence", instant(int(name[2:]))], holder="pod").wait(), 0, "no Job")


def test_a_restart_fails_while_the_killed_container_has_the_lock():
    for name in (f"x-{int(time.time()) // 60}", "x-manual"):
        schedule = fresh()
        killed = start(schedule, name, "pod", "echo up; sleep 100")
        killed.wait_out("up")
        killed.process.kill()
        killed.wait()
        equal(start(schedule, name, "pod", "true").wait(), 76, name)
        equal(start(schedule, name, "other").wait(), 0, "another cluster's Job")


def test_a_restart_fails_whatever_the_reason_for_its_skip_until_the_firing_succeeds():
    schedule, name = fresh(), f"x-{int(time.time()) // 60}"
    equal(node().request("PUT", f"/schedules/{schedule}", {"max_attempts": 3}).status // 100, 2, "the policy")
    equal(start(schedule, name, "pod").wait(), 3, "the first container")
    equal(start(schedule, name, "pod", options=["--skip-if", "true"]).wait(), 3, "a check declines")
    equal(start(schedule, name, "other", "true").wait(), 0, "another Job succeeds")
    equal(start(schedule, name, "pod", options=["--skip-if", "true"]).wait(), 0, "a check declines")
    equal(start(schedule, name, "pod").wait(), 0, "the firing is done")


def test_wrong_job_options_are_usage_errors():
    for options, said in ((["$(JOB)"], "job-name"), (["x-1", "--occurrence", "@day"], "remove one")):
        run = Run(node(), fresh(), *TELL, options=["--ttl", "1m", "--kubernetes-job", *options])
        equal((run.wait(), run.out), (64, ""), run.err)
        check(said in run.err, run.err)
