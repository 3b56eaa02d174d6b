"""Keeps connections for a second after their last use, so that the requests of a guarded call, and calls in a row, need only one handshake.

It takes no mutex, which a fork or a signal handler could find held. Whoever pops a connection from `_expiries` owns it.
"""

from __future__ import annotations

import atexit
import math
import os
import threading
import time

from . import _green
from ._config import Config
from ._connection import Connection

KEEP_FOR = 1.0
HANDSHAKE_GAP = 0.01  # a few times the CPU time of a TLS handshake

_expiries: dict[Connection, float] = {}  # by time.monotonic(), oldest first
_is_closing = threading.Lock()  # held while the thread runs that closes them
_waiting: dict[threading.Lock, Config] = {}  # whoever pops one of these locks may release it, to wake a thread in `await_handshake`


def keep(connection: Connection) -> None:
    if connection.sock is None or connection.uses_last_address or _green.may_be_patched():
        connection.end()  # the server has closed it, or a new lookup is due, or it may belong to one event loop
        return
    _expiries[connection] = time.monotonic() + KEEP_FOR
    _wake_newest(connection.config)
    if _is_closing.acquire(blocking=False):
        try:
            threading.Thread(target=_close_in_time, name="baton-idle", daemon=True).start()
        except RuntimeError:  # the interpreter is exiting, or has too many threads
            _is_closing.release()
            close_all()


def take(config: Config, index: int) -> Connection | None:
    """The connection to this endpoint that was used last."""
    if _green.may_be_patched():
        return None
    for connection in reversed(list(_expiries)):
        if connection.config is config and connection.index == index and (expiry := _expiries.pop(connection, None)):
            if time.monotonic() < expiry and connection.is_current():
                return connection
            connection.end()
    return None


def await_handshake(config: Config, index: int, patience: float) -> Connection | None:
    """Waits for this call's turn to make a TLS handshake, but at most for `patience`. Returns a connection if one becomes idle meanwhile.

    Calls that come at once thus share a few connections. On a slow network none is free in time, and all connect."""
    until = min(max(config.next_handshake, time.monotonic()), time.monotonic() + patience)
    config.next_handshake = until + HANDSHAKE_GAP
    while _wait_for_keep(config, until - time.monotonic()):
        if connection := take(config, index):
            return connection
    return None


def _wait_for_keep(config: Config, seconds: float) -> bool:
    """Returns whether `keep` has woken this thread in time."""
    wakeup = threading.Lock()
    wakeup.acquire()
    try:
        _waiting[wakeup] = config
        return seconds > 0 and wakeup.acquire(timeout=seconds)
    finally:
        _waiting.pop(wakeup, None)


def _wake_newest(config: Config) -> None:
    """That thread's own handshake is furthest away."""
    for wakeup in reversed(list(_waiting)):
        if _waiting.get(wakeup) is config and _waiting.pop(wakeup, None) is not None:
            wakeup.release()
            return


def close_all(expired_by: float = math.inf) -> None:
    for connection, expiry in _expiries.copy().items():
        if expiry <= expired_by and _expiries.pop(connection, 0.0):
            connection.end()


def _close_in_time() -> None:
    while True:
        time.sleep(KEEP_FOR / 10)
        close_all(time.monotonic())
        if not _expiries:
            _is_closing.release()
            if not (_expiries and _is_closing.acquire(blocking=False)):  # one may have come just before the release
                return


def _after_fork() -> None:
    """Closes the copies at once. Later, a daemon may have closed their descriptors and given the numbers to other files."""
    global _is_closing
    _is_closing = threading.Lock()
    _waiting.clear()
    close_all()


atexit.register(close_all)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
