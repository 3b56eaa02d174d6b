"""One HTTP request to one endpoint. Unless it ends quickly, it runs in its own thread, so that the caller can hedge it and abort it."""

from __future__ import annotations

import atexit
import contextlib
import http.client
import json
import math
import selectors
import socket
import ssl
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import _green
from ._connection import Connection
from ._errors import AccessDenied, BatonError, EndpointError, InvalidArgument, Unavailable, UntrustedCertificate
from ._resolver import NO_SUCH_HOST
from ._wire import MAX_RESPONSE_BYTES, Incomplete, Reply, read_reply

Json = dict[str, Any]
TLS_RECORD_BYTES = 16384  # a shorter read would leave data where no selector sees it
CONTINUE_TIMEOUT = 0.5
EXIT_TIMEOUT = 30.0  # only reached if reading the CA file hangs
BOOTTIME = getattr(time, "CLOCK_BOOTTIME", None)
QUICK_SELECTOR = getattr(selectors, "PollSelector", selectors.SelectSelector)  # opens no descriptor of its own


def now() -> float:
    """Monotonic seconds. On Linux they include time spent suspended."""
    return time.monotonic() if BOOTTIME is None else time.clock_gettime(BOOTTIME)


@dataclass(frozen=True)
class Message:
    method: str
    path: str
    body: Json | None = None
    key: str | None = None  # only an acquire has one
    repeat_until: float = math.inf  # by now(): no retry starts later


@dataclass(frozen=True)
class Response:
    status: int
    body: Json
    sent: float  # when the attempt that got this response began

    @property
    def code(self) -> str | None:
        return self.body.get("code")

    @property
    def detail(self) -> str:
        if self.code == "unknown_field":  # the node's own message assumes a typing error
            return f'the node does not know the field "{self.body.get("field")}", and may need an upgrade'
        detail = str(self.body.get("detail") or f"unexpected response with HTTP status {self.status}")
        for name in ("minimum_ms", "maximum_ms", "remaining_ms"):
            if name in self.body:
                detail = detail.replace(name, f"{self.body[name]} ms")
        return detail

    def error(self) -> BatonError:
        if self.status in (401, 403, 429):
            return AccessDenied(self.detail, self.code)
        if self.status == 507:
            return Unavailable(f"lock service unavailable: {self.detail}", self.code)
        return InvalidArgument(self.detail, self.code)


