"""A client's settings, from arguments and the BATON_* variables. They hold no threads, locks or sockets, so they survive a fork."""

from __future__ import annotations

import contextlib
import functools
import ipaddress
import math
import os
import re
import socket
import ssl
import stat
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta
from urllib.parse import SplitResult, urlsplit

from ._errors import InvalidArgument

DEFAULT_PORT = 7420
VERIFY_X509_PARTIAL_CHAIN = 0x80000  # the module ssl has it from Python 3.10
UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400, "w": 604800}


def seconds(name: str, value: float | timedelta) -> float:
    number = value.total_seconds() if isinstance(value, timedelta) else value
    if isinstance(number, bool) or not isinstance(number, (int, float)) or not 0 <= number < math.inf:
        raise InvalidArgument(f"{name}: expected seconds or a timedelta, not negative; got {value!r}")
    return number


def _trim(text: str) -> str:
    """Removes the byte order mark and the white space that an editor may have left around a value."""
    return text.strip("\ufeff \t\r\n")


def _variable(name: str) -> str | None:
    return _trim(os.environ.get(name, "")) or None


def _default_timeout() -> float:
    text = _variable("BATON_TIMEOUT") or "10s"
    part = r"(\d+(?:\.\d+)?)(ms|min|[smhdw])"
    if not re.fullmatch(f"(?:{part})+", text):
        raise InvalidArgument(f"BATON_TIMEOUT: expected a duration such as 10s, got {text!r}")
    return sum(float(number) * UNIT_SECONDS[unit] for number, unit in re.findall(part, text))


def _first_variable(*names: str) -> str:
    return next(filter(None, map(os.environ.get, names)), "")


def _matches(host: str, entry: str) -> bool:
    """An entry of no_proxy is a domain, an address or a network."""
    with contextlib.suppress(ValueError):  # the host or the entry is a name
        return ipaddress.ip_address(host) in ipaddress.ip_network(entry, strict=False)
    return f".{host.rstrip('.')}".endswith(f".{entry.strip('.')}")


