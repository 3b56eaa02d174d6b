"""Mail from a crontab, and the options for containers."""

import os
import shutil
import signal
import subprocess
from pathlib import Path

import harness
import marks
from fleet import Host
from harness import Cluster, check, equal, short_period, wait_for
from runs import children
from test_crontab import baton, lines_of, open_directory, write_crontab

# A job must start before its next firing. With a sanitizer on a busy machine, starting four of them takes more than a second.
CRONTAB = """@every 5s echo unaddressed
MAILTO=ops
MAILFROM=cron
@every 5s true
@every 5s -n echo fine
*/5 * * * * * * -n echo "5% $SHOP ${BATON_ENDPOINT-unset}"; false
"""


def mock_sendmail(out: Path, first: str = ":") -> dict[str, str]:
    """Returns the agent's environment. Each message becomes a file *.mail, after the shell line `first`."""
    (out / "sendmail").write_text(f'#!/bin/sh\ncd {out}; {first}; {{ echo "$@"; cat; }} >$$; mv $$ $$.mail\n')
    (out / "sendmail").chmod(0o755)
    return {"PATH": f"{out}:/usr/bin:/bin"}


def gated_job(out: Path) -> list[str]:
    """Returns the agent's arguments. The job creates `started` and then waits for `gate`."""
    line = f"cd {out}; echo before; touch started; while [ -e started -a ! -e gate ]; do sleep 0.1; done; echo after"
    return ["--crontab", str(write_crontab(f"MAILTO=ops\n@every {short_period()} [ -e {out}/started ] || {{ {line}; }}\n")), "--set", "listen=off"]


def bodies(out: Path) -> list[str]:
    return [path.read_text().partition("\n\n")[2] for path in out.glob("*.mail")]


@marks.takes(10)
def test_only_wanted_output_is_mailed() -> None:
    with Cluster() as cluster, open_directory() as out:
        cluster.start()
        arguments = ["--crontab", str(write_crontab(CRONTAB)), "--inherit", "--seconds", "--set", "output=labelled", "--set", "listen=off"]
        with Host("host", arguments, cluster.nodes, env={**mock_sendmail(out), "SHOP": "shop"}) as host:
            wait_for(lambda: len(bodies(out)) > 1 and "msg=fine" in host.log, "two mails")
            check('msg="5% shop unset"' in host.log, host.log)
            mails = [path.read_text() for path in out.glob("*.mail")]
            host.stop()
        for mail in mails:
            check("-f cron\nFrom: cron\nTo: ops\n" in mail and mail.endswith("\n\n5% shop unset\n"), mail)


def test_mail_outlives_its_agent() -> None:
    with Cluster() as cluster, open_directory() as out:
        cluster.start()
        with Host("host", gated_job(out), cluster.nodes, env=mock_sendmail(out)) as host:
            wait_for((out / "started").exists, "the job starts")
            host.process.kill()
            host.process.wait()
            host.start().wait_started()
            (out / "gate").touch()
            wait_for(lambda: bodies(out), "the mail")
            host.stop()
        equal(bodies(out), ["before\nafter\n"], "the mail")


@marks.root
def test_the_first_process_of_a_container_waits_for_mail() -> None:
    with Cluster() as cluster, open_directory() as out:
        cluster.start()
        env = {**mock_sendmail(out, "sleep 2"), "BATON_ENDPOINT": f"http://127.0.0.1:{cluster.nodes[0].http_port}"}
        command = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child", str(harness.BATON), "agent", *gated_job(out)]
        with subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as container:
            try:
                wait_for((out / "started").exists, "the job starts")
                os.kill(children(container.pid)[0], signal.SIGTERM)
                (out / "gate").touch()
                log = container.communicate(timeout=60)[0]
            finally:
                container.kill()
        equal((container.returncode, bodies(out)), (0, ["before\nafter\n"]), f"the exit code and the mail: {log!r}")


