"""The `baton` program: started, read and judged."""

import concurrent.futures
import fcntl
import json
import os
import pty
import re
import struct
import subprocess
import termios

import harness
from harness import check, equal

OK, REFUSED, USAGE, OUTPUT, LOST, DENIED, UNAVAILABLE = 0, 1, 64, 74, 76, 77, 125

class Client:
    """Runs the program for some nodes. `node` may be one, or several."""

    def __init__(self, *nodes, **variables):
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("BATON_", "NO_COLOR"))}
        self.environment = {**inherited, **harness.NO_CLIENT_FILE, "TZ": "Asia/Tokyo", "TERM": "xterm", **variables}
        if nodes:
            self.environment["BATON_ENDPOINT"] = ",".join(f"http://127.0.0.1:{node.http_port}" for node in nodes)

    def start(self, *arguments, **popen):
        command = [harness.BATON, *map(str, arguments)]
        process = subprocess.Popen(command, env=self.environment, start_new_session=True, **popen)
        harness.PROCESSES.append(process)
        return process

    def run(self, *arguments):
        """(exit code, standard output, standard error)"""
        process = self.start(*arguments, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        out, error = process.communicate(timeout=60)
        harness.PROCESSES.remove(process)
        return process.returncode, out.decode(), error.decode()

    def done(self, *arguments):
        """Its output; it has to go well, and without complaints."""
        code, out, error = self.run(*arguments)
        equal((code, error), (OK, ""), f"baton {arguments}")
        return out

    def json(self, *arguments):
        out = self.done(*arguments, "--json")
        equal(out.count("\n"), 1, f"lines of baton {arguments} --json")
        return json.loads(out)

    def shell(self, script):
        return subprocess.run(["sh", "-c", script], env=self.environment, capture_output=True, text=True, timeout=60)

    def refused(self, *arguments, code=REFUSED):
        """What it says, which is one line; nothing is on standard output."""
        got, out, error = self.run(*arguments)
        equal((got, out), (code, ""), f"baton {arguments}, which said {error!r}")
        check(re.fullmatch(r"baton: [^\n]+\n", error), f"not one line: {error!r}")
        return error.removeprefix("baton: ").rstrip("\n")

    def on_terminal(self, *arguments, columns=80, codes=(OK,)):
        """What a terminal of that width gets."""
        ours, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
        process = self.start(*arguments, stdin=theirs, stdout=theirs, stderr=theirs)
        os.close(theirs)
        out = b""
        while True:
            try:
                part = os.read(ours, 65536)
            except OSError:  # the other side is closed
                break
            out += part
        os.close(ours)
        check(process.wait(20) in codes, f"baton {arguments} on a terminal exited with {process.returncode}, and wrote {out!r}")
        return out.decode().replace("\r\n", "\n")


def without_colour(text):
    return re.sub(r"\x1b\[[0-9;]*m", "", text)


def at_once(function, items):
    """For many short processes, which wait more than they compute."""
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(function, items))


def columns_of(out):
    return [line.split("\t") for line in out.splitlines()]
