"""Reading an HTTP response, of which a part or all may have been received already."""

from __future__ import annotations

import http.client
import io
import re
import socket
from typing import Any, NamedTuple

MAX_RESPONSE_BYTES = 1 << 20
STATUS_LINE = re.compile(r"http/1\.1 ([2-5]\d\d) ")


class Reply(NamedTuple):
    status: int
    headers: dict[str, str]  # in lower case
    data: bytes
    ends_connection: bool


def parse_whole(received: bytes) -> Reply | None:
    """Returns None unless this is one complete response with a Content-Length, as nodes send it."""
    head, separator, data = received.partition(b"\r\n\r\n")
    first, *lines = head.decode("latin-1").lower().split("\r\n")
    headers = {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}
    status = STATUS_LINE.match(first)
    if not (separator and status) or "transfer-encoding" in headers or headers.get("content-length") != str(len(data)):
        return None
    return Reply(int(status[1]), headers, data, "close" in headers.get("connection", ""))


def lacks_length(received: bytes) -> bool:
    """Whether the head is complete and has no Content-Length, as from some proxies. More data can't help `parse_whole` then."""
    head, separator, _ = received.partition(b"\r\n\r\n")
    return bool(separator) and b"\r\ncontent-length:" not in head.lower()


class _Source(io.RawIOBase):
    """Stands in for the socket, and yields the received bytes first."""

    def __init__(self, received: bytes, sock: socket.socket) -> None:
        self._received, self._sock = io.BytesIO(received), sock

    def makefile(self, mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self._received.readinto(buffer) or self._sock.recv_into(buffer)


def read_rest(received: bytes, sock: socket.socket) -> Reply:
    """Waits for a response of any form."""
    source: Any = _Source(received, sock)
    with http.client.HTTPResponse(source) as response:
        response.begin()
        headers = {name.lower(): value.lower() for name, value in response.getheaders()}
        return Reply(response.status, headers, response.read(MAX_RESPONSE_BYTES), bool(response.will_close))
