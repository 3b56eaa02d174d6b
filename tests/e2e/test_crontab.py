"""`baton agent --crontab`: one unchanged crontab on several hosts."""

import contextlib
import json
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile
import time

import harness
import marks
from fleet import Host, process_tree, skewed_clock
from harness import Cluster, check, equal, shared_cluster, short_period, unique, wait_for
from runs import environment

# The comments shorten the lock, which a test can't wait a minute for.
SYSTEM_CRONTAB = r"""# /etc/cron.d/shop
SHELL=/bin/bash
PATH=/usr/local/sbin:/usr/local/bin:/sbin:/bin:/usr/sbin:/usr/bin
MAILTO=-ops
OUT = "@OUT@"

# m h dom mon dow user	command
*  *	* * *	root	cd / && echo "$BATON_OCCURRENCE $(date -ud @0 +\%Y)" | tr -d Z >>$OUT/piped 2>&1
* * * * * nobody [[ -d $OUT ]] && { id -un; pwd; echo "$LOGNAME ${SECRET-unset}"; cat; } >>$OUT/input%Dear ops,%100\% done
* * * * * root test -x /usr/sbin/no-such-program && no-such-program >$OUT/never
0 0 29 2 * root touch $OUT/never
# baton: schedule=dump attempts=3 ttl=4s margin=200ms
* * * * * root echo $BATON_HOLDER >>$OUT/started; [ $BATON_ATTEMPT = 1 ] && sleep 600; echo $BATON_HOLDER >>$OUT/dumped
"""


def baton(*arguments, env=None, code=0):
    done = subprocess.run([harness.BATON, *arguments], capture_output=True, text=True, env=environment(env), timeout=60, check=False)
    equal(done.returncode, code, f"the exit code of baton {arguments}: {done.stderr}")
    return done


def write_crontab(text):
    path = pathlib.Path(harness.ROOT, unique("crontab"))
    path.write_text(text, encoding="utf-8")
    return path


def lines_of(path):
    return path.read_text(encoding="utf-8").splitlines() if path.exists() else []


@contextlib.contextmanager
def open_directory():
    """One that every user may write to."""
    path = pathlib.Path(tempfile.mkdtemp(prefix="baton-crontab-"))
    try:
        path.chmod(0o777)
        yield path
    finally:
        shutil.rmtree(path)


@marks.root
@marks.takes(15)
def test_three_hosts_share_a_system_crontab_and_one_dies_in_a_job():
    with Cluster() as cluster, open_directory() as out, contextlib.ExitStack() as stack:
        cluster.start()
        env = {"BATON_ENDPOINT": f"http://127.0.0.1:{cluster.nodes[0].http_port}"}
        baton("schedule", "set", "dump", "--margin", "200ms", env=env)
        arguments = ["--crontab", str(write_crontab(SYSTEM_CRONTAB.replace("@OUT@", str(out)))), "--system"]
        checked = baton("agent", *arguments, "--check", env=env)
        piped, with_input, failing, leap_day, dump = [line.split()[0] for line in checked.stdout.splitlines()]
        check(":4: warning: MAILTO" in checked.stderr, checked.stderr)

        offset_s = 61 - time.time() % 60  # the hosts' clocks are a second past the minute
        hosts = [stack.enter_context(Host(f"host-{i}", arguments, cluster.nodes, offset_s, {"SECRET": "x"})) for i in range(3)]

        def firing(schedule):
            """The one that the hosts have started."""
            firings = json.loads(baton("firings", schedule, "--json", env=env).stdout)["firings"]
            return next((firing for firing in reversed(firings) if firing["attempts"] > 0), {"state": "open"})

        wait_for(lambda: lines_of(out / "started"), "the dump starts")
        wait_for(lambda: all(firing(job)["state"] in ("succeeded", "failed") for job in (piped, with_input, failing)), "short jobs end")
        victim = next(host for host in hosts if host.name == lines_of(out / "started")[0])
        victim.kill()
        wait_for(lambda: firing(dump)["state"] == "succeeded", "another host takes the dump over", pause=0.1)

        equal((firing(dump)["attempts"], [firing(dump)["holder"]]), (2, lines_of(out / "dumped")), "the dump")
        check(firing(dump)["holder"] != victim.name, "the dead host has the dump")
        equal(lines_of(out / "piped"), [f"{firing(piped)['occurrence'][:-1]} 1970"], "the piped line")
        home = pwd.getpwnam("nobody").pw_dir
        expected = ["nobody", home if pathlib.Path(home).is_dir() else "/", "nobody unset", "Dear ops,", "100% done"]
        equal(lines_of(out / "input"), expected, "user, directory, environment and input")
        equal([firing(failing)[field] for field in ("state", "reason", "exit_code")], ["failed", "exit_code", 1], "the failing line")
        check("exit_code" in baton("firings", failing, env=env).stdout, "baton firings shows the reason")
        equal(baton("firings", leap_day, env=env).stdout, "", "the firings of a line that wasn't due")
        check(not (out / "never").exists(), "a line ran that must not")