@dataclass(frozen=True)
class Endpoint:
    scheme: str
    host: str
    port: int
    path: str

    def __str__(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{self.scheme}://{host}:{self.port}{self.path}"

    @classmethod
    def parse(cls, text: str, has_ca: bool = False) -> Endpoint:
        """A URL has its scheme's default port. A bare host means port 7420, and https if there is a CA file."""
        if "@" in text:
            raise InvalidArgument("endpoint: a URL must not contain credentials; use token or token_file")
        wrong = InvalidArgument(f"endpoint {text.partition('?')[0]!r}: expected a URL such as http://10.0.0.1:7420, without a query")
        try:
            url = urlsplit(text if "://" in text else f"{'https' if has_ca else 'http'}://{text}")
            port, host = url.port, (url.hostname or "").encode("idna").decode()
        except ValueError:
            raise wrong from None
        if url.scheme not in ("http", "https") or port == 0 or re.search(r"(?i)[\s?#]|^https?(:/(?!/)|//)", text):
            raise wrong
        if not re.fullmatch(r"[\w.:%-]+", host) or not re.fullmatch(r"[!-~]*", url.path):
            raise wrong
        default = DEFAULT_PORT if "://" not in text else 443 if url.scheme == "https" else 80
        return cls(url.scheme, host, port or default, url.path.rstrip("/"))

    def proxy(self) -> SplitResult | None:
        """The proxy that libcurl would choose. Unlike urllib, it ignores HTTP_PROXY. Loopback addresses never use one."""
        if self.host in ("localhost", "::1") or re.fullmatch(r"127\.[\d.]+", self.host):
            return None
        names = ("https_proxy", "HTTPS_PROXY") if self.scheme == "https" else ("http_proxy",)
        url = _first_variable(*names, "all_proxy", "ALL_PROXY")
        exceptions = re.sub(r"[][]", "", _first_variable("no_proxy", "NO_PROXY")).lower().replace(",", " ")
        if not url or exceptions == "*" or any(_matches(self.host.lower(), entry) for entry in exceptions.split()):
            return None
        proxy = urlsplit(url if "://" in url else f"http://{url}")
        if proxy.scheme != "http" or not proxy.hostname:
            raise InvalidArgument(f"only http:// proxies are supported: add {self.host} to no_proxy")
        return proxy


def _check_token(token: str, source: str, advice: str = "") -> str:
    token = _trim(token)
    if not re.fullmatch(r"[!-~]{1,4096}", token):
        raise InvalidArgument(f"{source} must hold only the secret: 1 to 4096 printable ASCII characters without spaces{advice}")
    return token


def _read_token(path: str) -> str:
    try:
        with open(path, "rb") as file:
            data = file.read(16384)
    except OSError as error:
        raise InvalidArgument(f"token file: cannot read {path}: {error.strerror}") from None
    return _check_token(data.decode(errors="replace"), f"token file {path}", ". Save the file as UTF-8")


@functools.lru_cache(maxsize=8)
def _tls_context(ca_file: str | None, version: object, kind: type) -> ssl.SSLContext:
    """`kind` changes when gevent or eventlet patches ssl, after which an older context cannot be used."""
    context = ssl.create_default_context(cafile=ca_file)
    # The rules of libcurl, on every version of Python: a chain may end at an intermediate CA, and a CA needs no key usage extension.
    context.verify_flags = ssl.VerifyFlags((context.verify_flags | VERIFY_X509_PARTIAL_CHAIN) & ~int(ssl.VERIFY_X509_STRICT))
    return context


def _path(given: str | os.PathLike[str] | None, variable: str) -> str | None:
    path = _variable(variable) if given is None else given
    return None if path is None else os.path.abspath(path)  # a job may change the working directory


class Config:
    def __init__(
        self,
        endpoints: str | Sequence[str] | None,
        holder: str | None,
        token: str | None,
        token_file: str | os.PathLike[str] | None,
        ca_file: str | os.PathLike[str] | None,
        timeout: float | timedelta | None,
    ) -> None:
        self._ca_file = _path(ca_file, "BATON_CA_FILE")
        if endpoints is None:
            endpoints = _variable("BATON_ENDPOINT") or "http://127.0.0.1:7420"
        texts = endpoints.split(",") if isinstance(endpoints, str) else endpoints
        self.endpoints = [Endpoint.parse(text.strip(), self._ca_file is not None) for text in texts or [""]]
        self.preferred = 0  # the index of the endpoint that responded last
        self.has_reached_service = False
        self.next_handshake = 0.0  # by time.monotonic(); see `_idle.await_handshake`

        self.holder = (_variable("BATON_HOLDER") or socket.gethostname()) if holder is None else holder
        if not re.fullmatch(r"[!-~]{1,256}", self.holder):
            raise InvalidArgument(f"holder {self.holder!r}: expected 1 to 256 printable ASCII characters without spaces")

        self.timeout = _default_timeout() if timeout is None else seconds("timeout", timeout)
        if self.timeout == 0:
            raise InvalidArgument("timeout: 0 leaves no time for a response")

        if token is not None and token_file is not None:
            raise InvalidArgument("give token or token_file, not both")
        self._token = None if token is None else _check_token(token, "token")
        self._token_file = _path(token_file, "BATON_TOKEN_FILE") if token is None else None
        if self._token_file is not None:
            self._token = _read_token(self._token_file)
            if stat.S_ISFIFO(os.stat(self._token_file).st_mode):
                self._token_file = None  # a pipe can be read only once

        if self._ca_file is not None:
            self.tls_context()

    def token(self) -> str | None:
        """Reads the token file again, so that it can be rotated. A half-written file yields the last good value."""
        if self._token_file is not None:
            with contextlib.suppress(InvalidArgument):
                self._token = _read_token(self._token_file)
        return self._token

    def tls_context(self) -> ssl.SSLContext:
        """Reloads the CA file when it has changed."""
        try:
            file = os.stat(self._ca_file) if self._ca_file else None
            return _tls_context(self._ca_file, file and (file.st_ino, file.st_mtime_ns, file.st_size), ssl.SSLContext)
        except OSError as error:
            raise InvalidArgument(f"CA file: cannot load PEM certificates from {self._ca_file}: {error.strerror}") from None
