"""What becomes of a crontab job's processes when the command or the agent ends."""

import contextlib
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Iterator, Sequence

import harness
import marks
from client_setups import fault_library, with_mount
from fleet import Host, send
from harness import check, equal, shared_cluster, short_period, unique, wait_for
from runs import Run, children, environment, is_alive
from test_crontab import baton, lines_of, open_directory, write_crontab

GATE = "timeout 60 sh -c 'until [ -e $0 ]; do sleep 0.05; done'"


def service() -> dict[str, str]:
    return {"BATON_ENDPOINT": f"http://127.0.0.1:{shared_cluster().nodes[0].http_port}"}


def ask(*arguments: str) -> str:
    return subprocess.run([harness.BATON, *arguments], env=environment(service()), capture_output=True, text=True, timeout=60, check=False).stdout


def trigger(name: str) -> None:
    wait_for(lambda: "@manual" in ask("status", name, "--json"), "the job is declared")
    baton("trigger", name, env=service())


def read_pid(path: pathlib.Path) -> int:
    wait_for(lambda: lines_of(path), f"{path.name} is written")
    return int(lines_of(path)[0])


@contextlib.contextmanager
def agent_in(home: pathlib.Path, crontab: str, wrapper: Sequence[str] = (), options: Sequence[str] = ()) -> Iterator[subprocess.Popen[bytes]]:
    path = write_crontab(f"HOME={home}\n# baton: listen=off\n{crontab}\n")
    env = environment({**service(), "BATON_HOLDER": unique("host"), "RUNTIME_DIRECTORY": str(home), "STATE_DIRECTORY": str(home)})
    line = [*wrapper, harness.BATON, "agent", "--crontab", str(path), *options]
    with open(home / "log", "ab") as log, subprocess.Popen(line, env=env, stdout=log, stderr=log) as agent:
        try:
            yield agent
        finally:
            agent.kill()


def test_a_job_finishes_after_sigterm_and_its_background_work_runs_on() -> None:
    name = unique("kept")
    home = pathlib.Path(harness.ROOT, name)
    home.mkdir()
    command = f"({GATE} late && echo output && touch survived) & touch started; {GATE} go"
    path = write_crontab(f"HOME={home}\n# baton: listen=off output=labelled schedule={name}\n0 3 * * * {command}\n")
    nodes = shared_cluster().nodes
    offset_s = 3 * 3600 + 1 - time.time() % 86400 + 86400
    with Host("host", ["--crontab", str(path)], nodes, offset_s, {"TZ": "UTC"}) as host:
        wait_for((home / "started").exists, "the job starts")
        host.process.terminate()
        wait_for(lambda: "msg=stopping" in host.log, "the agent begins to stop")
        (home / "go").touch()
        equal(host.process.wait(30), 0, "the agent's exit code")
        host.start().wait_started()
        (home / "late").touch()
        check("outcome=succeeded" in host.log, host.log)
        wait_for((home / "survived").exists, "the background work finishes")
        wait_for(lambda: "msg=output" in host.log, "its output reaches the log")
    ledger = baton("firings", name, "--json", env=service()).stdout
    check("background processes left running" in ledger, ledger)


def test_sigquit_waits_only_for_a_drain_that_is_set() -> None:
    endless, drained = unique("endless"), unique("drained")
    crontab = (
        f"# baton: job={endless}\n@every {short_period()} echo $$ >pid; exec sleep 1000\n"
        f"# baton: job={drained} drain=7d\n@every {short_period()} touch started; {GATE} go && touch finished"
    )
    with open_directory() as home, agent_in(home, crontab) as agent:
        pid = read_pid(home / "pid")
        wait_for((home / "started").exists, "both jobs run")
        agent.send_signal(signal.SIGQUIT)
        wait_for(lambda: not is_alive(pid), "the job without a drain is stopped")
        (home / "go").touch()
        equal(agent.wait(30), 0, "the agent's exit code")
        check((home / "finished").exists(), "the job with a drain was stopped")


