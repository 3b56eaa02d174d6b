"""`environment_file`: which processes get its variables, with whose rights it is read, and what the cluster sees."""

import json
import os
import pathlib
import subprocess

import harness
import marks
from harness import check, equal, unique, wait_for
from program import Client
from test_crontab import open_directory
from test_crontab_files import NOBODY, STRANGER, Site, write


def trigger(site: Site, job: str) -> None:
    wait_for(lambda: job in site.jobs(), f"{job} is declared")
    Client(*site.nodes).done("trigger", site.prefix + job)


def first_line(path: pathlib.Path) -> str:
    wait_for(lambda: path.exists() and "\n" in path.read_text(encoding="utf-8"), f"{path.name} is written")
    return path.read_text(encoding="utf-8").splitlines()[0]


def write_jobs(site: Site, **jobs: dict[str, object]) -> pathlib.Path:
    return write(site.root / "agent.yaml", json.dumps({
        "defaults": {"environment_file": str(site.root / "env"), "directory": str(site.root)},
        "jobs": [{"job": name, "cron": "@manual", **keys} for name, keys in jobs.items()]}))


def test_every_command_gets_the_present_values_and_the_cluster_none() -> None:
    site = Site()
    write(site.root / "env", "A=first\nB=file\nBATON_HOLDER=file\nBATON_X=file\nhttp_proxy=invalid://\n")
    steps = {key: f"echo $A $B $BATON_HOLDER $BATON_X >>{key}" for key in ("only_if", "shell", "verify")}
    jobs = write_jobs(site, good={"environment": {"B": "job"}, **steps},
                      bad={"shell": 'echo "<$A|$LINES|$SHORT|$DB_PW>"; exit 1', "report_output": True, "on_failure": "echo $A >>hook"})
    with site.agent(jobs, A="agent") as host:
        trigger(site, "good")
        for key in steps:
            equal(first_line(site.root / key), f"first job {host.name}", key)
        write(site.root / "env", "A=second\nLINES='ab\ncd'\nSHORT=a1c\nDB_PW=word\n")
        trigger(site, "bad")
        equal(first_line(site.root / "hook"), "second", "on_failure")
        wait_for(lambda: "<second|***|a1c|***>" in str(Client(*site.nodes).run("status", site.prefix + "bad")[1]), "the masked output")


def test_a_missing_file_means_could_not_start() -> None:
    site = Site()
    jobs = write_jobs(site, plain={"shell": "touch ran", "on_failure": "echo $BATON_REASON >>plain"},
                      checked={"shell": "touch ran", "only_if": "touch ran", "on_failure": "echo $BATON_REASON >>checked"})
    command = [harness.BATON, "agent", "--config", str(jobs), "--check", "--strict"]
    check("No such file" in subprocess.run(command, capture_output=True, text=True, check=False).stderr, "--check warns")
    subprocess.run([*command, "--portable"], capture_output=True, check=True)
    with site.agent(jobs):
        site.wait_status("environment_file")
        for job in ("plain", "checked"):
            trigger(site, job)
            equal(first_line(site.root / job), "could_not_start", job)
    check(not (site.root / "ran").exists(), "nothing ran without the variables")


def test_check_fails_for_a_file_that_can_never_load() -> None:
    with open_directory() as top:
        jobs = write(top / "jobs.yaml", f"jobs: [{{job: a, cron: '@daily', shell: 'true', environment_file: {top}/env}}]")
        for content, cause in (("A=1".encode("utf-16"), "zero byte"), (b"#" * 140000, "larger than"), (b"A=1\n" * 5000, "more than")):
            (top / "env").write_bytes(content)
            result = subprocess.run([harness.BATON, "agent", "--config", str(jobs), "--check"], capture_output=True, text=True, check=False)
            equal((result.returncode, result.stderr.count(cause)), (78, 1), result.stderr)


def test_a_misread_line_stops_the_jobs_that_need_its_variable() -> None:
    site = Site()
    write(site.root / "env", "BASE=/srv\nexport CACHE=$BASE/cache\n")
    jobs = write_jobs(site, needs={"shell": "touch ran", "only_if": "touch ran", "on_failure": "touch ran"},
                      plain={"shell": "touch ran", "on_failure": "touch ran"},
                      overrides={"shell": "echo $CACHE >>overrides", "environment": {"CACHE": "own"}})
    code, _, errors = Client(*site.nodes).run("agent", "--config", str(jobs), "--check")
    equal((code, errors.count("line 2 has a $")), (78, 2), errors)
    with site.agent(jobs) as host:
        site.wait_status("line 2 has a $")
        for job in ("needs", "plain", "overrides"):
            trigger(site, job)
        equal(first_line(site.root / "overrides"), "own", "the job's own value")
        wait_for(lambda: host.log.count("on_failure failed") == 2, "on_failure is refused")
    check(not (site.root / "ran").exists(), "nothing ran without the variable")


@marks.root
def test_only_a_users_own_crontab_reads_with_that_users_rights() -> None:
    site = Site()
    with open_directory() as home:
        private = write(home / "private", "A=private\nB=file\nPATH=/opt:/bin\n", mode=0o600)
        own = write(home / "own", "A=own\n", NOBODY, 0o600)
        roots = write(site.root / "shop", f"B=crontab\n# baton: job=a user=nobody environment_file={private}\n"
                                          f"0 0 29 2 * echo $A $B $PATH $LOGNAME >>{home}/a\n")
        report = f"echo $A $BATON_REASON >>{home}/c"
        users = write(site.root / "nobody", f"# baton: job=b environment_file={own}\n0 0 29 2 * echo $A >>{home}/b\n"
                                            f"# baton: job=c environment_file={private} only_if='{report}' on_failure='{report}'\n"
                                            f"0 0 29 2 * {report}\n", NOBODY, 0o600)
        with site.agent(roots, users):
            for job, expected in {"a": "private crontab /opt:/bin nobody", "b": "own", "c": "could_not_start"}.items():
                trigger(site, job)
                equal(first_line(home / job), expected, job)


