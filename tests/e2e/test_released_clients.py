"""Programs and files written against 0.3.0 work with this version, in every combination of old and new client and server."""

import contextlib
import itertools
import json
import os
import pathlib
import subprocess

import harness
import marks
from harness import check, equal, unique, wait_for
from runs import environment
from test_backup import new_node
from test_rolling_upgrade import released
from test_upgrade import FIXTURES

MARKS = (marks.unsanitized, marks.old_release)
FIRING = "2026-03-01T03:00:00Z"


def old(name):
    return str(pathlib.Path(released("0.3.0")).with_name(name))


@contextlib.contextmanager
def server(binary):
    node = new_node("n1")
    node.binary = binary
    try:
        node.start().wait_ready()
        yield f"http://127.0.0.1:{node.http_port}"
    finally:
        node.kill()


def session(baton, endpoint):
    """The exit codes and facts that a script sees."""
    schedule = unique("job")

    def call(*arguments, holder="a"):
        env = environment({"BATON_ENDPOINT": endpoint, "BATON_HOLDER": holder})
        return subprocess.run([baton, *arguments], env=env, capture_output=True, text=True, timeout=60, check=False)

    run = ["run", schedule, "--ttl", "1m", "--occurrence", FIRING, "--log-level", "debug", "--"]
    granted = call("acquire", schedule, "--ttl", "1m", "--json")
    equal(granted.returncode, 0, granted.stderr)
    token = str(json.loads(granted.stdout)["token"])
    skipped = call(*run, "echo", "ran", holder="b")
    check(f"schedule {schedule} skipped — lock held by peer a" in skipped.stderr, skipped.stderr)
    steps = [
        skipped,
        call("acquire", schedule, "--ttl", "1m", holder="b"),
        call("renew", schedule, token, "--ttl", "2m", "--json"),
        call("show", schedule, "--json"),
        call("release", schedule, token, "--json"),
        call(*run, "sh", "-c", 'echo "$BATON_OCCURRENCE"'),
        call(*run, "echo", "again"),
        call("run", schedule, "--ttl", "1m", "--", "sh", "-c", "exit 3"),
        call("health"),
    ]
    runs = json.loads(call("runs", schedule, "--json").stdout)["runs"]
    return [step.returncode for step in steps], [steps[i].stdout for i in (0, 5, 6)], [each["outcome"] for each in runs]


def test_a_script_sees_the_same_with_either_command_and_server():
    with server(old("batond")) as old_server, server(None) as new_server:
        expected = session(old("baton"), old_server)
        equal(expected[1:], (["", f"{FIRING}\n", ""], ["failed", "succeeded", "succeeded"]), "0.3.0 with itself")
        equal(session(old("baton"), new_server), expected, "the old command with the new server")
        equal(session(harness.BATON, old_server), expected, "the new command with the old server")
        equal(session(harness.BATON, new_server), expected, "the new command with the new server")


def test_a_program_linked_with_the_old_library_runs_with_either_library_and_server():
    old_folder = os.path.dirname(old("libbaton.so"))
    new_folder = harness.built("client/lib")
    program = os.path.join(harness.ROOT, unique("program"))
    subprocess.run(["cc", "-o", program, os.path.join(FIXTURES, "program.c"), f"-I{old_folder}", f"-L{old_folder}", "-lbaton"], check=True)
    with server(old("batond")) as old_server, server(None) as new_server:
        for folder, endpoint in itertools.product((old_folder, new_folder), (old_server, new_server)):
            schedule = unique("job")
            done = subprocess.run([program, endpoint, schedule], env={"LD_LIBRARY_PATH": folder}, capture_output=True, text=True, check=True)
            *lines, version = done.stdout.splitlines()
            equal(version == "version 0.3.0", folder == old_folder, f"{version} is loaded from {folder}")
            check(lines.pop(-3).startswith(f"schedule {schedule} skipped — "), done.stdout)
            expected = ["renew 0", "keep 0", f"held by a for {FIRING}", "show 0", f"schedule {schedule} skipped — lock held by peer a"]
            equal(lines, [*expected, "acquire 1", "holder a", "release 0", "acquire 2", "code occurrence_done"], f"{folder}, {endpoint}")


@contextlib.contextmanager
def agent(baton, holder, endpoint, journal):
    home = pathlib.Path(harness.ROOT, unique("agent"))
    home.mkdir()
    env = environment({"BATON_ENDPOINT": endpoint, "BATON_HOLDER": holder, "JOURNAL": str(journal), "RUNTIME_DIRECTORY": str(home)})
    with open(home / "log", "wb") as log:
        process = subprocess.Popen([baton, "agent", "--config", os.path.join(FIXTURES, "agent-0.3.0.yaml")], env=env, stderr=log)
    harness.PROCESSES.append(process)
    try:
        yield
    finally:
        process.terminate()
        equal(process.wait(60), 0, (home / "log").read_text())


def check_shared_file(endpoint):
    journal = pathlib.Path(harness.ROOT, unique("journal"))
    journal.touch()

    def wait_for_more(what):
        before = len(journal.read_text().splitlines())
        # The old agent may leave a lock behind when it stops, and the file's TTL is a minute.
        wait_for(lambda: len(journal.read_text().splitlines()) >= before + 2, what, 120)

    with contextlib.ExitStack() as new:
        with agent(old("baton"), "old", endpoint, journal):
            wait_for_more("the old agent runs the job")
            new.enter_context(agent(harness.BATON, "new", endpoint, journal))
            wait_for_more("both agents share the job")
        wait_for_more("the new agent runs the job")
    lines = journal.read_text().splitlines()
    check(len(set(lines)) == len(lines) and all(line.endswith("Z hello") for line in lines), f"each firing once: {lines}")


def test_old_and_new_agents_share_an_old_file_on_the_new_server():
    with server(None) as endpoint:
        check_shared_file(endpoint)


def test_old_and_new_agents_share_an_old_file_on_the_old_server():
    with server(old("batond")) as endpoint:
        check_shared_file(endpoint)