@marks.root
@marks.takes(10)
def test_a_command_that_is_stopped_keeps_nothing() -> None:
    for cause in ("lost", "revoked", "SIGTERM", "SIGINT", "max_runtime"):
        name = unique("stopped")
        baton("schedule", "set", name, "--margin", "200ms", env=service())
        with open_directory() as home:
            daemon = f"""setsid su -s /bin/sh -c 'trap "" TERM HUP; echo $$ >{home}/pid; exec sleep 100' nobody"""
            options = ["--children", "keep", "--ttl", "6s", "--kill-after", "200ms", "--max-runtime", "4s" if cause == "max_runtime" else "0s"]
            run = Run(shared_cluster().nodes[0], name, "bash", "-c", f"trap 'exit 0' TERM INT; echo $BATON_TOKEN >{home}/token; ({daemon} &); sleep 100 & wait", options=options)
            pid = read_pid(home / "pid")
            if cause == "lost":
                baton("release", name, "--holder", "a", lines_of(home / "token")[0], env=service())
            elif cause == "revoked":
                baton("revoke", name, "--reason", "test", env=service())
            elif cause != "max_runtime":
                run.process.send_signal(signal.Signals[cause])
            run.process.wait(30)
            check(not is_alive(pid), f"the daemon survived: {cause}")


def test_the_note_covers_retries_and_signals_and_precedes_the_output() -> None:
    cases = [
        ("keep", "[ -e pid ] || { sleep 60 & echo $! >pid; }; echo full; exit 3", r"baton: background processes left running: 1\nfull\nfull"),
        ("stop", "sleep 60 & exit 0", "baton: background processes stopped: 1"),
        ("keep", "sleep 60 & kill -9 $$", "ended by signal 9; background processes stopped: 2"),
    ]
    for mode, script, message in cases:
        name = unique("note")
        with open_directory() as home:
            options = ["--children", mode, "--ttl", "1m", "--retry", "1", "--report-output", "--directory", str(home)]
            Run(shared_cluster().nodes[0], name, "sh", "-c", script, options=options).process.wait(30)
            send(map(int, lines_of(home / "pid")), signal.SIGKILL)
        shown = ask("show", name, "--json")
        check(f'"{message}"' in shown, shown)


def test_by_default_a_run_succeeds_only_once_its_background_work_has_finished() -> None:
    for cause, code in (("finished", 0), ("SIGTERM", 143), ("SIGHUP", 143), ("max_runtime", 124)):
        name = unique("wait")
        with open_directory() as home:
            options = ["--ttl", "1m", "--success-codes", "3", "--directory", str(home), "--max-runtime", "3s" if cause == "max_runtime" else "0s"]
            run = Run(shared_cluster().nodes[0], name, "sh", "-c", f"{GATE} go & exit 3", options=options)
            if cause != "max_runtime":
                wait_for(lambda run=run: "waiting for its background work (timeout" in run.err, "the wait is logged")
            if cause == "finished":
                (home / "go").touch()
            elif cause != "max_runtime":
                run.process.send_signal(signal.Signals[cause])
            equal(run.process.wait(30), code, f"the exit code: {cause}")
        shown = ask("show", name, "--json")
        equal("the background work of sh (timeout" in shown, code != 0, shown)