@marks.quick
def test_check_prints_ids_and_local_times():
    path = write_crontab("@daily /usr/bin/rotate\nCRON_TZ=America/New_York\n# baton: schedule=report\n30 2 * * * report\n")
    env = {"TZ": "Europe/Berlin", **skewed_clock(1804896000 - time.time())}  # 2027-03-13T00:00:00Z
    rotate, report = [line.split() for line in baton("agent", "--crontab", str(path), "--check", env=env).stdout.splitlines()]
    check(rotate[0].startswith("cron.rotate-"), rotate)
    equal(rotate[1], "2027-03-14T00:00:00+01:00", "@daily")
    equal(report, ["report", "2027-03-13T02:30:00-05:00", "2027-03-14T03:00:00-04:00", "2027-03-15T02:30:00-04:00"], "CRON_TZ")


@marks.quick
def test_wrong_usage_and_wrong_lines():
    path = str(write_crontab("\n0 25 * * * job\n"))
    check(f'{path}:2: cron: "25"' in baton("agent", "--crontab", path, code=78).stderr, "the place of the error")
    check("not both" in baton("agent", "--crontab", path, "--config", path, code=64).stderr, "both files")
    check("--system needs --crontab" in baton("agent", "--config", path, "--system", code=64).stderr, "--system alone")
    baton("agent", "--crontab", path, env={"BATON_CONFIG": "/etc/baton/agent.yaml"}, code=78)


def test_an_edited_line_does_not_repeat_its_firing():
    out = pathlib.Path(harness.ROOT, unique("out"))
    path = write_crontab(f"# baton: listen=off\n0 3 * * * echo old >>{out}\n")
    offset_s = 86400 + 3 * 3600 + 1 - time.time() % 86400
    with Host("host", ["--crontab", str(path)], shared_cluster().nodes, offset_s, {"TZ": "UTC"}) as host:
        wait_for(lambda: lines_of(out), "the job runs")
        path.write_text("0 3 * * mon-xyz job\n", encoding="utf-8")
        host.process.send_signal(signal.SIGHUP)
        wait_for(lambda: f"{path}:1: cron:" in host.log, "a wrong crontab is refused")
        path.write_text(f"# baton: listen=off\n0 3 * * * echo new >>{out}\n@every {short_period()} echo tick >>{out}\n", encoding="utf-8")
        host.process.send_signal(signal.SIGHUP)
        wait_for(lambda: lines_of(out).count("tick") >= 2, "the added line runs")
    equal([line for line in lines_of(out) if line != "tick"], ["old"], "the runs of the edited line")


def test_a_line_that_is_edited_before_its_start_keeps_its_firing():
    out = pathlib.Path(harness.ROOT, unique("out"))
    head = "# baton defaults: listen=off log_level=debug\n"
    path = write_crontab(f"{head}# baton: wait=1m\n0 3 * * * echo old >>{out}\n")
    old = baton("agent", "--crontab", path, "--check").stdout.split()[0]
    node = shared_cluster().leader()
    token = node.acquire(old).json["token"]
    offset_s = 86400 + 3 * 3600 + 1 - time.time() % 86400
    with Host("host", ["--crontab", str(path)], shared_cluster().nodes, offset_s, {"TZ": "UTC"}) as host:
        wait_for(lambda: node.status(old).json["waiting"] == 1, "the firing waits")
        for edit in (1, 2):
            path.write_text(f"{head}0 3 * * * echo new-{edit} >>{out}\n", encoding="utf-8")
            host.process.send_signal(signal.SIGHUP)
            wait_for(lambda edit=edit: host.log.count("configuration reloaded") == edit, "the reload")
        node.release(old, token, "abandoned")
        wait_for(lambda: lines_of(out), "the firing runs")
        wait_for(lambda: node.request("GET", f"/schedules/{old}/timetable").status == 404, "the old timetable is withdrawn")
    equal(lines_of(out), ["old"], "the runs of the edited line")


def failing_line(out, gate):
    """Its attempts fail as soon as `gate` exists."""
    return f"# baton: attempts=2\n0 3 * * * echo $BATON_ATTEMPT >>{out}; until [ -e {gate} ]; do sleep 0.02; done; false\n"


def test_a_line_that_is_edited_while_it_runs_keeps_its_attempts():
    out, gate = pathlib.Path(harness.ROOT, unique("out")), pathlib.Path(harness.ROOT, unique("gate"))
    head = "# baton defaults: listen=off\n"
    path = write_crontab(head + failing_line(out, gate))
    offset_s = 86400 + 3 * 3600 + 1 - time.time() % 86400
    with Host("host", ["--crontab", str(path)], shared_cluster().nodes, offset_s, {"TZ": "UTC"}) as host:
        wait_for(lambda: lines_of(out), "the job runs")
        path.write_text(f"{head}0 3 * * * echo new >>{out}\n", encoding="utf-8")
        host.process.send_signal(signal.SIGHUP)
        wait_for(lambda: "configuration reloaded" in host.log, "the reload")
        gate.touch()
        wait_for(lambda: lines_of(out) == ["1", "2"], "the second attempt")


