"""Hosts that run `baton agent`, and can be killed, paused, restarted and reloaded as a whole."""

import contextlib
import glob
import json
import os
import pathlib
import signal
import subprocess
import time

import harness
from fake_clock import fake_clock
from harness import check, equal, unique, wait_for
from runs import environment


def process_tree(pid):
    tree = [pid]
    for parent in tree:
        for path in glob.glob(f"/proc/{parent}/task/*/children"):
            with contextlib.suppress(OSError):
                tree += [int(child) for child in pathlib.Path(path).read_text(encoding="ascii").split()]
    return tree


def send(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def skewed_clock(offset_s):
    """The environment of processes whose wall clock is `offset_s` ahead."""
    return fake_clock(FAKETIME=f"{offset_s:+.3f}") if offset_s != 0 else {}


class Host:
    def __init__(self, name, arguments, nodes, offset_s=0.0, env=None):
        self.name = name
        self.offset_s = offset_s
        self.arguments = arguments
        self.home = pathlib.Path(harness.ROOT, unique(name))
        self.home.mkdir()
        self.env = environment({
            "BATON_HOLDER": name,
            "BATON_ENDPOINT": ",".join(f"http://127.0.0.1:{node.http_port}" for node in nodes),
            "RUNTIME_DIRECTORY": str(self.home),
            **skewed_clock(offset_s),
            **(env or {}),
        })  # fmt: skip
        self.process = None
        self.paused = []
        self.log_mark = 0  # the size of the log at the last start or reload

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.kill()

    @property
    def log(self):
        return (self.home / "log").read_text(encoding="utf-8", errors="replace")

    def start(self):
        with open(self.home / "log", "ab") as log:
            self.log_mark = log.tell()
            self.process = subprocess.Popen(
                [harness.BATON, "agent", *self.arguments],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.env, start_new_session=True,
            )  # fmt: skip
        harness.PROCESSES.append(self.process)
        return self

    def wait_logged(self, text):
        def is_logged():
            log.seek(self.log_mark)
            fresh = log.read()
            check(self.process.poll() is None, f"{self.name} ended with {self.process.returncode}: {fresh[-2000:]}")
            return text.encode() in fresh

        with open(self.home / "log", "rb") as log:
            wait_for(is_logged, f"{self.name} logs {text}")

    def wait_started(self):
        self.wait_logged("msg=started")

    def reload(self):
        self.log_mark = (self.home / "log").stat().st_size
        self.process.send_signal(signal.SIGHUP)
        self.wait_logged('msg="configuration reloaded"')

    def pause(self):
        """Stops every process of the host, including those that are forked meanwhile."""
        self.paused = []
        while fresh := [pid for pid in process_tree(self.process.pid) if pid not in self.paused]:
            send(fresh, signal.SIGSTOP)
            self.paused += fresh
            time.sleep(0.005)  # lets a fork that is under way finish

    def resume(self):
        send(reversed(self.paused), signal.SIGCONT)

    def kill(self):
        """A power cut: no process gets to report anything."""
        if self.process.poll() is None:
            self.pause()
            send(self.paused, signal.SIGKILL)
            self.process.wait(20)

    def stop(self):
        self.process.terminate()
        equal(self.process.wait(180), 0, f"{self.name}'s exit code after SIGTERM")

    def restart(self):
        self.stop()
        self.start()


class Member(Host):
    """A host with its own configuration file, state directory and link to the nodes."""

    def __init__(self, name, link, offset_s, journal):
        self.link = link
        self.files = pathlib.Path(harness.ROOT, unique(f"{name}-files"))
        self.failures, state = self.files / "failures", self.files / "state"
        for directory in (self.failures, state):
            directory.mkdir(parents=True)
        env = {"BATON_ENDPOINT": link.endpoints, "STATE_DIRECTORY": str(state), "JOURNAL": str(journal.path), "FAILURES": str(self.failures)}
        super().__init__(name, ["--config", str(self.files / "agent.yaml")], [], offset_s, env)

    def configure(self, configuration):
        (self.files / "agent.yaml").write_text(json.dumps(configuration), encoding="utf-8")
