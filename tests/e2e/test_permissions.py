"""A data directory with files that the node's user may not read or write."""

import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import harness
import marks
from harness import Node, check, equal, wait_for
from test_backup import new_node, save, tool

MARKS = (marks.root,)
USER = 54321
AS_USER = ("setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups")


@contextmanager
def users_node() -> Iterator[Node]:
    """A node with an empty data directory of USER. It has a copy of batond, since USER may not reach the checkout."""
    marks.require_root()
    with tempfile.TemporaryDirectory(dir="/tmp") as home:
        os.chmod(home, 0o755)
        node = new_node("n1")
        node.binary = shutil.copy(harness.BATOND, home)
        os.chmod(node.binary, 0o755)
        node.directory = f"{home}/the data"
        os.mkdir(node.directory, 0o700)
        os.chown(node.directory, USER, USER)
        try:
            yield node
        finally:
            node.kill()


def inspect_as_user(node: Node, path: str) -> tuple[int, dict[str, object]]:
    done = subprocess.run([*AS_USER, node.binary, "inspect", "--json", path], capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, json.loads(done.stdout)


def follow_advice(node: Node, name: str) -> None:
    """Expects the node and `inspect` to blame root's file `name`, and runs the command that the node advises."""
    equal(node.start(wrapper=AS_USER).wait_exit(), 65, "the node's exit code")
    line = node.log.splitlines()[-1]
    check(f"{name} is owned by root" in line, line)
    code, report = inspect_as_user(node, node.directory)
    equal(code, 1, "the exit code of inspect")
    check("damage" not in report and "chown -R" in str(report["unreadable"]), str(report))
    subprocess.run(["sh", "-c", re.findall(r'chown [^"]*', line)[0]], check=True)


def test_the_advised_chown_repairs_a_recovery_as_root() -> None:
    with users_node() as node:
        equal(node.start(wrapper=AS_USER).wait_ready().stop(), 0, "the exit code")
        check(f"chown -R {USER}:{USER}" in tool("recover", "--data-dir", node.directory), "recover warns")
        follow_advice(node, "identity")
        node.start(wrapper=AS_USER).wait_ready()


def test_each_file_of_root_is_named() -> None:
    with users_node() as node:
        equal(node.start(wrapper=AS_USER).wait_ready().stop(), 0, "the exit code")
        for name in (node.directory, "vote", "log", "log/00000000000000000001.segment", "snapshot/newest"):
            os.chown(Path(node.directory, name), 0, 0)
            follow_advice(node, name)
        equal(inspect_as_user(node, node.directory)[0], 0, "the exit code of inspect")


def test_a_read_only_directory_is_a_warning_and_other_files_are_ignored() -> None:
    with users_node() as node:
        os.mkdir(f"{node.directory}/lost+found", 0o700)
        equal(node.start(wrapper=AS_USER).wait_ready().stop(), 0, "the exit code")
        check("chown" not in node.log, node.log)
        os.chown(f"{node.directory}/snapshot", 0, 0)
        os.chmod(f"{node.directory}/snapshot", 0o755)
        node.start(wrapper=AS_USER).wait_ready()
        wait_for(lambda: "snapshot is owned by root" in node.log, "the warning")
        code, report = inspect_as_user(node, node.directory)
        check(code == 0 and "snapshot is owned by root" in str(report["notes"]), str(report))


def test_an_unreadable_backup_is_not_damage() -> None:
    with users_node() as node:
        backup = save(node.start(wrapper=AS_USER).wait_ready(), f"{node.directory}.backup")
        os.chmod(backup, 0o600)
        code, report = inspect_as_user(node, backup)
        check(code == 65 and "damage" not in report and "owned by root" in str(report["unreadable"]), str(report))
