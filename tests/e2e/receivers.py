"""What `baton notify` sends to: a webhook that is as strict as Slack, and a mail system. And the notifier itself."""

import email
import email.message
import email.policy
import http.server
import json
import os
import pathlib
import pwd
import re
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Sequence
from typing import Any

import harness
import marks
from harness import Node, check, unique, wait_for
from program import Client

SLACK_TEXT_CHARACTERS = 4000  # recommended; Slack truncates at 40,000, and Mattermost splits at 16,383
MATTERMOST_BODY_BYTES = 300000
HANG = 0  # as a status: no response


def slack_fault(content_type: str | None, body: bytes) -> str | None:
    """Why Slack or Mattermost would reject or misread the request, or None."""
    if content_type != "application/json" or len(body) > MATTERMOST_BODY_BYTES:
        return "invalid_payload"
    try:
        text = json.loads(body.decode()).get("text")
    except (ValueError, AttributeError):
        return "invalid_payload"
    if not isinstance(text, str) or not text.strip():
        return "no_text"
    if len(text) > SLACK_TEXT_CHARACTERS:
        return "msg_too_long"
    if re.search(r"<|&(?!amp;|lt;|gt;)|.>", text):  # a > that begins a line is a quote
        return "unescaped control character"
    if re.search(r"@(channel|here|all|everyone)\b", text, re.IGNORECASE):
        return "mention"
    return None


class Webhook:
    """An incoming webhook. `status` and `retry_after` may be changed at any time. Leaving the block fails if a request was invalid."""

    def __init__(self) -> None:
        self.status = 200
        self.retry_after: int | None = None
        self.longest_text = SLACK_TEXT_CHARACTERS  # a longer one is refused
        self.messages: list[dict[str, Any]] = []  # those that it accepted
        self.attempts: list[float] = []  # when each POST arrived, by time.monotonic()
        self.pings = 0
        self.ping_response = b"OK"  # the body; the status is always 200, as at healthchecks.io
        self.faults: list[str] = []
        self.secret = f"T0/B0/{os.urandom(12).hex()}"
        self._closed = threading.Event()
        webhook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                webhook.pings += 1
                self.send_response(200)
                self.end_headers()
                self.wfile.write(webhook.ping_response)

            def do_POST(self) -> None:
                webhook._serve(self)

            def log_message(self, *_: object) -> None:
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url_file = pathlib.Path(harness.ROOT, unique("webhook"))
        self.url_file.write_text(f"http://127.0.0.1:{self._server.server_port}/services/{self.secret}\n")
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self) -> "Webhook":
        return self

    def __exit__(self, *_: object) -> None:
        self._closed.set()
        self._server.shutdown()
        self._server.server_close()
        check(not self.faults, f"invalid requests: {self.faults}")

    def _serve(self, request: http.server.BaseHTTPRequestHandler) -> None:
        body = request.rfile.read(int(request.headers["Content-Length"]))
        status, retry_after = self.status, self.retry_after
        self.attempts.append(time.monotonic())
        fault = slack_fault(request.headers["Content-Type"], body)
        if request.path != f"/services/{self.secret}" or "Authorization" in request.headers:
            fault = "another path, or a token"
        if fault is not None:
            self.faults.append(f"{fault}: {body[:500]!r}")
            status = 400
        if status == HANG:
            self._closed.wait()
            return
        if status == 200 and len(json.loads(body)["text"]) > self.longest_text:
            status = 400
        reason = b"" if status == 200 else f"Cannot POST {request.path}:\n  refused".encode()
        request.send_response(status)
        if retry_after is not None:
            request.send_header("Retry-After", str(retry_after))
        request.send_header("Location", "/elsewhere")
        request.send_header("Content-Length", str(len(reason)))
        request.end_headers()
        request.wfile.write(reason)
        if status == 200:
            self.messages.append(json.loads(body))

    @property
    def changes(self) -> list[tuple[str, str]]:
        """Name and state of each change so far."""
        return [(change["name"], change["state"]) for message in self.messages for change in message["changes"]]

    def wait(self, name: str, state: str, seconds: float = 120) -> dict[str, Any]:
        """The first message with this change."""
        wait_for(lambda: (name, state) in self.changes, f"the webhook learns that {name} is {state}", seconds)
        return next(m for m in self.messages if any((c["name"], c["state"]) == (name, state) for c in m["changes"]))


class Recorder:
    """Accepts every POST, and keeps its content type and body."""

    def __init__(self) -> None:
        self.requests: list[tuple[str, bytes]] = []
        requests = self.requests

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                requests.append((self.headers["Content-Type"], self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self) -> "Recorder":
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()


EXIM_CONFIGURATION = """\
primary_hostname = localhost
spool_directory = {home}/spool
log_file_path = {home}/%slog
exim_user = {uid}
exim_group = {gid}
keep_environment =
begin routers
everybody:
  driver = accept
  transport = files
begin transports
files:
  driver = appendfile
  directory = {home}/inbox
  maildir_format
  envelope_to_add
"""


class Mail:
    """Debian's Exim and mail(1), with a configuration and spool of their own. Mail to any address is delivered to a local folder."""

    def __init__(self) -> None:
        exim = shutil.which("exim4", path="/usr/sbin")
        if exim is None or shutil.which("bsd-mailx") is None:
            raise marks.Skip("needs exim4-daemon-light and bsd-mailx")
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="baton-mail-"))
        user = pwd.getpwnam("nobody") if os.getuid() == 0 else pwd.getpwuid(os.getuid())  # Exim delivers nothing as root
        os.chown(self.home, user.pw_uid, user.pw_gid)
        configuration = self.home / "exim.conf"
        configuration.write_text(EXIM_CONFIGURATION.format(home=self.home, uid=user.pw_uid, gid=user.pw_gid))
        configuration.chmod(0o644)
        become = f"setpriv --reuid {user.pw_uid} --regid {user.pw_gid} --clear-groups" if os.getuid() == 0 else ""
        self.sendmail = self.home / "sendmail"
        self.sendmail.write_text(f'#!/bin/sh\nexec {become} {exim} -C {configuration} -odi "$@"\n')
        self.sendmail.chmod(0o755)
        (self.home / "mailrc").write_text(f"set sendmail={self.sendmail}\n")
        self.mail = f"MAILRC={self.home}/mailrc DEAD={self.home}/dead bsd-mailx"

    def __enter__(self) -> "Mail":
        return self

    def __exit__(self, *_: object) -> None:
        shutil.rmtree(self.home)

    @property
    def inbox(self) -> list[email.message.EmailMessage]:
        return [email.message_from_bytes(path.read_bytes(), policy=email.policy.default) for path in self.home.glob("inbox/new/*")]


class Notifier:
    """One `baton notify`. Leaving the block kills it."""

    def __init__(self, nodes: Sequence[Node], *arguments: object, executable: str | None = None, **variables: str) -> None:
        self._log = pathlib.Path(harness.ROOT, unique("notifier"))
        with self._log.open("wb") as log:
            client = Client(*nodes, no_proxy="127.0.0.1", **variables)
            self.process: subprocess.Popen[bytes] = client.start("notify", *arguments, stdout=log, stderr=log, executable=executable)

    def __enter__(self) -> "Notifier":
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    @property
    def log(self) -> str:
        return self._log.read_text(encoding="utf-8")

    def wait_log(self, text: str) -> None:
        wait_for(lambda: text in self.log or self.process.poll() is not None, f"the notifier logs {text}")
        check(text in self.log, f"the notifier has exited: {self.log}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> None:
        self.process.terminate()
        check(self.process.wait(60) == 0, f"the notifier's exit code: {self.log}")
