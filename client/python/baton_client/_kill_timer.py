"""The last resort of `kill=True`: a timer of the C library that exits the process.

It runs no Python code, so it works while an extension holds the GIL. It calls _exit instead of sending SIGKILL, which process 1 of a container
would ignore. A forked child does not inherit it.
"""

from __future__ import annotations

import ctypes
import os
import time

from ._green import unpatched

SIGEV_THREAD = 2
TIMER_ABSTIME = 1


class _SigEvent(ctypes.Structure):
    """Linux's struct sigevent."""

    _fields_ = (
        ("argument", ctypes.c_void_p),
        ("signal", ctypes.c_int),
        ("notify", ctypes.c_int),
        ("function", ctypes.c_void_p),
        ("attributes", ctypes.c_void_p),
        ("padding", ctypes.c_int * 12),
    )


class KillTimer:
    """Needs Linux. Any thread may use it."""

    def __init__(self, exit_code: int) -> None:
        libc = ctypes.CDLL(None, use_errno=True)
        self._library = libc if hasattr(libc, "timer_create") else ctypes.CDLL("librt.so.1", use_errno=True)  # before glibc 2.34
        self._mutex = unpatched("allocate_lock")()
        self._id = ctypes.c_void_p()
        self._is_closed = False
        event = _SigEvent(argument=exit_code, notify=SIGEV_THREAD, function=ctypes.cast(libc["_exit"], ctypes.c_void_p))
        if self._library.timer_create(time.CLOCK_BOOTTIME, ctypes.byref(event), ctypes.byref(self._id)) != 0:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))

    def set(self, at: float) -> None:
        """`at` is a time of `now()`. It replaces the previous one."""
        interval_and_time = (ctypes.c_long * 4)(0, 0, int(at), int(at % 1 * 1e9))
        with self._mutex:
            if not self._is_closed:
                self._library.timer_settime(self._id, TIMER_ABSTIME, interval_and_time, None)

    def close(self) -> None:
        with self._mutex:
            if not self._is_closed:
                self._is_closed = True
                self._library.timer_delete(self._id)