class Exchange(threading.Thread):
    def __init__(self, connection: Connection, message: Message, wait: float, notify: Callable[[], None], probes_tls: bool) -> None:
        super().__init__(name="baton-request", daemon=True)
        self.connection, self.message, self.wait, self.notify = connection, message, wait, notify
        self.probes_tls = probes_tls  # if the connection is dropped
        self.was_dropped = False  # the connection ended without a response, as it may with the wrong scheme
        self.sent = now()
        self.accepted = False  # a live server has this waiting request
        self.status: int | None = None  # of the response, if there was one
        self.may_be_restarting = False  # a 404 that is not baton's, as some proxies send while the service restarts
        self.retry_after = 0.0
        self.result: Response | BatonError | None = None
        self.ended = threading.Event()  # join() hangs if gevent patched threads after this class was defined
        self._unsent: bytes | None = None  # the rest of a request that `try_without_thread` has begun
        self._received = b""

    def try_without_thread(self, until: float) -> bool:
        """Uses the open connection in the calling thread. Returns whether there is a result.

        If not, `start` continues from there, and also meets any error of the connection again."""
        sock = self.connection.sock
        self._unsent = b"".join(self._encode())
        if sock.getblocking():
            sock.setblocking(False)
        try:
            self._unsent = self._unsent[sock.send(self._unsent) :]
        except OSError:
            return False
        with QUICK_SELECTOR() as selector:  # outside `try`, because a signal handler of the program may raise an exception here
            selector.register(sock, selectors.EVENT_READ)
            while not self._unsent and now() < until and selector.select(until - now()) and self._receive_some():
                if self._received.endswith(b"\r\n\r\n"):
                    self._receive_some()  # with TLS, the body is a record of its own, and parsing the head twice is slow
                try:
                    reply = read_reply(self._received, None)
                except Incomplete:
                    continue
                except (ValueError, http.client.HTTPException):
                    break
                self.result = self._interpret(reply)
                return True
        return False

    def _receive_some(self) -> bool:
        """Returns whether more can come."""
        try:
            data = self.connection.sock.recv(TLS_RECORD_BYTES)
        except OSError as error:
            return isinstance(error, ssl.SSLWantReadError)
        self._received += data
        return bool(data) and len(self._received) < MAX_RESPONSE_BYTES

    def run(self) -> None:
        result: Response | BatonError
        try:
            self._send()
            result = self._interpret(read_reply(self._received, self.connection.sock))
        except BatonError as error:
            result = error
        except (OSError, ValueError, http.client.HTTPException) as error:
            result = self._classify(error)
        if _green.sockets_end_with_thread():
            self.connection.abort()
        if not isinstance(result, Response) or _green.sockets_end_with_thread():
            self.connection.close()
        self.result = result
        self.ended.set()
        self.notify()
        _green.close_thread_loop()

    def _classify(self, error: Exception) -> BatonError:
        if isinstance(error, ssl.SSLCertVerificationError):
            return UntrustedCertificate(f"untrusted certificate ({error.verify_message}): check the host name, and ca_file or BATON_CA_FILE")
        if type(error) is http.client.BadStatusLine and not "HTTP/".startswith(str(error)[:5]):
            return EndpointError("the response is not HTTP: is the lock service at this address?")
        endpoint = self.connection.endpoint
        if isinstance(error, socket.gaierror) and error.errno in NO_SUCH_HOST and not self.connection.is_proxied:
            text = "the host name does not resolve"
            return Unavailable(text) if self.connection.config.has_reached_service else EndpointError(text, endpoint_error="unknown_host")
        self.was_dropped = isinstance(error, (ConnectionResetError, BrokenPipeError, ssl.SSLEOFError, ssl.SSLZeroReturnError))
        may_expect_tls = self.was_dropped and endpoint.scheme == "http" and not self.connection.is_proxied
        if may_expect_tls and self.probes_tls and self.connection.speaks_tls():
            return EndpointError("the server expects TLS: use https://", endpoint_error="wrong_scheme")
        return Unavailable(str(error) or type(error).__name__)

    def _encode(self) -> tuple[bytes, bytes]:
        """The request's head and body."""
        message, token = self.message, self.connection.config.token()
        body = {**(message.body or {}), **({"wait_ms": round(self.wait * 1000)} if self.wait else {})}
        payload = json.dumps(body).encode() if body else b""
        headers = {
            "Authorization": token and f"Bearer {token}",
            "Idempotency-Key": message.key,
            "Content-Type": "application/json" if payload else None,
            "Content-Length": str(len(payload)) if payload else None,
            "Expect": "100-continue" if self.wait else None,
        }
        return self.connection.request_head(message.method, message.path, headers), payload

    def _send(self) -> None:
        connection = self.connection
        if connection.sock is None:
            connection.connect()
        assert connection.sock is not None
        connection.sock.setblocking(True)
        if self._unsent is not None:
            if self._unsent:
                connection.sock.sendall(self._unsent)
            return
        head, payload = self._encode()
        connection.sock.sendall(head if self.wait else head + payload)
        if self.wait:  # the interim response tells a waiting request from one that went to a paused node
            with selectors.DefaultSelector() as selector:
                selector.register(connection.sock, selectors.EVENT_READ)
                is_readable = bool(selector.select(CONTINUE_TIMEOUT))
            # A TLS port that closes a plain connection makes it readable too.
            self.accepted = is_readable and (connection.endpoint.scheme == "https" or bool(connection.sock.recv(1, socket.MSG_PEEK)))
            self.notify()
            with contextlib.suppress(OSError):  # the server may have rejected the headers and closed
                connection.sock.sendall(payload)

    def _interpret(self, reply: Reply) -> Response | BatonError:
        status, headers, data, ends_connection = reply
        if ends_connection:
            self.connection.close()
        retry_after, content_type = headers.get("Retry-After", ""), headers.get("Content-Type", "").lower()
        self.status, self.retry_after = status, float(retry_after) if retry_after.isdecimal() else 0.0
        if status == 414 and self.message.method == "DELETE":
            return Response(status, {"detail": "the URL is too long"}, self.sent)
        try:
            body = json.loads(data)
        except ValueError:
            body = None
        if isinstance(body, dict) and (status // 100 == 2 or isinstance(body.get("code"), str)):
            if self.message.key and (status in (404, 405) or (status < 300 and "schedule_id" not in body)):
                return EndpointError(f"HTTP status {status} for an acquire: is the lock service at this address and path?")
            if status // 100 in (2, 4) or status == 507:
                return Response(status, body, self.sent)
            return Unavailable(str(body.get("detail") or body["code"]), body["code"])
        text = f"HTTP status {status} without a response of the lock service: is it at this address?"
        self.may_be_restarting = status == 404
        if status in (401, 403):
            return AccessDenied(text)
        return EndpointError(text) if _is_other_server(status, content_type) else Unavailable(text)


@atexit.register
def _join_aborted_exchanges() -> None:
    """OpenSSL frees its state at exit, which crashes a thread that is still in it, as when it loads the CA certificates."""
    for thread in threading.enumerate():
        if isinstance(thread, Exchange) and thread.connection.is_ending:
            thread.join(EXIT_TIMEOUT)


def _is_other_server(status: int, content_type: str) -> bool:
    """Whether a response that is not baton's comes from another web server, and not from a proxy during an outage."""
    if status < 300:
        return bool(content_type) and "json" not in content_type  # truncated headers have none
    return (status < 500 and status not in (408, 429)) or status == 501
