"""The README's shell function `once`, when something goes wrong. tests/docs runs the README's own example of it."""

import http.server
import itertools
import os
import pathlib
import re
import signal
import socket
import subprocess
import threading
import time

import marks
from harness import Cluster, check, equal, leader_and_follower, unique, wait_for
from ledger import DAY_S
from runs import environment

MARKS = (marks.unsanitized, marks.together)
README = pathlib.Path(__file__).resolve().parents[2] / "README.md"
SKIPPED, UNAVAILABLE = 75, 125
# Each parent pauses after a fork, so the job prints its first line before the shell or `timeout` has run another instruction.
SLOW_FORKS = ("strace", "-DD", "-f", "-o", os.devnull, "-e", "trace=clone", "-e", "inject=clone:delay_exit=100ms")


def start(port: int, job: str, script: str, shell: str = "sh", limit: str = "55m", wrapper: tuple[str, ...] = (), **variables: str) -> subprocess.Popen[str]:
    """The shell prints the function's exit code, which also shows that the function has not ended the shell."""
    function = re.findall(r"^once\(\) \($.*?^\)$", README.read_text(), re.MULTILINE | re.DOTALL)[0]
    function = function.replace(":7420/", f":{port}/").replace(" 55m ", f" {limit} ")
    command = [*wrapper, shell, "-c", f'{function}\ntrap : INT TERM HUP; once "$@"; echo "exit $?"', shell, job, "sh", "-c", script]
    return subprocess.Popen(command, env=environment(variables), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True)


def output(process: subprocess.Popen[str]) -> str:
    return process.communicate(timeout=120)[0]


def test_one_host_runs_the_job_whatever_its_name_and_time_zone() -> None:
    _, node = leader_and_follower()
    wait_for(lambda: time.time() % DAY_S < DAY_S - 20, "@day is not about to change", nodes=[node])
    job = unique("report")
    hosts = [start(node.http_port, job, "echo ran", shell, TZ=zone) for shell in ("sh", "bash") for zone in ("WEST+12", "EAST-14")]
    equal(sorted(map(output, hosts)), [f"exit {SKIPPED}\n"] * 3 + ["ran\nexit 0\n"], "hosts with one name")
    equal(output(start(node.http_port, job, "echo ran", BATON_HOLDER="late")), f"exit {SKIPPED}\n", "a late host")
    equal(node.request("GET", f"/status/{job}").json["state"], "ok", "the state")


def test_a_job_that_fails_or_overruns_is_released_as_failed() -> None:
    _, node = leader_and_follower()
    for script, limit in (("exit 3", "55m"), ("sleep 600; echo survived", "0.1")):
        job = unique("report")
        equal(output(start(node.http_port, job, script, limit=limit)), "exit 1\n", script)
        status = node.request("GET", f"/status/{job}").json
        equal((status["state"], status["running"]), ("failing", False), script)


def test_a_signal_stops_the_job_and_releases_the_lock() -> None:
    _, node = leader_and_follower()
    signals = (("sh", signal.SIGINT), ("bash", signal.SIGINT), ("sh", signal.SIGTERM), ("bash", signal.SIGHUP))
    for (shell, number), wrapper in itertools.product(signals, ((), SLOW_FORKS)):
        job = unique("report")
        process = start(node.http_port, job, "echo started; sleep 600; echo survived", shell, wrapper=wrapper)
        equal(process.stdout.readline(), "started\n", "the job's first line")
        os.killpg(process.pid, number)
        equal(output(process), "exit 1\n", f"{shell} after {number.name}")
        status = node.request("GET", f"/status/{job}").json
        equal((status["state"], status["running"]), ("failing", False), f"{shell} after {number.name}")


def test_a_release_that_fails_can_be_repeated() -> None:
    with Cluster(1).start() as cluster:
        node = cluster.nodes[0]
        printed, errors = start(node.http_port, "report", f"kill -KILL {node.process.pid}").communicate(timeout=120)
        equal(printed, "exit 0\n", errors)
        node.kill()
        node.start().wait_ready()
        (path,) = re.findall(r"^repeat: DELETE http://[^/]*(.*)$", errors, re.MULTILINE)
        equal(node.request("DELETE", path).status, 200, "the repeated release")
        equal(node.request("GET", "/status/report").json["state"], "ok", "the state")


def test_nothing_runs_without_a_grant() -> None:
    keys: list[str] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        """The job's name is the status. A 503 is retried, and then gets a 401."""

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            keys.append(self.headers["Idempotency-Key"])
            self.send_response(int(self.path.rpartition("/")[2]) if keys.count(keys[-1]) == 1 else 401)
            self.end_headers()
            self.wfile.write(b'{"token":201}')

        def log_message(self, *_: object) -> None:
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        for status in ("200", "307", "503"):
            equal(output(start(server.server_port, status, "echo ran")), f"exit {UNAVAILABLE}\n", f"status {status}")
        server.shutdown()
    check(len(keys) == 4 and len(set(keys)) == 3, f"only a retry repeats a key: {keys}")

    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        equal(output(start(closed.getsockname()[1], "report", "echo ran")), f"exit {UNAVAILABLE}\n", "connection refused")
