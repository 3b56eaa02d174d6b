#!/usr/bin/env python3
"""Runs a command on one machine only, under a lock of baton:

    guard.py SCHEDULE -- COMMAND…

Python 3.9 on Linux, standard library only. README.md beside it has the settings and the exit codes.
"""

import contextlib
import http.client
import json
import os
import secrets
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse
from typing import Optional, TypedDict

ENDPOINTS = os.environ.get("BATON_ENDPOINT", "http://127.0.0.1:7420").split(",")
HOLDER = os.environ.get("BATON_HOLDER") or socket.gethostname()
TTL_MS = int(os.environ.get("BATON_TTL_MS", "60000"))
# Which firing this is, by a name that every machine gives it. Here there is one a day.
OCCURRENCE = os.environ.get("BATON_OCCURRENCE") or time.strftime("%Y-%m-%dT00:00:00Z", time.gmtime())
PATIENCE_S = min(10, TTL_MS / 4000)  # until the service counts as unavailable
GRACE_S = 5  # for the command to end, before the lock does
SKIPPED, LOST, UNAVAILABLE = 75, 76, 125  # exit codes; any other one is the command's


class Lock(TypedDict):
    schedule_id: str
    holder: str
    token: int
    ttl_ms: int
    remaining_ms: int
    acquired_at: str
    expires_at: str
    occurrence: Optional[str]
    attempt: Optional[int]
    metadata: Optional[dict]


class Problem(TypedDict):
    type: str
    title: str
    status: int
    code: str
    detail: str


class Unavailable(Exception):
    pass


def now():
    """In seconds, by a clock that nobody sets and that goes on while the machine sleeps."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def headers(key):
    found = {"Idempotency-Key": key} if key else {}
    if "BATON_TOKEN_FILE" in os.environ:
        with open(os.environ["BATON_TOKEN_FILE"], encoding="ascii") as file:
            found["Authorization"] = f"Bearer {file.read().strip()}"
    return found


def connect(endpoint):
    url = urllib.parse.urlsplit(endpoint)
    if url.scheme != "https":
        return http.client.HTTPConnection(url.netloc, timeout=3)
    trust = ssl.create_default_context(cafile=os.environ.get("BATON_CA_FILE") or None)
    return http.client.HTTPSConnection(url.netloc, timeout=3, context=trust)


def ask(method, path, body=None, key=None, patience_s=PATIENCE_S):
    """(status, answer, when it was sent) from the first node that decides. All requests here may be repeated."""
    until = now() + patience_s
    while True:
        sent = now()
        try:
            with contextlib.closing(connect(ENDPOINTS[0])) as node:
                node.request(method, path, None if body is None else json.dumps(body), headers(key))
                response = node.getresponse()
                answer = json.load(response)
            if response.status not in (429, 503, 504):
                return response.status, answer, sent
            why = answer["detail"]
        except (OSError, http.client.HTTPException, ValueError) as error:
            why = f"{ENDPOINTS[0]}: {error}"
        if now() > until:
            raise Unavailable(why)
        ENDPOINTS[:] = ENDPOINTS[1:] + ENDPOINTS[:1]  # the next one
        time.sleep(0.2)


class Held:
    """A lock that is ours, and is renewed until the process ends. `stop_at`: when the command has to be stopped."""

    def __init__(self, path, lock: Lock, first_sent, sent):
        self.path, self.token = path, lock["token"]
        self.count(lock, first_sent, sent)
        threading.Thread(target=self.renew, daemon=True).start()

    def count(self, lock: Lock, first_sent, sent):
        """From before the question, and a thousandth less: two clocks may differ by as much."""
        end = min(first_sent + lock["ttl_ms"] * 0.999e-3, sent + lock["remaining_ms"] * 0.999e-3)
        self.stop_at = end - GRACE_S

    def renew(self):
        while True:
            time.sleep(TTL_MS / 3000)
            first_sent = now()
            with contextlib.suppress(Unavailable):
                status, answer, sent = ask("POST", f"{self.path}/renew", {"token": self.token}, patience_s=TTL_MS / 1000)
                if status == 200:
                    self.count(answer, first_sent, sent)
                elif status == 409:  # revoked, or over
                    self.stop_at = 0

    def release(self, outcome):
        try:
            ask("DELETE", f"{self.path}?token={self.token}&outcome={outcome}")
        except Unavailable as why:
            log(f"the lock isn't released, and ends by itself: {why}")


def log(text):
    print(text, file=sys.stderr, flush=True)


def signal_all(process, number):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, number)


def run(command, held):
    """The exit code of the command, or LOST when it had to be stopped."""
    environment = {**os.environ, "BATON_TOKEN": str(held.token)}  # let what the command writes to refuse a smaller one
    process = subprocess.Popen(command, env=environment, start_new_session=True)
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda number, _: signal_all(process, number))
    while process.poll() is None and now() < held.stop_at:
        time.sleep(0.1)
    is_lost = process.poll() is None
    if is_lost:
        signal_all(process, signal.SIGTERM)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(GRACE_S / 2)
    signal_all(process, signal.SIGKILL)  # nothing that it started outlives the lock
    code = process.wait()
    return LOST if is_lost else code if code >= 0 else 128 - code


def main():
    if len(sys.argv) < 4 or sys.argv[2] != "--":
        sys.exit("usage: guard.py SCHEDULE -- COMMAND…")
    schedule, command = sys.argv[1], sys.argv[3:]
    path = f"/locks/{schedule}"
    wanted = {"holder": HOLDER, "ttl_ms": TTL_MS, "occurrence": OCCURRENCE}
    first_sent = now()
    try:
        status, answer, sent = ask("POST", path, wanted, key=secrets.token_hex(16))
        if status not in (201, 409):
            raise Unavailable(answer["detail"])
    except Unavailable as why:
        log(f"schedule {schedule} skipped — lock service unavailable: {why}")
        return UNAVAILABLE
    if status == 409:
        is_held = answer["code"] == "lock_held"  # "schedule … skipped — lock held by peer …"
        log(answer["detail"] if is_held else f"schedule {schedule} skipped — {answer['detail']}")
        return SKIPPED
    held = Held(path, answer, first_sent, sent)
    try:
        code = run(command, held)
    except OSError as error:
        log(f"{command[0]}: {error.strerror}")
        held.release("abandoned")
        return 127
    if code == LOST:
        log(f"schedule {schedule}: the lock is lost, and the command was stopped")
    held.release("succeeded" if code == 0 else "failed")
    return code


if __name__ == "__main__":
    sys.exit(main())
