"""`baton run` processes, a terminal for them, and a way to the service that can be cut."""

import json
import os
import pty
import signal
import socket
import subprocess
import threading

import harness
from harness import Failure, check, readable, unique, wait_for


def environment(extra=None):
    kept = {name: value for name, value in os.environ.items() if not name.startswith("BATON_")}
    return {**kept, **harness.NO_CLIENT_FILE, **(extra or {})}


def children(pid):
    try:
        with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
            return [int(child) for child in file.read().split()]
    except OSError:
        return []


def is_stopped(pid):
    with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
        return file.read().rpartition(")")[2].split()[0] == "T"


def is_alive(pid):
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
            return file.read().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


class Run:
    """One `baton run`. What it writes goes to files, so that nobody has to read it."""

    def __init__(self, node, schedule, *command, options=(), holder="a", port=None, env=None, binary=None, **popen):
        self.path = os.path.join(harness.ROOT, unique("run"))
        self.status_path = f"{self.path}.json"
        endpoint = f"http://127.0.0.1:{port or node.http_port}"
        line = [binary or harness.BATON, "run", "--endpoint", endpoint, "--holder", holder, "--status-file", self.status_path,
                *options, schedule, "--", *command]  # fmt: skip
        with open(f"{self.path}.out", "wb") as out, open(f"{self.path}.err", "wb") as err:
            self.process = subprocess.Popen(
                line, stdin=subprocess.DEVNULL, stdout=out, stderr=err, env=environment(env), start_new_session=True, **popen
            )
        harness.PROCESSES.append(self.process)

    def _read(self, ending):
        with open(f"{self.path}.{ending}", encoding="utf-8", errors="replace") as file:
            return file.read()

    @property
    def out(self):
        return self._read("out")

    @property
    def err(self):
        return self._read("err")

    @property
    def status(self):
        with open(self.status_path, encoding="utf-8") as file:
            return json.load(file)

    def wait_out(self, text, seconds=20):
        def there():
            check(text in self.out or self.process.poll() is None, f"it ended with {self.process.returncode}: {self.err}")
            return text in self.out

        wait_for(there, f"the command says {text!r}", seconds)
        return self

    def family(self):
        """The outer guard, the inner one and the command, once it was started; [] when it has ended."""
        pids = [self.process.pid]
        while len(pids) < 4 and (below := children(pids[-1])):
            pids.append(below[0])
        return pids[1:] if len(pids) == 4 else []

    def signal(self, number):
        os.kill(self.process.pid, number)

    def wait(self, seconds=30):
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise Failure(f"baton run is still there after {seconds} s: {self.err}") from None


class Gate:
    """A way to a node. Once it is cut, nothing comes through any more, and nobody is told: a partition."""

    def __init__(self, node):
        self.node = node
        self.is_cut = threading.Event()
        self.sockets = []
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            try:
                near, _ = self.listener.accept()
            except OSError:
                return
            self.sockets.append(near)
            if not self.is_cut.is_set():
                far = socket.create_connection(("127.0.0.1", self.node.http_port))
                self.sockets.append(far)
                for source, sink in ((near, far), (far, near)):
                    threading.Thread(target=self._copy, args=(source, sink), daemon=True).start()

    def _copy(self, source, sink):
        try:
            while part := source.recv(65536):
                if self.is_cut.is_set():
                    return
                sink.sendall(part)
            sink.shutdown(socket.SHUT_WR)
        except OSError:
            pass

    def cut(self):
        self.is_cut.set()

    def close(self):
        self.listener.close()
        for one in self.sockets:
            one.close()


class Terminal:
    """An interactive shell, or `line`, on a terminal of its own."""

    def __init__(self, env, line=("bash", "--norc", "--noprofile", "-i")):
        self.text = ""
        self.pid, self.file = pty.fork()
        if self.pid == 0:
            signal.signal(signal.SIGINT, signal.SIG_DFL)  # ignored, if these tests were started with & by a shell
            os.execvpe(line[0], line, environment({"PS1": "> ", "TERM": "dumb", **env}))

    def type(self, text):
        os.write(self.file, text.encode())

    def wait_text(self, text, seconds=20):
        """Until `text` was shown; what came before it is forgotten."""

        def there():
            while readable(self.file):
                try:
                    self.text += os.read(self.file, 65536).decode(errors="replace")
                except OSError:
                    raise Failure(f"the shell has gone: {self.text!r}") from None
            return text in self.text

        try:
            wait_for(there, f"the terminal shows {text!r}", seconds)
        except Failure as failure:
            raise Failure(f"{failure}, but {self.text[-600:]!r}") from None
        before, _, self.text = self.text.partition(text)
        return before

    def close(self):
        try:
            os.kill(self.pid, signal.SIGKILL)
        finally:
            os.waitpid(self.pid, 0)
            os.close(self.file)
