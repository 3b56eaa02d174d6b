"""`environment_file`: which processes get its variables, with whose rights it is read, and what the cluster sees."""

import json
import pathlib
import subprocess

import harness
import marks
from harness import check, equal, wait_for
from program import Client
from test_crontab import open_directory
from test_crontab_files import NOBODY, Site, write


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
