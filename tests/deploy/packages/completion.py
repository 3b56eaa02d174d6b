#!/usr/bin/env python3
"""Completion of `baton` and `batond`, typed into a real bash, with schedules from a real batond.

  tests/deploy/packages/completion.py BATOND BATON    ends with a line `N passed, N failed`
"""

import http.server
import json
import os
import pathlib
import pty
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

BATOND, BATON = (os.path.abspath(path) for path in sys.argv[1:3])
COMPLETIONS = pathlib.Path(__file__).resolve().parents[3] / "deploy/packages/completion"
SECONDS = 20
failures = []
reserved = []


class Shell:
    """An interactive bash. What `complete` has typed stands in the line as readline has it."""

    def __init__(self, environment):
        home = pathlib.Path(environment["HOME"])
        (home / "rc").write_text(
            "PS1='ready> '\nset +o history\n. /usr/share/bash-completion/bash_completion\n"
            f". {COMPLETIONS}/baton\n. {COMPLETIONS}/batond\n"
            "bind 'set enable-bracketed-paste off'\nbind 'set show-all-if-ambiguous on'\nbind 'set page-completions off'\n"
            "bind 'set completion-query-items 0'\n"
            "shown() { printf '\\n<<%s>>\\n' \"$READLINE_LINE\"; READLINE_LINE=; }\nbind -x '\"\\C-g\": shown'\n",
            encoding="utf-8",
        )  # fmt: skip
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            os.chdir(home)
            os.execvpe("bash", ["bash", "--noprofile", "--rcfile", str(home / "rc"), "-i"], environment)
        self.read_until(r"ready> $")

    def read_until(self, pattern):
        text, end = "", time.monotonic() + SECONDS
        while not re.search(pattern, text):
            if not select.select([self.terminal], [], [], max(0, end - time.monotonic()))[0]:
                raise AssertionError(f"no {pattern!r} in {text!r}")
            text += os.read(self.terminal, 65536).decode(errors="replace").replace("\r", "")
        return text

    def complete(self, line):
        """What stands in the line after TAB, and what was offered if there were several."""
        os.write(self.terminal, line.encode() + b"\t\x07")
        text = self.read_until(r"(?s)<<.*>>\n")
        offered, line = re.search(r"(?s)^(.*)\n<<(.*)>>\n", text).groups()
        return line, [words for words in offered.split("\n")[1:] if words]

    def close(self):
        os.kill(self.pid, signal.SIGKILL)
        os.waitpid(self.pid, 0)
        os.close(self.terminal)


def check(name, is_right, seen=""):
    print(f"{'ok    ' if is_right else 'FAILED'} {name}" + ("" if is_right else f": {seen!r}"))
    if not is_right:
        failures.append(name)
    check.count += 1


check.count = 0


def completes(shell, typed, wanted):
    seen = shell.complete(typed)
    check(f"{typed!r} becomes {wanted!r}", seen[0] == wanted, seen)


def offers(shell, typed, wanted):
    seen = set(" ".join(shell.complete(typed)[1]).split())
    check(f"{typed!r} offers {' '.join(sorted(wanted))}", set(wanted) <= seen, seen)


def free_port():
    """It stays bound, so the kernel assigns it to nobody else. SO_REUSEADDR lets batond listen on it."""
    held = socket.socket()
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind(("127.0.0.1", 0))
    reserved.append(held)
    return held.getsockname()[1]


