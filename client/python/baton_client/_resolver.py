"""Lookups of host names. When a lookup is slow or fails, the name's last known addresses are used.

Requests share the lookup of a name. Under gevent all lookups run on one small pool of threads, which a silent name must not fill.
Waiters poll instead of using a lock, because they may be greenlets of different threads, and a fork must not find a lock held.
"""

from __future__ import annotations

import ipaddress
import os
import socket
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

from . import _green
from ._errors import Unavailable

Addresses = Sequence[tuple[Any, ...]]  # as socket.getaddrinfo returns them
Name = tuple["str | None", int]

SHARED_FOR = 5.0  # an older lookup may have lost its query, so another one starts
FIRST_POLL = 0.001
LONGEST_POLL = 0.05
NO_SUCH_HOST = (socket.EAI_NONAME, getattr(socket, "EAI_NODATA", socket.EAI_NONAME))

_known: dict[Name, Addresses] = {}
_lookups: dict[Name, _Lookup] = {}  # the latest of each name


class Deferred(Unavailable):
    """The lookup failed, and the call asks its other endpoints before it returns to this one."""


class _Lookup:
    def __init__(self, name: Name) -> None:
        self.name = name
        self.process = os.getpid()
        self.began = time.monotonic()
        self.is_over = False
        self.addresses: Addresses = ()
        self.error: Exception = OSError("the lookup of the host name failed")

    @property
    def can_be_joined(self) -> bool:
        return not self.is_over and self.process == os.getpid() and time.monotonic() < self.began + SHARED_FOR

    def run(self) -> None:
        try:
            self.addresses = _known[self.name] = socket.getaddrinfo(*self.name, 0, socket.SOCK_STREAM)
        except (OSError, ValueError) as error:
            self.error = error
        finally:
            self.is_over = True
            _green.close_thread_loop()


def _is_numeric(host: str | None) -> bool:
    try:
        ipaddress.ip_address(host or "")
    except ValueError:
        return False
    return True


def resolve(host: str | None, port: int, may_defer: bool, patience: float, is_aborted: Callable[[], bool]) -> tuple[Addresses, bool]:
    """Returns the addresses, and whether they are the last known ones because the lookup failed or took over `patience`.

    If it may not defer and knows no addresses, waits for the lookup however long that takes, and raises its error."""
    if _is_numeric(host):
        return socket.getaddrinfo(host, port, 0, socket.SOCK_STREAM), False
    name = (host, port)
    lookup = _lookups.get(name)
    if lookup is None or not lookup.can_be_joined:
        lookup = _lookups[name] = _Lookup(name)
        threading.Thread(target=lookup.run, name="baton-lookup", daemon=True).start()
    pause = FIRST_POLL
    while not lookup.is_over:
        left = lookup.began + patience - time.monotonic() if may_defer or name in _known else pause
        if left <= 0:
            break
        if is_aborted():
            raise ConnectionAbortedError
        time.sleep(min(pause, left))
        pause = min(2 * pause, LONGEST_POLL)
    if lookup.addresses:
        return lookup.addresses, False
    if may_defer:
        raise Deferred("the lookup of the host name failed")
    if name not in _known:
        raise lookup.error
    return _known[name], True
