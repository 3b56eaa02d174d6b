"""One HTTP request to one endpoint. It runs in its own thread, so that the caller can hedge it and abort it."""

from __future__ import annotations

import atexit
import base64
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
from urllib.parse import unquote

from . import _green
from ._config import Config
from ._errors import AccessDenied, BatonError, EndpointError, InvalidArgument, Unavailable, UntrustedCertificate
from ._resolver import NO_SUCH_HOST, resolve

Json = dict[str, Any]
MAX_RESPONSE_BYTES = 1 << 20
CONTINUE_TIMEOUT = 0.5
EXIT_TIMEOUT = 30.0  # only reached if reading the CA file hangs
PLAIN_TEXT = ("wrong version number", "packet length too long", "record layer failure")  # in a handshake, by OpenSSL version


def now() -> float:
    """Monotonic seconds. On Linux they include time spent suspended."""
    boottime = getattr(time, "CLOCK_BOOTTIME", None)
    return time.monotonic() if boottime is None else time.clock_gettime(boottime)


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


class Connection(http.client.HTTPConnection):
    """A connection that another thread can abort at any stage after name resolution."""

    def __init__(self, config: Config, index: int, turn: int, may_defer: bool, lookup_patience: float) -> None:
        self.config, self.index, self.endpoint = config, index, config.endpoints[index]
        super().__init__(self.endpoint.host, self.endpoint.port)
        self.default_port = 443 if self.endpoint.scheme == "https" else 80
        self.prefix = self.endpoint.path
        self.is_proxied = False
        self.uses_last_address = False
        self.proxy_headers: dict[str, str] = {}
        self._turn, self._may_defer, self._lookup_patience = turn, may_defer, lookup_patience
        self._handle: socket.socket | None = None  # a duplicate, because TLS takes over the original
        self._aborted = False
        self._mutex = threading.Lock()

    def abort(self) -> None:
        with self._mutex:
            self._aborted = True
            if self._handle is not None:
                with contextlib.suppress(OSError), self._handle:
                    self._handle.shutdown(socket.SHUT_RDWR)

    @property
    def is_ending(self) -> bool:
        """Whether it was aborted after name resolution, so that its thread no longer waits for the network."""
        return self._aborted and self._handle is not None

    def connect(self) -> None:
        proxy = self.endpoint.proxy()
        self.is_proxied = proxy is not None
        if proxy is None:
            self._dial(self.host, self.port)
        else:
            self._dial(proxy.hostname, proxy.port or 1080)
            credentials = base64.b64encode(unquote(f"{proxy.username}:{proxy.password or ''}").encode()).decode()
            headers = {"Proxy-Authorization": f"Basic {credentials}"} if proxy.username else {}
            if self.endpoint.scheme == "https":
                self._open_tunnel(headers)
            else:
                self.prefix, self.proxy_headers = str(self.endpoint), headers
        if self.endpoint.scheme == "https":
            self._start_tls()

    def _start_tls(self) -> None:
        try:
            context = self.config.tls_context()
        except InvalidArgument as error:  # it was valid when the client was created, so it may be in the middle of a rotation
            raise EndpointError(str(error), endpoint_error="certificate") from None
        try:
            self.sock = context.wrap_socket(self.sock, server_hostname=self.host)
        except ssl.SSLError as error:
            if any(phrase in str(error) for phrase in PLAIN_TEXT):
                raise EndpointError("the server does not speak TLS: use http://", endpoint_error="wrong_scheme") from None
            raise

    def speaks_tls(self) -> bool:
        """Tries a handshake on a new connection. Nothing is sent over it, so any certificate will do."""
        self.close()
        try:
            self._dial(self.host, self.port)
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(self.sock, server_hostname=self.host).close()
        except OSError as error:
            return isinstance(error, ssl.SSLCertVerificationError)
        return True

    def _dial(self, host: str | None, port: int) -> None:
        """Each retry starts at another of the host's addresses, in case one is silent."""
        addresses, self.uses_last_address = resolve(host, port, self._may_defer, self._lookup_patience, lambda: self._aborted)
        start = self._turn % len(addresses)
        for family, kind, protocol, _, address in (*addresses[start:], *addresses[:start]):
            try:
                with self._mutex:
                    if self._aborted:
                        raise ConnectionAbortedError
                    if self._handle is not None:
                        self._handle.close()
                    self.sock = socket.socket(family, kind, protocol)
                    self._handle = self.sock.dup()
                self.sock.settimeout(None)
                self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.sock.connect(address)
                return
            except OSError as error:
                failure = error
                with self._mutex:
                    self.close()
                    if self._handle is not None:
                        self._handle.close()
        raise failure

    def _open_tunnel(self, headers: dict[str, str]) -> None:
        target = str(self.endpoint).split("/")[2]
        lines = [f"CONNECT {target} HTTP/1.1", f"Host: {target}", *(f"{name}: {value}" for name, value in headers.items())]
        self.sock.sendall(("\r\n".join(lines) + "\r\n\r\n").encode())
        with http.client.HTTPResponse(self.sock, method="CONNECT") as response:
            response.begin()
            if response.status != 200:
                raise OSError(f"the proxy refused the tunnel with HTTP status {response.status}")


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

    def run(self) -> None:
        result: Response | BatonError
        try:
            self._send()
            result = self._receive()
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

    def _send(self) -> None:
        connection, message = self.connection, self.message
        token = connection.config.token()
        if connection.sock is None:
            connection.connect()
        body = {**(message.body or {}), **({"wait_ms": round(self.wait * 1000)} if self.wait else {})}
        payload = json.dumps(body).encode() if body else b""
        headers = {
            "Authorization": token and f"Bearer {token}",
            "Idempotency-Key": message.key,
            "Content-Type": "application/json" if payload else None,
            "Content-Length": str(len(payload)) if payload else None,
            "Expect": "100-continue" if self.wait else None,
            **connection.proxy_headers,
        }
        present = {name: value for name, value in headers.items() if value}
        connection.request(message.method, connection.prefix + message.path, None if self.wait else payload or None, present)
        if self.wait:  # the interim response tells a waiting request from one that went to a paused node
            assert connection.sock is not None
            with selectors.DefaultSelector() as selector:
                selector.register(connection.sock, selectors.EVENT_READ)
                is_readable = bool(selector.select(CONTINUE_TIMEOUT))
            # A TLS port that closes a plain connection makes it readable too.
            self.accepted = is_readable and (connection.endpoint.scheme == "https" or bool(connection.sock.recv(1, socket.MSG_PEEK)))
            self.notify()
            with contextlib.suppress(OSError):  # the server may have rejected the headers and closed
                connection.send(payload)

    def _receive(self) -> Response | BatonError:
        with self.connection.getresponse() as response:
            status, data = response.status, response.read(MAX_RESPONSE_BYTES)
            retry_after, content_type = response.getheader("Retry-After", ""), response.getheader("Content-Type", "")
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
