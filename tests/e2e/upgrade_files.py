"""What the writer of the fixtures tests/upgrade/KIND-VERSION.tar.xz shares with their tests: a clock, hosts and job files.

All programs run under a fake clock, so no lock, window or certificate depends on today's date. They see a host's folder as /etc, /run
and /var, so no fixture has a path of the machine that wrote it.
"""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import harness
import ledger
from adopt_host import create_host, inside
from client_setups import with_mount
from disks import single
from fake_clock import fake_clock
from harness import Node, check, unique
from runs import environment

WRITTEN_S = ledger.seconds("2026-01-01T12:00:00Z")
OPENED_S = WRITTEN_S + 600
BACKUP_LOCKS = 8000
JOB_FILE = "/etc/baton/agent.yaml"
CRON_AGENT = ("--crontab", "/etc/baton/adopted", "--system", "--set", "listen=off")
# Releases up to 0.5.0 name the last line after the value of MODE.
CRONTAB = "A=1\n# baton: schedule=report attempts=2\n0 3 * * * root shop-report\nB=2\n0 4 * * * root shop-export\n0 5 * * * root MODE='full' shop-dump\n"


def version_of(text: str) -> tuple[int, ...]:
    return tuple(map(int, text.split(".")))


def clock_at(instant_s: float) -> dict[str, str]:
    """The environment of programs whose wall clock shows that instant now."""
    return dict(fake_clock(FAKETIME=f"{instant_s - time.time():+.3f}", NO_FAKE_STAT="1"))


def start_node(home: pathlib.Path, clock: dict[str, str], **variables: str) -> Node:
    node: Node = single(str(home / "data"))
    node.start(env=fake_clock(thread_safe=True, FAKETIME=clock["FAKETIME"], NO_FAKE_STAT="1", **variables)).wait_ready()
    return node


def timetables(node: Node) -> dict[str, str]:
    """The cron expression of each schedule."""
    return {each["schedule_id"]: each["cron"] for each in node.request("GET", "/timetables").json["timetables"]}


def jobs_of(holder: str, version: str) -> list[dict[str, Any]]:
    """The jobs that leave something in the state directory of that release's agent. They write to /run/journal."""

    def note(word: str) -> str:
        return f"echo {word} >>/run/journal"

    manual = {"cron": "@manual", "window": "4h", "ttl": "2h"}
    rolling = {**manual, "hosts": "each", "command": ["true"], "reboot_command": f"{note('reboot')}; sleep 1000"}
    jobs: list[tuple[str, str, dict[str, Any]]] = [
        ("0.4.0", "crashed", {"schedule": "kept", "cron": "0 3 1 7 *", "ttl": "2h", "command": ["true"]}),
        ("0.4.0", "crashed", {"schedule": "removed", "cron": "0 4 1 7 *", "ttl": "2h", "command": ["true"]}),
        ("0.5.0", "crashed", {"schedule": "running", **manual, "shell": f"{note('running')}; sleep 1000"}),
        ("0.6.0", "rebooted", {"schedule": "patch", **rolling, "reboot_if": "true", "verify": note("verify")}),
        ("1.0.0", "crashed", {"schedule": "logged", **manual, "shell": "echo the output", "keep_output": 1}),
        ("1.0.0", "crashed", {"schedule": "revoked", **manual, "attempts": 2, "shell": "sleep 1000"}),
    ]
    return [job for since, host, job in jobs if host == holder and version_of(since) <= version_of(version)]


class Host:
    """A job host with a boot id of its own. Needs root."""

    def __init__(self, name: str, clock: dict[str, str], node: Node | None = None) -> None:
        self.root = create_host({"sbin/crond": "cronie 1.7.2\n", "run/boot_id": unique("boot") + f"-{os.urandom(4).hex()}\n", "run/journal": ""})
        self.state = self.root / "var/lib/baton-agent"
        self.state.mkdir(parents=True)
        self.prefix = with_mount(str(self.root / "run/boot_id"), "/proc/sys/kernel/random/boot_id")
        self.env = {**clock, "BATON_HOLDER": name, "STATE_DIRECTORY": "/var/lib/baton-agent"}
        if node is not None:
            self.env["BATON_ENDPOINT"] = f"http://127.0.0.1:{node.http_port}"

    @property
    def journal(self) -> list[str]:
        return (self.root / "run/journal").read_text().split()

    def write_jobs(self, jobs: list[dict[str, Any]]) -> None:
        (self.root / JOB_FILE.lstrip("/")).write_text(json.dumps({"listen": "off", "jobs": jobs}, indent=1))

    def run(self, *command: str, code: int = 0) -> str:
        """Returns the output of a command that must exit with `code`."""
        done = subprocess.run([*self.prefix, *inside(self.root, *command)], env=environment(self.env), stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)  # fmt: skip
        check(done.returncode == code, f"{command} exited with {done.returncode}: {done.stdout}")
        return done.stdout

    @contextlib.contextmanager
    def running(self, *command: str) -> Iterator[pathlib.Path]:
        """Yields the command's log. The end of the block is a power cut: the command and all its descendants are killed at once."""
        path = self.root / "run" / unique("log")
        with path.open("wb") as log:
            process = subprocess.Popen([*self.prefix, *inside(self.root, *command)], env=environment(self.env), stdin=subprocess.DEVNULL,
                                       stdout=log, stderr=log, start_new_session=True)  # fmt: skip
        harness.PROCESSES.append(process)
        try:
            yield path
        except harness.Failure as failure:
            raise harness.Failure(f"{failure}: {path.read_text()[-3000:]}") from None
        finally:
            for pid in freeze_tree(process.pid):
                os.kill(pid, signal.SIGKILL)
            process.wait()

    @contextlib.contextmanager
    def own_network(self) -> Iterator[None]:
        """Within the block, the host's commands share a loopback interface on which every port is free."""
        script = "ip link set lo up && echo && exec cat"
        with subprocess.Popen(["unshare", "--net", "sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as keeper:
            check(keeper.stdout is not None and keeper.stdout.readline() == b"\n", "the network namespace is ready")
            self.prefix = ["nsenter", f"--target={keeper.pid}", "--net", *self.prefix]
            yield


def freeze_tree(pid: int) -> list[int]:
    """Stops a process and its descendants, and returns their ids."""
    try:
        os.kill(pid, signal.SIGSTOP)
        children = [int(word) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/children") for word in path.read_text().split()]
    except (ProcessLookupError, FileNotFoundError):
        return []
    return [pid, *(each for child in children for each in freeze_tree(child))]
