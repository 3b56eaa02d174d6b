"""`baton run` with constraints and conditions: checks, parents, prefixes and reruns."""

import pathlib
import signal
from typing import Any

import harness
from harness import check, equal, unique, wait_for
from runs import Run, Terminal, is_alive
from test_client_firings import YEARLY, node, runs_of

EACH = [*YEARLY, "--each-host"]


def start(job: str, line: str, *options: str, holder: str = "a", **variables: str) -> Run:
    return Run(node(), job, "sh", "-c", line, options=options, holder=holder, env=variables)


def finish(run: Run) -> tuple[int, str, str]:
    return run.wait(), run.out, run.err


def new_path() -> pathlib.Path:
    return pathlib.Path(harness.ROOT, unique("file"))


def until_exists(path: pathlib.Path) -> str:
    return f"echo up; until test -e {path}; do sleep 0.05; done"


def newest_firing(schedule: str) -> dict[str, Any]:
    records = node().request("GET", f"/schedules/{schedule}/firings").json.get("firings")
    return dict(records[0]) if records else {}


def wait_reason(schedule: str, reason: str) -> None:
    wait_for(lambda: reason in newest_firing(schedule).values(), f"{schedule} is refused as {reason}")


def test_a_declined_firing_is_recorded_without_command_or_output() -> None:
    rows = [
        (["--only-if", "echo secret; echo secret >&2; exit 2"], "declined", "only_if exited with 2", False),
        (["--only-if", "/no/such/secret"], "declined", "only_if exited with 127 (command not found)", True),
        (["--only-if", "true", "--directory", "/no/such"], "declined", "only_if can't start: the directory can't be entered", True),
        (["--skip-if", "true", "--only-if", "false"], "skipped", "skip_if exited with 0", False),
        (["--skip-if", "false", "--only-if", "false"], "declined", "only_if exited with 1", False),
        (["--skip-if", "exit 2"], "declined", "skip_if exited with 2 (0 skips the job, 1 runs it)", True),
    ]
    for options, reason, message, warns in rows:
        job = unique("check")
        run = start(job, "echo ran", *YEARLY, "-E", "9", *options)
        equal(finish(run), (9, "", f"baton: warning: schedule {job}: declined, because {message}\n" if warns else ""), message)
        equal((run.status["code"], newest_firing(job)["message"], runs_of(job)), (reason, message, []), "the records")
        wait_reason(job, reason)
    line = f'test "$(pwd) $ROLE $BATON_SCHEDULE" = "/usr replica {job}"'
    run = start(job, "echo ran", *YEARLY, "--only-if", line, "--directory", "/usr", BATON_JOB_ENV_ROLE="replica")
    equal(finish(run), (0, "ran\n", ""), "a check has the job's directory and variables")


def test_a_signal_ends_a_check_and_what_it_started() -> None:
    pid = new_path()
    run = start(unique("check"), "echo ran", *YEARLY, "--only-if", f"trap '' TERM; sleep 1000 & echo $! >{pid}; wait")
    wait_for(lambda: pid.exists() and pid.read_text(), "the check runs")
    run.signal(signal.SIGTERM)
    equal((run.wait(20), run.out, run.err), (143, "", ""), "the end")
    check(not is_alive(int(pid.read_text())), "what the check started is gone")


def test_the_prefix_covers_job_group_and_parents_once() -> None:
    prefix, endpoint = unique("stage") + ".", f"http://127.0.0.1:{node().http_port}"
    nested = f"for id in inner $BATON_SCHEDULE.part; do {harness.BATON} run $id --ttl 1m -- printenv BATON_SCHEDULE; done"
    options = ["--prefix", prefix, "--group", "disk", "--after", "dump,copy", "--after", "sync"]
    child = start("vacuum", nested, *EACH, *options, BATON_ENDPOINT=endpoint)
    wait_reason(f"{prefix}vacuum@a", "dependency")
    stored = node().request("GET", f"/schedules/{prefix}vacuum@a/timetable").json["constraints"]
    equal([stored["job"], stored["group"], *stored["after"]], [prefix + n for n in ("vacuum", "disk", "dump", "copy", "sync")], "ids")
    for parent in ("dump", "copy", "sync"):
        equal(child.out, "", f"before {parent}")
        equal(start(parent, "true", *YEARLY, BATON_PREFIX=prefix).wait(), 0, parent)
    equal(finish(child), (0, f"{prefix}inner\n{prefix}vacuum@a.part\n", ""), "nested runs")