def test_background_work_outlasts_the_hour_only_if_no_run_needs_the_lock_before_the_next_firing() -> None:
    hour = int(time.time()) // 3600
    nightly = f"0 {hour % 24} * * *"
    own = ["--cron", nightly, "--timezone", "UTC"]
    stopped = {
        "plain": [],
        "attempts": [*own, "--attempts", "2", "--retry-delay", "1h"],
        "rolling": [*own, "--each-host"],
        "group": [*own, "--group", unique("group")],
        "policys-group": own,
        "list": ["--cron", f"{nightly}; 30 {(hour + 1) % 24} * * *", "--timezone", "UTC"],
    }
    awaited = {"own": own, "clusters": ["--occurrence", "@firing"], "endless": own}
    names = {case: unique(case) for case in [*stopped, *awaited, "agents", "agents-group"]}
    baton("schedule", "set", names["clusters"], *own, env=service())
    baton("group", "set", names["policys-group"], "--slots", "1", env=service())
    baton("schedule", "set", names["policys-group"], "--group", names["policys-group"], env=service())
    with open_directory() as home:
        clock = {**fault_library("clock_faults"), "CLOCK_FAULTS_FILE": str(home / "clock")}
        (home / "clock").touch()
        (home / "job").write_text(f'(while kill -0 $$; do sleep 0.05; done; touch "$1.alone"; {GATE} "$1.go") 2>/dev/null &', encoding="utf-8")
        runs = {
            case: Run(shared_cluster().nodes[0], names[case], "sh", "job", case, options=["--ttl", "2d", *options], env=clock, cwd=home)
            for case, options in (stopped | awaited).items()
        }
        crontab = (
            f"HOME={home}\n# baton defaults: children=wait ttl=2d timezone=UTC\n# baton: job={names['agents']}\n0 {(hour - 2) % 24} * * * sh job agents\n"
            f"# baton: job={names['agents-group']} group={unique('group')}\n0 {(hour - 2) % 24} * * * sh job agents-group\n"
        )
        with Host(unique("host"), ["--crontab", str(write_crontab(crontab)), "--set", "listen=off"], shared_cluster().nodes, env=clock) as host:
            for name in (names["agents"], names["agents-group"]):
                wait_for(lambda name=name: shared_cluster().nodes[0].request("POST", f"/schedules/{name}/trigger", {}).status < 300, "the trigger")
            wait_for(lambda: all((home / f"{case}.alone").exists() for case in names), "all commands have exited", 60)
            wait_for(lambda: all("waiting for its background work" in run.err for run in runs.values()), "all runs know their limits")
            os.truncate(home / "clock", 2 * 3600)
            for case in stopped:
                wait_for(lambda run=runs[case]: "was stopped" in run.err, f"the work is stopped: {case}")
                runs[case].process.terminate()  # it may stand by for its next attempt
                runs[case].process.wait(30)
            wait_for(lambda: "outcome=max_runtime" in host.log, "the agent's job in a group is stopped")
            for case in ("own", "clusters", "agents"):
                (home / f"{case}.go").touch()
            equal([runs[case].process.wait(30) for case in ("own", "clusters")], [0, 0], "the exit codes")
            wait_for(lambda: "outcome=succeeded" in host.log, "the agent's other job succeeds")
        equal(runs["endless"].process.poll(), None, "the endless work's exit code")
        os.truncate(home / "clock", (hour + 24) * 3600 - 120 - int(time.time()))
        equal(runs["endless"].process.wait(30), 124, "two minutes before the next firing")


def test_the_wait_after_a_failure_counts_towards_the_max_runtime_of_all_retries() -> None:
    options = ["--ttl", "1m", "--max-runtime", "3s", "--retry", "1"]
    run = Run(shared_cluster().nodes[0], unique("retry"), "sh", "-c", "echo tried; tail -f /dev/null & exit 3", options=options)
    equal((run.wait(), run.out), (3, "tried\n"), run.err)


def test_a_daemon_lives_on_unless_another_try_can_follow() -> None:
    cases = [
        (0, 2, ["--retry", "1"], [True]),
        (3, 1, [], [True]),
        (3, 1, ["--retry", "1"], [False, True]),
        (3, 2, [], [False]),
        (0, 1, ["--children", "stop"], [False]),
    ]
    daemon = f"echo $$ >>pids; {GATE} go && seq 100000 && seq 100000 >&2 && touch printed"
    for code, attempts, more, expected in cases:
        name = unique("daemon")
        baton("schedule", "set", name, "--max-attempts", str(attempts), env=service())
        with open_directory() as home:
            (home / "daemon").write_text(daemon, encoding="utf-8")
            script = f"setsid -f sh daemon; {GATE} pids; exit {code}"
            options = ["--ttl", "1m", "--occurrence", "2027-01-01", "--report-output", "--directory", str(home), *more]
            equal(Run(shared_cluster().nodes[0], name, "sh", "-c", script, options=options).process.wait(30), code, "the exit code")
            equal([is_alive(int(pid)) for pid in lines_of(home / "pids")], expected, f"the daemons after exit {code} with {attempts} attempts and {more}")
            (home / "go").touch()
            if expected[-1]:
                wait_for((home / "printed").exists, "the daemon can still print")


