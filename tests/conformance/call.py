"""The suite's side of the driver protocol (README.md)."""

import contextlib
import json
import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Sequence

import harness
from harness import Failure, check, equal

PATIENCE_S = 40  # far below the timeout of a call, so that "at once" needs no stopwatch


class Process:
    """A program that exchanges JSON lines. Each event gets the time of its arrival as `at`."""

    def __init__(self, command: Sequence[str], env: dict[str, str] | None = None) -> None:
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("BATON_")}
        self.errors = pathlib.Path(harness.ROOT, harness.unique("stderr"))
        with self.errors.open("wb") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, bufsize=0,
                                            env={**inherited, **(env or {})}, start_new_session=True)  # fmt: skip
        harness.PROCESSES.append(self.process)
        self.events: list[dict] = []
        self.has_ended = False
        self.changed = threading.Condition()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        with open(self.process.stdout.fileno(), "rb", closefd=False) as lines:
            for line in lines:
                try:
                    event = json.loads(line)
                except ValueError:
                    event = {"event": "not JSON", "line": line}
                with self.changed:
                    self.events.append({**event, "at": time.monotonic()})
                    self.changed.notify_all()
        with self.changed:
            self.has_ended = True
            self.changed.notify_all()

    def __str__(self) -> str:
        return f"{self.events} {self.errors.read_text(errors='replace')[-2000:]}"

    def send(self, **fields: object) -> None:
        with contextlib.suppress(BrokenPipeError):  # a skipped call reads no further
            self.process.stdin.write(json.dumps(fields).encode() + b"\n")

    def seen(self, event: str, **fields: object) -> list[dict]:
        return [seen for seen in self.events if {"event": event, **fields}.items() <= seen.items()]

    def wait(self, event: str, count: int = 1, **fields: object) -> dict:
        """Returns the `count`th such event."""
        with self.changed:
            self.changed.wait_for(lambda: len(self.seen(event, **fields)) >= count or self.has_ended, PATIENCE_S)
        check(len(self.seen(event, **fields)) >= count, f"no event {event} {fields} in {self}")
        return self.seen(event, **fields)[count - 1]

    def logged(self, *levels: str) -> list[str]:
        return [event["line"] for event in self.seen("log") if event["level"] in levels]

    def wait_exit(self, seconds: float = PATIENCE_S) -> None:
        try:
            equal(self.process.wait(seconds), 0, f"the exit code after {self}")
        except subprocess.TimeoutExpired:
            raise Failure(f"the program does not exit after {self}") from None
        with self.changed:
            self.changed.wait_for(lambda: self.has_ended, PATIENCE_S)
        self.process.stdin.close()


class Call(Process):
    """One guarded call."""

    def ends(self, result: str, **fields: object) -> dict:
        """Checks the result, and that the driver exits."""
        got = self.wait("result")
        check({"result": result, **fields}.items() <= got.items(), f"expected {result} {fields}: {self}")
        if result != "denied":  # libbaton also names a cause for a proxy's 401
            equal(bool(got.get("endpoint_error")), result == "endpoint", f"whether there is an endpoint_error in {self}")
        equal(len(self.seen("started")), int(result in ("ran", "failed", "lost")), f"starts of the function in {self}")
        self.wait_exit()
        return got

    def finish(self, result: str = "ran", **fields: object) -> dict:
        """Lets the function return."""
        self.send(do="return")
        return self.ends(result, **fields)


class Driver:
    def __init__(self, command: Sequence[str]) -> None:
        self.command = command

    def start(self, endpoints: str | None, name: str, env: dict[str, str] | None = None, **fields: object) -> Call:
        """A field that is None is left out."""
        fields = {"endpoints": endpoints, "name": name, "holder": "node-a", "ttl_ms": 120000, "timeout_ms": 100000, **fields}
        call = Call(self.command, env)
        call.send(**{key: value for key, value in fields.items() if value is not None})
        return call