class Hostile(http.server.BaseHTTPRequestHandler):
    """A service that names schedules as only an attacker would."""

    names = ["evil$(touch pwned)", "evil`touch pwned`", "evil;touch pwned", "evil\x1b]0;title\x07", "evil name", "evil\ntouch pwned", "evil-but-right"]
    asked = 0

    def do_GET(self):  # pylint: disable=invalid-name
        Hostile.asked += 1
        kind = "schedules" if "schedules" in self.path else "locks"
        policy = {"estimated_duration_ms": 0, "safety_margin_ms": 0, "max_ttl_ms": 1, "min_hold_ms": 0, "slots": 1, "max_attempts": 1}
        body = json.dumps({kind: [{"schedule_id": name, **policy} for name in self.names if kind == "schedules"], "next": None}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def test_words(shell):
    completes(shell, "baton sched", "baton schedule ")
    completes(shell, "baton schedule g", "baton schedule get ")
    completes(shell, "baton run --occ", "baton run --occurrence ")
    completes(shell, "baton run --on-error c", "baton run --on-error continue ")
    completes(shell, "baton run --output=l", "baton run --output=labelled ")
    completes(shell, "baton --endp", "baton --endpoint ")
    completes(shell, "baton release nightly 7 --outcome su", "baton release nightly 7 --outcome succeeded ")
    completes(shell, "baton release --outcome=ab", "baton release --outcome=abandoned ")
    offers(shell, "baton schedule ", ["set", "get", "list", "rm"])
    completes(shell, "baton run nightly -- unam", "baton run nightly -- uname ")
    completes(shell, "baton run nightly unam", "baton run nightly uname ")
    completes(shell, "baton list --token-file secr", "baton list --token-file secret.txt ")
    completes(shell, "batond --cluster-key-f", "batond --cluster-key-file ")
    completes(shell, "batond --disk-io p", "batond --disk-io pool ")
    completes(shell, "batond insp", "batond inspect ")


def test_schedules(shell, endpoint):
    completes(shell, "baton show comp", "baton show compaction ")
    completes(shell, "baton show held-o", "baton show held-only ")
    completes(shell, "baton run --ttl 10m comp", "baton run --ttl 10m compaction ")
    completes(shell, "baton runs team:a", "baton runs team:alpha@1 ")
    completes(shell, "baton runs team:alpha@", "baton runs team:alpha@1 ")
    completes(shell, f"baton --endpoint {endpoint} show comp", f"baton --endpoint {endpoint} show compaction ")
    offers(shell, "baton show ", ["compaction", "held-only", "team:alpha@1"])
    completes(shell, "baton status compa", "baton status compaction ")
    completes(shell, "baton pause held-only compa", "baton pause held-only compaction ")
    completes(shell, "baton host rm db", "baton host rm db-1 ")
    completes(shell, "baton group get bac", "baton group get backups ")
    completes(shell, "baton schedule set x --group bac", "baton schedule set x --group backups ")


def main():
    home = pathlib.Path(tempfile.mkdtemp())
    port = free_port()
    endpoint = f"http://127.0.0.1:{port}"
    (home / "bin").mkdir()
    (home / "bin/baton").symlink_to(BATON)
    (home / "bin/batond").symlink_to(BATOND)
    (home / "secret.txt").touch()
    environment = {"HOME": str(home), "PATH": f"{home}/bin:/usr/bin:/bin", "TERM": "dumb", "LANG": "C.UTF-8", "BATON_ENDPOINT": endpoint}
    batond = subprocess.Popen(
        [BATOND, "--data-dir", home / "data", "--http", f"127.0.0.1:{port}", "--raft", f"127.0.0.1:{free_port()}"], stderr=subprocess.DEVNULL
    )
    hostile = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Hostile)
    threading.Thread(target=hostile.serve_forever, daemon=True).start()
    shells = []
    try:
        commands = ("schedule set compaction --slots 1", "schedule set team:alpha@1 --slots 1", "group set backups --slots 2", "acquire held-only --ttl 1h", "drain db-1")
        for command in commands:
            subprocess.run([BATON, *command.split()], env=environment, check=True, stdout=subprocess.DEVNULL)
        shells.append(Shell(environment))
        test_words(shells[0])
        test_schedules(shells[0], endpoint)

        shells.append(Shell({**environment, "BATON_ENDPOINT": f"http://127.0.0.1:{hostile.server_port}"}))
        completes(shells[1], "baton show evil", "baton show evil-but-right ")
        check("the hostile service was asked", Hostile.asked > 0)
        check("nothing that it names is run", not (home / "pwned").exists())

        batond.terminate()
        batond.wait()
        seen = shells[0].complete("baton show comp")
        check("without the service nothing is offered, and nothing said", seen == ("baton show comp", []), seen)
    finally:
        for shell in shells:
            shell.close()
        hostile.shutdown()
        batond.kill()
        batond.wait()
        shutil.rmtree(home)
    print(f"{check.count - len(failures)} passed, {len(failures)} failed")
    return 1 if failures else 0


sys.exit(main())