@marks.root
def test_a_missing_sendmail_gets_one_warning() -> None:
    files = [f"--crontab={write_crontab(CRONTAB)}" for _ in range(2)]
    script = 'mount -t tmpfs tmpfs /usr/sbin && PATH=/nowhere exec "$@"'  # /usr/lib/sendmail is a link to there
    command = ["unshare", "--mount", "sh", "-c", script, "sh", str(harness.BATON), "agent", *files, "--seconds", "--check"]
    errors = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stderr
    equal(errors.count("install sendmail"), 1, f"the warnings in {errors}")


@marks.root
def test_a_users_own_crontab_inherits_nothing() -> None:
    with Cluster() as cluster, open_directory() as out:
        cluster.start()
        own, roots = [write_crontab(f"@every {short_period()} echo $USER ${{SHOP-unset}} $(pwd -P) >>{out}/{name}\n") for name in ("own", "roots")]
        own = Path(shutil.move(own, out / "nobody"))
        shutil.chown(own, "nobody")
        arguments = [f"--crontab={own}", f"--crontab={roots}", "--inherit", "--set", "listen=off"]
        with Host("host", arguments, cluster.nodes, env={"SHOP": "shop", "USER": "agent"}) as host:
            wait_for(lambda: lines_of(out / "own") and lines_of(out / "roots"), "both jobs run")
            check("--inherit does not apply" in host.log, host.log)
            host.stop()
        equal([lines_of(out / name)[0] for name in ("own", "roots")], ["nobody unset /", f"agent shop {Path.cwd()}"], "what the jobs got")


def test_set_gives_defaults_to_every_format() -> None:
    settings = ["endpoints=http://127.0.0.1:1,http://127.0.0.1:2", "limits=io:1", "limit=io", "timezone=UTC", "timezone=Asia/Tokyo"]
    for option, text in (
        ("--crontab", "@daily true\n# baton: timezone=Asia/Dubai\n@daily false\n"),
        ("--config", 'jobs: [{schedule: a, cron: "@daily", shell: ls}, {schedule: b, cron: "@daily", shell: ls, timezone: Asia/Dubai}]'),
    ):
        listing = baton("agent", option, str(write_crontab(text)), *[f"--set={pair}" for pair in settings], "--check").stdout
        equal([line[-6:] for line in listing.splitlines()], ["+09:00", "+04:00"], f"the zones with {option}")


def test_set_counts_without_any_file() -> None:
    with Cluster() as cluster, open_directory() as empty:
        cluster.start()
        empty.chmod(0o755)
        for wrong in ("attempts=many", "colour=red", "schedule=a", "environment=A"):
            errors = baton("agent", "--crontab", str(empty), "--set", wrong, "--check", code=78).stderr
            check("--set: " in errors and wrong.partition("=")[0] in errors, errors)
        baton("agent", "--crontab", str(empty), "--set", "wait=2h", "--set", "success_codes=300", "--check")  # no job uses them
        endpoint = f"http://127.0.0.1:{cluster.nodes[0].http_port}"
        arguments = ["--crontab", str(empty), f"--set=endpoints={endpoint}", "--set=holder=named", "--set=listen=off"]
        with Host("host", arguments, [], env={"BATON_ENDPOINT": f"http://127.0.0.1:{harness.free_port()}"}):
            wait_for(lambda: "named" in baton("hosts", "--endpoint", endpoint).stdout, "the host appears", pause=0.2)


def test_seconds_tells_fields_from_commands() -> None:
    def checked(line: str, code: int = 0) -> subprocess.CompletedProcess[str]:
        return baton("agent", "--crontab", str(write_crontab(line + "\n")), "--seconds", "--check", env={"TZ": "UTC"}, code=code)

    for fields, command, time in (
        ("1 2 3 * * MON-FRI *", "ls", "03:02:01"),
        ("1 2 3 * * 5L *", "ls", "03:02:01"),
        ("1 2 3 * * *", "ls *", "02:01:00"),
        ("1 2 3 * *", "monitor 8080", "02:01:00"),
        ("1 2 3 * *", "7z *", "02:01:00"),
    ):
        done = checked(f"{fields} {command}")
        check(done.stdout.count(f"T{time}") == 3 and f" runs {command}\n" in done.stderr, done)
    for fields in ("1 2 3 * * 2030", "1 2 3 * * * 2030", "1 2 3 * * 1-5"):
        check("year" in checked(f"{fields} ls", 78).stderr, fields)
