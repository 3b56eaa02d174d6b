"""Reading an HTTP response, of which a part or all may have been received already."""

from __future__ import annotations

import http.client
import io
import socket
from typing import Any, NamedTuple

MAX_RESPONSE_BYTES = 1 << 20


class Reply(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    data: bytes
    ends_connection: bool


class Incomplete(Exception):
    """The received bytes are not the whole response."""


class _Source(io.RawIOBase):
    """Stands in for the socket, and yields the received bytes first."""

    def __init__(self, received: bytes, sock: socket.socket | None) -> None:
        self._received, self._sock = io.BytesIO(received), sock

    def makefile(self, mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        if count := self._received.readinto(buffer):
            return count
        if self._sock is None:
            raise Incomplete
        return self._sock.recv_into(buffer)


def read_reply(received: bytes, sock: socket.socket | None) -> Reply:
    """Waits for the rest of the response on `sock`. Without one, raises Incomplete instead."""
    source: Any = _Source(received, sock)
    with http.client.HTTPResponse(source) as response:
        response.begin()
        return Reply(response.status, response.headers, response.read(MAX_RESPONSE_BYTES), bool(response.will_close))