def test_success_codes() -> None:
    for codes, code, wanted in (("0,24", 24, (0, "succeeded", 1)), ("0,24", 1, (1, "failed", 2)), ("24", 0, (1, "failed", 2))):
        job = unique("codes")
        run = start(job, f"exit {code}", *YEARLY, "--success-codes", codes, "--retry", "1")
        equal((run.wait(), newest_firing(job)["state"], run.status["attempts"]), wanted, f"{code} with {codes}")
        equal(newest_firing(job)["exit_code"], code, "the ledger has the command's code")


def test_a_stopped_job_has_failed_whatever_its_exit_code() -> None:
    job = unique("stop")
    run = start(job, f"trap 'exit 0' TERM; {until_exists(new_path())}", *YEARLY, "--attempts", "3").wait_out("up")
    equal(node().request("POST", f"/schedules/{job}/stop", {"actor": "ann", "reason": "test"}).status, 200, "stop")
    equal((run.wait(), newest_firing(job)["state"], newest_firing(job)["reason"]), (76, "failed", "stopped"), run.err)


def test_a_rerun_is_told_the_instant_of_its_firing() -> None:
    job = unique("rerun")
    first = start(job, "echo $BATON_PLANNED_AT", *YEARLY)
    equal(finish(first), (0, f"{first.status['occurrence']}\n", ""), "a planned firing")
    trigger = node().request("POST", f"/schedules/{job}/trigger", {"actor": "ann", "rerun_of": first.out.strip()}).json
    equal(finish(start(job, "echo $BATON_PLANNED_AT", *YEARLY, "--occurrence", trigger["occurrence"])), (0, first.out, ""), "its rerun")


def test_a_terminal_is_told_why_a_job_is_skipped() -> None:
    job = unique("terminal")
    equal(start(job, "true", *YEARLY).wait(), 0, "the first run")
    terminal = Terminal({"BATON_ENDPOINT": f"http://127.0.0.1:{node().http_port}"})
    try:
        terminal.type(f"{harness.BATON} run {job} {' '.join(YEARLY)} -- true\n")
        terminal.wait_text(f"schedule {job} skipped")
    finally:
        terminal.close()


def test_bad_options_are_named_and_change_nothing() -> None:
    job = unique("bad")
    rows = [
        (["--each-host", "--parallel", "0"], "1 to 10000, or all"),
        (["--pause", "0s"], "--pause is for a job that runs on every host: add --each-host"),
        (["--each-host", "--max-failures", "1", "--on-error", "continue"], "--max-failures has no effect with --on-error continue"),
        (["--each-host", "--pause", "8d"], "at most 7 days"),
        (["--each-host", "--on-error", "halt"], "stop or continue"),
        (["--each-host", "--holder", "db/1"], 'the host name "db/1" doesn\'t fit'),
        (["--each-host", "--holder", "h" * 255], "doesn't fit"),
        (["--after", job], "is a cycle"),
        (["--after", "a,a"], "twice"),
        (["--after", "a,"], "--after requires"),
        (["--after", ",".join("abcdefghi")], "at most 8"),
        (["--group", "a b"], '--group "a b"'),
        (["--prefix", "a/"], "BATON_PREFIX"),
        (["--success-codes", "0,256"], '"256" is not an exit code'),
    ]
    for options, text in rows:
        code, out, error = finish(start(job, "echo ran", *YEARLY, *options))
        check((code, out) == (64, "") and text in error, f"{options}: {code} {error}")
    equal([newest_firing(job), newest_firing(f"{job}@a")], [{}, {}], "the ledger")
