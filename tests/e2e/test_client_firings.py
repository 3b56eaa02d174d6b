"""`baton run` for one firing: its name and window, warnings, standby and takeover. All of it also holds without a ledger."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import time

import harness
import marks
from fake_clock import fake_clock
from harness import check, equal, shared_cluster, unique, wait_for
from runs import Run, children

# One firing that lasts for the whole test. Periods count from 1970, so this takes one that neither begins nor ends within a day.
YEARLY = ["--every", next(f"{days}d" for days in (366, 365) if 1 < time.time() / 86400 % days < days - 1)]
STAY = ("sh", "-c", "echo up; exec sleep 1000")


def node():
    return shared_cluster().nodes[0]


def fresh(at=None, **policy):
    schedule = unique("firing")
    answer = (at or node()).request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": 0, **policy})
    equal(answer.status // 100, 2, f"policy: {answer!r}")
    return schedule


def runs_of(schedule, at=None):
    """Oldest first."""
    runs = (at or node()).request("GET", f"/schedules/{schedule}/runs").json["runs"]
    return [(run["holder"], run["outcome"]) for run in reversed(runs)]


def wait_waiting(schedule, count=1, at=None):
    wait_for(lambda: (at or node()).status(schedule).json["waiting"] == count, f"{count} stand by")


def clock_at(instant, **variables):
    """The environment of a client whose wall clock starts at `instant`, in UTC."""
    seconds = int(subprocess.check_output(["date", "-u", "-d", instant, "+%s"])) - int(subprocess.check_output(["date", "+%s"]))
    return fake_clock(FAKETIME=f"{seconds:+d}", **variables)


def run_below(parent, line, variables):
    """The output of a shell line whose shell is a process named `parent`."""
    shell = os.path.join(harness.ROOT, unique("daemon"), parent)
    os.makedirs(os.path.dirname(shell))
    shutil.copy("/bin/sh", shell)
    environment = {"PATH": os.defpath, "BATON_ENDPOINT": f"http://127.0.0.1:{node().http_port}", **variables}
    return subprocess.run([shell, "-c", f"{line}; exit"], env=environment, capture_output=True, text=True, timeout=30, check=True).stdout


# ---- names and windows ----


def test_the_zone_is_the_one_that_cron_schedules_by():
    def named(parent, daemon_tz, variables):
        line = f"{variables} {harness.BATON} run {fresh()} --cron '0 0 1 1 *' -- printenv BATON_OCCURRENCE"
        return run_below(parent, line, {"TZ": daemon_tz})[11:16]

    tokyo, lagos, bogota = "15:00", "23:00", "05:00"
    both = "CRON_TZ=Asia/Tokyo TZ=Africa/Lagos"
    equal(named("sh", "America/Bogota", both), tokyo, "without cron, CRON_TZ")
    equal(named("sh", "America/Bogota", "TZ=Africa/Lagos"), lagos, "without cron, TZ")
    equal(named("cron", "America/Bogota", both), bogota, "Debian's cron ignores both")
    equal(named("crond", "America/Bogota", both), tokyo, "cronie obeys CRON_TZ")
    equal(named("crond", "America/Bogota", "TZ=Africa/Lagos"), bogota, "cronie ignores TZ")


def test_a_wildcard_line_of_a_cron_daemon_runs_in_the_repeated_hour():
    schedule = fresh()
    rows = [
        ("cron", "00:50", "00:50", ""),
        ("cron", "00:55", "00:55", "DST=cron "),  # the service learns the rule before it plans the next firing
        ("cron", "01:05", "01:05", "DST=cron "),  # 02:05 for the second time
        ("sh", "01:10", "", ""),
        ("cron", "02:00", "02:00", ""),
    ]
    for parent, now, name, marker in rows:
        line = f"{harness.BATON} run {schedule} --cron '*/5 0-6 * * *' -- printenv BATON_OCCURRENCE"
        out = run_below(parent, line, clock_at(f"2100-10-31 {now}:05", TZ="Europe/Berlin"))
        declared = node().request("GET", f"/schedules/{schedule}/timetable").json["cron"]
        equal((out[11:16], declared), (name, f"{marker}*/5 0-6 * * *"), f"below {parent} at {now} UTC")


def test_bad_input_is_named_and_changes_nothing():
    schedule = fresh(safety_margin_ms=30000)
    rows = [
        (["--cron", "61 * * * *"], {}, '--cron "61 * * * *": '),
        ([], {"BATON_CRON": "0 3 *"}, 'BATON_CRON "0 3 *": '),
        (["--cron", "0 0 30 2 *"], {}, '--cron "0 0 30 2 *": '),
        (["--cron", "@daily", "--timezone", "Mars/Base"], {}, "--timezone: there is no time zone"),
        (["--cron", "@daily"], {"CRON_TZ": "Mars/Base"}, "CRON_TZ: there is no time zone"),
        (["--cron", "CRON_TZ=UTC @daily", "--timezone", "Asia/Tokyo"], {}, "remove one"),
        (["--every", "1500ms"], {}, "--every: "),
        (["--every", "1h", "--cron", "@daily"], {}, "both given"),
        (["--cron", "0 3 * * *", "--cron", "0 15 * * *"], {}, "--cron can be given only once"),
        (["--every", "1h", "--only-if", "false", "--only-if", "true"], {}, "--only-if can be given only once"),
        (["--every", "1h", "--occurrence", "@day"], {}, "remove --occurrence"),
        (["--every", "1h", "--estimate", "10m", "--window", "10m"], {}, "--window 10m is too short"),
        (["--every", "1h", "--attempts", "0"], {}, "--attempts"),
        (["--ttl", "1m", "--occurrence", "day"], {}, "Use @day"),
        (["--ttl", "1m"], {"BATON_OCCURRENCE": "$(date)"}, "placeholder"),
        (["--ttl", "1m", "--attempts", "3"], {}, "--attempts needs"),
        (["--ttl", "1m", "--window", "1h"], {}, "--window needs a timetable"),
        (["--ttl", "1m", "--progress-fd", "9"], {}, "--progress-fd 9"),
    ]
    for options, env, text in rows:
        run = Run(node(), schedule, "true", options=options, env=env)
        equal(run.wait(), 64, f"{options}: {run.err}")
        check(text in run.err and run.err.count("\n") == 1, f"{options}: one line with {text!r}, not {run.err!r}")
    equal(runs_of(schedule), [], "runs")
    equal(node().request("GET", f"/schedules/{schedule}").json.get("timetable"), None, "timetable")


def test_a_shell_operator_is_refused_unless_ssh_gets_it():
    refused = [["true", "&&", "false"], ["true", "||", "ssh"], ["true", "/etc/ssh", "&&", "false"]]
    for command, code in [*((command, 64) for command in refused), (["true", "/bin/ssh", "db-1", "&&"], 0)]:
        run = Run(node(), fresh(), *command, options=["--ttl", "1m"])
        equal((run.wait(), "use -c" in run.err), (code, code == 64), f"{command}: {run.err}")


def test_likely_mistakes_are_warned_of():
    for options, command, text in [
        ([], ["true", "2>&1"], "use -c"),
        (["--occurrence", "2026-01-01T00:00:00Z", "--attempts", "3"], ["true"], "--attempts is 3, but the service allows 1"),
    ]:
        run = Run(node(), fresh(), *command, options=["--ttl", "1m", *options])
        equal(run.wait(), 0, run.err)
        check(run.err.startswith("baton: warning: ") and text in run.err, f"{options}: {run.err!r}")


# ---- takeover ----


@marks.root
def test_sigterm_ends_a_wait_as_pid_1():
    marks.require_root()
    schedule = fresh()
    node().acquire(schedule, holder="peer")
    line = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child", harness.BATON, "run", schedule, "--ttl", "1m", "--wait", "1h",
            "--endpoint", f"http://127.0.0.1:{node().http_port}", "--", "true"]  # fmt: skip
    process = subprocess.Popen(line, start_new_session=True)
    harness.PROCESSES.append(process)
    wait_waiting(schedule)
    os.kill(children(process.pid)[0], signal.SIGTERM)
    equal(process.wait(30), 143, "exit code")
    wait_waiting(schedule, 0)


# ---- under a supervisor ----


@contextlib.contextmanager
def supervised(schedule, *command, options=(), **named):
    reader, writer = os.pipe()
    run = Run(node(), schedule, *command, options=[*options, "--progress-fd", str(writer)], pass_fds=[writer], **named)
    os.close(writer)
    with open(reader, encoding="utf-8") as pipe:
        yield run, (event for event in map(json.loads, pipe) if event["event"] != "warning")


def test_a_drain_ends_a_standby_and_spares_a_running_command():
    schedule = fresh(max_attempts=3)
    flag = os.path.join(harness.ROOT, unique("flag"))
    options = [*YEARLY, "--attempts", "3"]
    with supervised(schedule, "sh", "-c", f"until test -e {flag}; do sleep 0.05; done; exit 3", options=options) as (holder, events):
        equal(next(events)["event"], "started", "the holder's event")
        with supervised(schedule, "true", options=options, holder="b") as (drained, refusals):
            refusal = next(refusals)
            equal((refusal["code"], refusal["standby"], refusal["same_occurrence"]), ("lock_held", True, True), "the refusal")
            drained.signal(signal.SIGUSR2)
            equal((drained.wait(), drained.status["code"]), (0, "lock_held"), drained.err)
        with supervised(schedule, "true", options=options, holder="c") as (orphan, refusals):
            next(refusals)
        equal(orphan.wait(), 0, "a standby ends with its supervisor")
        holder.signal(signal.SIGUSR2)
        open(flag, "w").close()
        equal([(event["event"], event["reason"], event["attempts_left"]) for event in events], [("ended", "exit_code", 2)], "events")
    equal((holder.wait(), runs_of(schedule)), (3, [("a", "failed")]), "reported, and not started again")


def test_directory_input_and_environment_of_the_command():
    with open(os.path.join(harness.ROOT, unique("input")), "w+", encoding="utf-8") as text:
        text.write("input\n")
        text.flush()
        options = ["--ttl", "1m", "--retry", "1", "--directory", "/usr", "--input-fd", str(text.fileno()), "--clean-environment"]
        env = {"BATON_JOB_ENV_http_proxy": " spaced ", "OTHER": "x"}
        run = Run(node(), fresh(), "/bin/sh", "-c", 'pwd; cat; echo "[$http_proxy$OTHER]"; exit 1', options=options, env=env, pass_fds=[text.fileno()])
        equal((run.wait(), run.out), (1, "/usr\ninput\n[ spaced ]\n" * 2), run.err)
    run = Run(node(), fresh(), "true", options=["--ttl", "1m", "--directory", "/no/such"])
    equal((run.wait(), run.status["outcome"]), (126, "abandoned"), run.err)
    env = {"BATON_EVERY": "366d", "BATON_TIMEZONE": "UTC", "BATON_WINDOW": "400d", "BATON_ATTEMPTS": "1", "BATON_RETRY_DELAY": "1s", "BATON_MARGIN": "1s"}
    run = Run(node(), fresh(), "env", env=env)
    equal((run.wait(), [name for name in env if f"{name}=" in run.out]), (0, []), "a nested run inherits no timetable")