def link(path: pathlib.Path, target: pathlib.Path | str, uid: int) -> pathlib.Path:
    path.symlink_to(target)
    os.lchown(path, uid, -1)
    return path


def make_directories(top: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """A file that only root may read, and a directory of the job's user."""
    top.chmod(0o755)
    secret = write(top / "etc/env", "A=secret\n", mode=0o600)
    secret.parent.chmod(0o755)
    app = write(top / "app/env", "A=own\n", NOBODY, 0o600).parent
    os.chown(app, NOBODY, -1)
    return secret, app


@marks.root
def test_check_says_what_the_jobs_user_can_do_to_the_path() -> None:
    with open_directory() as top:
        secret, app = make_directories(top)
        os.link(write(top / "etc/linked", "A=secret\n", mode=0o600), app / "hard")
        sticky = write(top / "tmp/env", "A=secret\n", mode=0o600).parent
        sticky.chmod(0o1777)
        warnings = {
            secret: "",
            top / "etc/linked": "",
            sticky / "env": "",
            link(top / "roots", "etc/../etc/env", 0): "",
            link(app / "own", "env", NOBODY): "",
            link(top / "release", "app", STRANGER) / "env": "",
            app / "env": "can replace it",
            write(app / "below/env", "A=secret\n", mode=0o600): "can replace it",
            link(app / "roots", secret, 0): "can replace it",
            link(top / "into", "app/env", 0): "can replace it",
            link(app / "file", secret, NOBODY): "symbolic link in its path",
            link(app / "directory", "../etc", NOBODY) / "env": "symbolic link in its path",
            link(top / "chain", "app/file", 0): "symbolic link in its path",
            link(sticky / "planted", secret, STRANGER): "symbolic link in its path",
            link(app / "strangers", secret, STRANGER): "symbolic link in its path",
            link(top / "current", "etc", STRANGER) / "env": "symbolic link in its path",
            link(top / "via", "current/env", 0): "symbolic link in its path",
            pathlib.Path(f"/proc/self/root{app}/file"): "symbolic link in its path",
            app / "hard": "hard link",
            link(top / "loop", "loop", 0): "Too many levels",
            write(top / "etc/comment", "A=1 # one\n"): "line 1 has a comment",
        }
        for path, warning in warnings.items():
            job = {"job": "a", "cron": "@manual", "user": "nobody", "environment_file": str(path), "shell": "true"}
            jobs = write(top / "agent.yaml", json.dumps({"jobs": [job]}))
            result = subprocess.run([harness.BATON, "agent", "--config", str(jobs), "--check", "--strict"],
                                    capture_output=True, text=True, check=False)
            check(warning in result.stderr and (result.returncode == 0) == (warning == ""), f"{path}: {result.stderr}")


@marks.root
def test_a_link_of_the_jobs_user_gives_no_command_roots_values() -> None:
    site = Site()
    with open_directory() as top:
        secret, app = make_directories(top)
        files = {"roots": secret, "users": link(app / "stolen", secret, NOBODY), "own": link(app / "link", "env", NOBODY)}
        report = f'echo "$A$BATON_REASON" >>{app}/${{BATON_SCHEDULE##*.}}'
        jobs = write_jobs(site, **{job: {"user": "nobody", "directory": "/", "environment_file": str(path), "shell": report,
                                         "only_if": f'test -z "$A" || {report}', "on_failure": report} for job, path in files.items()})
        with site.agent(jobs):
            for job, expected in {"roots": "secret", "users": "could_not_start", "own": "own"}.items():
                trigger(site, job)
                equal(first_line(app / job), expected, job)


@marks.root
def test_the_jobs_user_cannot_redirect_the_status_file() -> None:
    site = Site()
    with open_directory() as top:
        secret, app = make_directories(top)

        def run(status: pathlib.Path, line: str) -> subprocess.CompletedProcess[str]:
            # The shell's process becomes baton, whose process id is in the name of the status file's draft.
            command = ["sh", "-c", 'RUN_PID=$$ exec "$@"', "sh", harness.BATON, "run", unique("status"), "--user", "nobody",
                       "--ttl", "30s", "--status-file", str(status), "-c", line]
            return subprocess.run(command, env=Client(*site.nodes).environment, capture_output=True, text=True, check=False)

        equal(run(link(app / "here", ".", NOBODY) / "status", f"ln -s {secret} {app}/status.$RUN_PID.tmp").returncode, 0, "exit code")
        equal(json.loads((app / "status").read_text(encoding="utf-8"))["outcome"], "succeeded", "the status file")
        check("symbolic link" in run(app / "here/env", f"ln -sfn {secret.parent} {app}/here").stderr, "redirected during the run")
        check("symbolic link" in run(app / "here/env", "true").stderr, "redirected before the run")
        check("symbolic link" in run(link(top / "current", "etc", STRANGER) / "env", "true").stderr, "redirected by a third user")
        equal(secret.read_text(encoding="utf-8"), "A=secret\n", "root's file")