@marks.root
def test_a_daemon_lives_on_if_the_session_began_outside_the_pid_namespace() -> None:
    """Such a session has the id 0, as for a command that `nsenter` runs in a container."""
    with open_directory() as home:
        run = [harness.BATON, "run", unique("inside"), "--ttl", "1m", "--", "sh", "-c", f"setsid -f sh -c 'echo $$ >pid; exec sleep 60'; {GATE} pid"]
        line = ["unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", '"$@" && grep -q "^State:.[RS]" "/proc/$(cat pid)/status"', "sh", *run]
        equal(subprocess.run(line, cwd=home, env=environment(service()), timeout=30, check=False).returncode, 0, "the daemon is alive")


def test_a_daemon_holds_only_the_stream_that_it_has_open() -> None:
    with open_directory() as home:
        script = f"setsid -f {GATE} go >/dev/null; echo done"
        line = [harness.BATON, "run", unique("stream"), "--ttl", "1m", "--report-output", "--", "sh", "-c", script]
        ran = subprocess.run(line, cwd=home, env=environment(service()), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, timeout=30, check=True)
        (home / "go").touch()
        equal(ran.stdout, b"done\n", "the output")


def test_a_crontab_may_set_children_and_drain() -> None:
    short, long = unique("short"), unique("long")
    crontab = (f"# baton defaults: children=stop\n# baton: schedule={short}\n@manual sleep 60 & echo $! >short; exit 3\n"
               f"# baton: schedule={long} drain=0s\n@manual echo $$ >long; exec sleep 60")  # fmt: skip
    with open_directory() as home, agent_in(home, crontab) as agent:
        trigger(short)
        trigger(long)
        wait_for(lambda: "background processes stopped: 1" in ask("firings", short, "--json"), "the note")
        pids = [read_pid(home / "short"), read_pid(home / "long")]
        agent.terminate()
        equal(agent.wait(30), 0, "the agent's exit code")
        check(not any(map(is_alive, pids)), "a process survived")


@marks.root
def test_pid_1_reaps_kept_processes_and_waits_for_a_job() -> None:
    short, long = unique("short"), unique("long")
    crontab = f"# baton: schedule={short} output=labelled\n@manual {GATE} late &\n# baton: schedule={long}\n@manual touch started; {GATE} go && touch finished"
    with open_directory() as home, agent_in(home, crontab, ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]) as wrapper:
        trigger(short)
        wait_for(lambda: "left running" in ask("firings", short, "--json"), "the note")
        (agent,) = children(wrapper.pid)
        check(children(agent), "the agent has inherited nothing")
        (home / "late").touch()
        wait_for(lambda: not children(agent), "the kept processes and their relay are reaped")
        trigger(long)
        wait_for((home / "started").exists, "the job starts")
        os.kill(agent, signal.SIGTERM)
        wait_for(lambda: "msg=stopping" in str(lines_of(home / "log")), "the agent begins to stop")
        (home / "go").touch()
        equal(wrapper.wait(30), 0, "the agent's exit code")
        check((home / "finished").exists(), "the job was killed")