def test_a_line_that_is_removed_while_it_runs_leaves_no_timetable():
    """A request for another attempt would declare the timetable again."""
    out, gate = pathlib.Path(harness.ROOT, unique("out")), pathlib.Path(harness.ROOT, unique("gate"))
    head = f"# baton defaults: listen=off\n0 0 29 2 * true {out}\n"
    path = write_crontab(head + failing_line(out, gate))
    old = baton("agent", "--crontab", path, "--check").stdout.splitlines()[-1].split()[0]
    node = shared_cluster().leader()

    def is_declared():
        return node.request("GET", f"/schedules/{old}/timetable").status == 200

    offset_s = 86400 + 3 * 3600 + 1 - time.time() % 86400
    with Host("host", ["--crontab", str(path)], shared_cluster().nodes, offset_s, {"TZ": "UTC"}) as host:
        wait_for(lambda: lines_of(out) and is_declared(), "the job runs")
        path.write_text(head, encoding="utf-8")
        host.process.send_signal(signal.SIGHUP)
        wait_for(lambda: not is_declared(), "the timetable is withdrawn")
        gate.touch()
        wait_for(lambda: "outcome=failed" in host.log and process_tree(host.process.pid) == [host.process.pid], "its process has ended")
        host.process.terminate()
        equal((host.process.wait(30), is_declared(), len(lines_of(out))), (0, False, 1), "exit code, timetable and runs")


@marks.takes(10)
def test_a_restart_after_an_edit_does_not_repeat_the_firing():
    out, state = pathlib.Path(harness.ROOT, unique("out")), pathlib.Path(harness.ROOT, unique("state"))
    state.mkdir()
    head = "# baton defaults: listen=off\n"
    path = write_crontab(f"{head}0 3 * * * echo old >>{out}\n")
    offset_s = 86400 + 3 * 3600 + 1 - time.time() % 86400
    with Host("host", ["--crontab", str(path)], shared_cluster().nodes, offset_s, {"TZ": "UTC", "STATE_DIRECTORY": str(state)}) as host:
        wait_for(lambda: lines_of(out), "the job runs")
        for name, apply in (("reload", lambda: host.process.send_signal(signal.SIGHUP)), ("restart", host.restart), ("again", host.restart)):
            path.write_text(f"{head}0 3 * * * echo new >>{out}\n@every {short_period()} echo {name} >>{out}\n", encoding="utf-8")
            apply()
            wait_for(lambda name=name: lines_of(out).count(name) >= 2, "the added line runs")
            check("new" not in lines_of(out), f"the firing is repeated at the step {name}")


@marks.takes(10)
def test_a_new_id_plans_from_now_after_a_reload_and_after_a_restart():
    out, state = pathlib.Path(harness.ROOT, unique("out")), pathlib.Path(harness.ROOT, unique("state"))
    state.mkdir()
    line = f"0 3 * * * echo job >>{out}\n"
    path = write_crontab(f"# baton: listen=off\n{line}")
    offset_s = 86400 + 3 * 3600 + 1 - time.time() % 86400
    env = {"TZ": "UTC", "STATE_DIRECTORY": str(state)}
    with Host("host", ["--crontab", str(path)], shared_cluster().nodes, offset_s, env) as host:
        wait_for(lambda: lines_of(out), "the job runs")
        for name, apply in (("reload", lambda: host.process.send_signal(signal.SIGHUP)), ("restart", host.restart)):
            path.write_text(f"# baton: listen=off schedule={unique(name)}\n{line}@every {short_period()} echo {name} >>{out}\n", encoding="utf-8")
            apply()
            wait_for(lambda name=name: lines_of(out).count(name) >= 3, "the added line runs")
            equal(lines_of(out).count("job"), 1, f"the runs of the renamed line after a {name}")


@marks.root
def test_etc_environment_does_not_override_the_path():
    out, variables = pathlib.Path(harness.ROOT, unique("out")), pathlib.Path(harness.ROOT, unique("environment"))
    variables.write_text('PATH="/opt/bin"\nSITE=shop\n', encoding="utf-8")
    path = write_crontab(f"# baton: listen=off\n@every {short_period()} echo $PATH $SITE >>{out}\n")
    script = 'mount --bind "$1" /etc/environment && exec "$2" agent --crontab "$3"'
    env = environment({"BATON_ENDPOINT": f"http://127.0.0.1:{shared_cluster().nodes[0].http_port}", "RUNTIME_DIRECTORY": harness.ROOT})
    with subprocess.Popen(["unshare", "--mount", "sh", "-c", script, "sh", variables, harness.BATON, path], env=env, stderr=subprocess.DEVNULL) as agent:
        try:
            wait_for(lambda: lines_of(out), "the job runs")
        finally:
            agent.terminate()
    equal(lines_of(out)[0], "/usr/bin:/bin shop", "the variables")
