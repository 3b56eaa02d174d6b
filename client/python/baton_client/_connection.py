"""A connection to one endpoint, directly or through a proxy, with or without TLS."""

from __future__ import annotations

import base64
import contextlib
import http.client
import io
import os
import socket
import ssl
import threading
import time
from types import SimpleNamespace
from urllib.parse import unquote

from ._config import Config
from ._errors import EndpointError, InvalidArgument
from ._resolver import resolve

SHARED_FOR = 10.0  # a new call then takes a new connection, so that even a busy program looks the name up again
PLAIN_TEXT = ("wrong version number", "packet length too long", "record layer failure")  # in a handshake, by OpenSSL version


class Connection(http.client.HTTPConnection):
    """A connection that another thread can abort at any stage after name resolution."""

    def __init__(self, config: Config, index: int, turn: int, may_defer: bool, lookup_patience: float) -> None:
        self.config, self.index, self.endpoint = config, index, config.endpoints[index]
        super().__init__(self.endpoint.host, self.endpoint.port)
        self.prefix = self.endpoint.path
        self.is_proxied = False
        self.uses_last_address = False
        self.proxy_headers: dict[str, str] = {}
        self._turn, self._may_defer, self._lookup_patience = turn, may_defer, lookup_patience
        self._handle: socket.socket | None = None  # a duplicate, because TLS takes over the original
        self._aborted = False
        self._process, self._opened_at = os.getpid(), time.monotonic()
        self._mutex = threading.Lock()

    def abort(self) -> None:
        with self._mutex:
            self._aborted = True
            if self._handle is not None:
                with contextlib.suppress(OSError), self._handle:
                    self._handle.shutdown(socket.SHUT_RDWR)

    def end(self) -> None:
        """Closes a connection that no thread is using. A forked process closes only its copy."""
        if self._process == os.getpid():
            self.abort()
        elif self._handle is not None:
            self._handle.close()
        self.close()

    def is_current(self) -> bool:
        """Whether it is young and belongs to this process, and the CA file hasn't changed since its handshake."""
        try:
            is_trusted = not isinstance(self.sock, ssl.SSLSocket) or self.sock.context is self.config.tls_context()
        except InvalidArgument:
            return False
        return is_trusted and self._process == os.getpid() and time.monotonic() < self._opened_at + SHARED_FOR

    def request_head(self, method: str, path: str, headers: dict[str, str | None]) -> bytes:
        """Formats a request without sending it. Leaves out the headers without a value."""
        written = io.BytesIO()
        writer = http.client.HTTPConnection(self.host.partition("%")[0], self.port)  # an IPv6 zone means nothing to the server
        writer.set_debuglevel(0)  # or a program that debugs its own requests would print the API token
        writer.default_port = 443 if self.endpoint.scheme == "https" else 80
        writer.sock = SimpleNamespace(sendall=written.write)
        writer.request(method, self.prefix + path, headers={name: value for name, value in {**headers, **self.proxy_headers}.items() if value})
        return written.getvalue()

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