@marks.root
def test_a_kept_baton_run_leaves_no_cgroup() -> None:
    mounts = [line.split()[1] for line in lines_of(pathlib.Path("/proc/mounts")) if " cgroup2 " in line]
    with open_directory() as home:
        (home / "inner").write_text(f"sed -n s/^0:://p /proc/self/cgroup >cgroup; touch started; {GATE} go && touch finished", encoding="utf-8")
        script = f"{harness.BATON} run {unique('inner')} --endpoint {service()['BATON_ENDPOINT']} --ttl 1m -- sh inner & {GATE} started"
        run = Run(shared_cluster().nodes[0], unique("outer"), "sh", "-c", script, options=["--children", "keep", "--ttl", "1m", "--directory", str(home)])
        equal(run.process.wait(30), 0, "the exit code")
        (home / "go").touch()
        wait_for((home / "finished").exists, "the kept job finishes")
        groups = [pathlib.Path(mount + group).parent for mount in mounts for group in lines_of(home / "cgroup") if f"/baton-{run.process.pid}-" in group]
        wait_for(lambda: not any(group.exists() for group in groups), "both cgroups are removed")


def test_home_is_entered_at_each_start() -> None:
    with open_directory() as out, agent_in(out, f"HOME={out}/home\n# baton: only_if=true\n@every {short_period()} pwd >>{out}/seen"):
        wait_for(lambda: "/" in lines_of(out / "seen"), "the job runs without its home")
        (out / "home").mkdir()
        wait_for(lambda: str(out / "home") in lines_of(out / "seen"), "the job runs in its home")


@marks.root
def test_a_line_does_not_run_while_its_account_has_expired() -> None:
    for what, fields in (("account", "1:::::1:"), ("password", "1::30::::")):
        name = unique("expired")
        crontab = f"# baton defaults: user=nobody\n# baton: schedule={name}\n@every {short_period()} touch ran line\n# baton: schedule={name}-if only_if='touch ran'\n@every {short_period()} true"
        with open_directory() as home:
            (home / "shadow").write_text(f"nobody:*:{fields}\n", encoding="utf-8")
            with agent_in(home, crontab, with_mount(str(home / "shadow"), "/etc/shadow")) as agent:
                await_refusal(home, name, what)
                check(not (home / "ran").exists(), "a command or a check ran")
                (home / "shadow").write_text("nobody:!:1::99999::::\n", encoding="utf-8")
                wait_for((home / "line").exists, "the line runs once the account is valid")
                agent.terminate()
                equal(agent.wait(30), 0, "the agent's exit code")


@marks.root
def test_an_expired_root_stops_system_lines_only_where_debians_cron_would() -> None:
    for program, pam_service, runs in (("crond", "crond", True), ("cron", "crond", True), ("crond", "cron", True), ("cron", "cron", False)):
        name = unique("system")
        crontab = f"# baton: job={name}-root only_if=true\n@every {short_period()} root touch ran\n# baton: job={name}-other\n@every {short_period()} nobody touch other"
        with open_directory() as home:
            (home / "shadow").write_text("root:*:1::30::::\nnobody:*:1::30::::\n", encoding="utf-8")
            wrapper = with_mount(str(home / "shadow"), "/etc/shadow")
            for folder, file in (("/etc/pam.d", pam_service), ("/usr/sbin", program)):
                fake = home / pathlib.Path(folder).name
                fake.mkdir()
                (fake / file).touch()
                wrapper += with_mount(str(fake), folder)
            with agent_in(home, crontab, wrapper, ["--system"]):
                await_expiry(f"{name}-other", "password", "nobody")
                if runs:
                    wait_for((home / "ran").exists, f"root's line runs beside {program}")
                else:
                    await_expiry(f"{name}-root", "password", "root")
                equal(((home / "ran").exists(), (home / "other").exists()), (runs, False), "what ran")


def await_refusal(home: pathlib.Path, name: str, what: str) -> None:
    def is_logged(job: str) -> bool:
        return any(f"schedule={job} " in line and "has expired" in line for line in lines_of(home / "log"))

    wait_for(lambda: is_logged(name) and is_logged(f"{name}-if"), "both lines are refused")
    await_expiry(name, what, "nobody")


def await_expiry(job: str, what: str, user: str) -> None:
    wait_for(lambda: f'the {what} of "{user}" has expired' in ask("status", job), f"the status of {job} names the cause")
