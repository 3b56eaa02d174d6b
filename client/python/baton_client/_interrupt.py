"""Raises LockLost in the main thread's code when its lock is lost, or cancels the tasks of an asyncio loop that this code runs.

It takes a signal to end a blocking call. SIGURG is ignored by default, so a late one is harmless. All locks share one handler.
"""

from __future__ import annotations

import contextlib
import math
import signal
import sys
import threading
import traceback
from pathlib import Path
from types import FrameType
from typing import Any

from . import _green
from ._acquire import Acquisition
from ._errors import LockLostInterrupt
from ._exchange import now
from ._lock import CHECK_INTERVAL, Lock

REPEAT_AFTER = 1.0  # the function may catch an interrupt and go on
REPEAT_FROM = 1.0  # seconds before the lock ends; an earlier repeat would cut off a clean-up


def is_possible() -> bool:
    return hasattr(signal, "SIGURG") and threading.current_thread() is threading.main_thread()


def is_in_event_loop() -> bool:
    """asyncio, uvloop and Trio all set these hooks while they run in a thread."""
    return sys.get_asyncgen_hooks().firstiter is not None


def _is_main(task: Any) -> bool:
    """Whether the loop runs until this task ends. asyncio has no public way to ask that."""
    return any("run_until_complete" in getattr(callback, "__qualname__", "") for callback, _ in getattr(task, "_callbacks", None) or ())


def _cancel_the_rest(main: Any) -> None:
    """Unlike asyncio.run, run_until_complete would leave the other tasks to resume without the lock."""
    for task in sys.modules["asyncio"].all_tasks(main.get_loop()):
        task.cancel()


def _pause() -> None:
    """Under gevent, an unpatched time.sleep would stall the renewals, which share this thread."""
    threading.Event().wait(CHECK_INTERVAL)


def _is_caught() -> bool:
    """Unlike signal.getsignal, Linux also knows a handler that an extension has installed, as Go's runtime does."""
    with contextlib.suppress(OSError, IndexError, ValueError):
        mask = Path("/proc/self/status").read_bytes().partition(b"SigCgt:")[2].split()[0]
        return bool(int(mask, 16) >> (signal.SIGURG - 1) & 1)
    return False


def _may_raise_in(top: FrameType | None, is_explicit: bool) -> bool:
    """An exception while a guard takes over or releases a lock, even another lock, would leave that lock renewed for ever."""
    for frame, _ in traceback.walk_stack(top) if top else ():
        if frame.f_code is Acquisition.run.__code__:  # it may wait for long, and gives back what it was granted
            return True
        module = frame.f_globals.get("__name__")
        if module == f"{__package__}._deferred" and not is_explicit:  # it would end the wait for returned work, but not the work
            return False
        if module == f"{__package__}._guard":
            return frame is not top and frame.f_code.co_name in ("guarded", "guarded_async")
    return top is not None


class _Handler:
    """The handler of SIGURG while the main thread is inside any lock."""

    def __init__(self) -> None:
        self.interrupters: list[Interrupter] = []
        self._previous: Any = signal.SIG_DFL

    def __call__(self, number: int, frame: FrameType | None) -> None:
        for interrupter in self.interrupters.copy():
            interrupter.on_signal(frame)
        if callable(self._previous):
            self._previous(number, frame)

    @property
    def is_installed(self) -> bool:
        current: object = signal.getsignal(signal.SIGURG)
        return current is self

    @property
    def has_rival(self) -> bool:
        """Whether the program has a handler of its own."""
        if self.is_installed:
            return callable(self._previous)
        return signal.getsignal(signal.SIGURG) not in (signal.SIG_DFL, signal.SIG_IGN) or _is_caught()

    def add(self, interrupter: Interrupter) -> None:
        if not self.is_installed:
            with contextlib.suppress(ValueError):  # a subinterpreter, as under mod_wsgi, gets no signals
                self._previous = signal.signal(signal.SIGURG, self) or signal.SIG_DFL
        self.interrupters.append(interrupter)

    def remove(self, interrupter: Interrupter) -> None:
        self.interrupters.remove(interrupter)
        if not self.interrupters and self.is_installed and is_possible():  # another thread may end the block
            signal.signal(signal.SIGURG, self._previous)


_handler = _Handler()


class Interrupter:
    """With `interrupt=True` it raises once, without delay. By default it raises once when the lock needs it, and repeatedly as the lock ends."""

    def __init__(self, lock: Lock, is_explicit: bool) -> None:
        self._lock, self._is_explicit = lock, is_explicit
        self._due_at = math.inf
        self._is_open = True
        self._has_interrupted = False
        self._has_cancelled_tasks = False
        self._repeat: LockLostInterrupt | None = None
        self._thread_id, self._greenlet = _green.unpatched("get_ident")(), _green.current_greenlet()
        _handler.add(self)
        register = lock.on_lost if is_explicit else lock._on_cancel  # work that ends before the default interrupt is complete
        register(lambda: _green.start_in_background(self._send, "baton-interrupt"))

    @classmethod
    def start(cls, lock: Lock, interrupt: bool | None) -> Interrupter | None:
        """`interrupt` is the option of `Client.lock`."""
        if interrupt is None and is_possible() and not is_in_event_loop() and not _handler.has_rival:
            return cls(lock, is_explicit=False)
        return cls(lock, is_explicit=True) if interrupt else None

    def close(self) -> None:
        self._is_open = False
        _handler.remove(self)

    def has_caused(self, error: BaseException | None) -> bool:
        """Whether `error` is this lock's repeated interrupt or its cancellation of the tasks, which the caller should see as LockLost."""
        if isinstance(error, LockLostInterrupt):
            return error is self._repeat  # an outer lock's interrupt must pass this guard
        return self._has_cancelled_tasks and isinstance(error, sys.modules["asyncio"].CancelledError)

    def _send(self) -> None:
        if not self._is_explicit:
            _pause()  # the callbacks of on_lost start first, even if no time is left
        self._due_at = now()
        while self._is_open:
            if self._is_due() and (self._is_explicit or _handler.is_installed):  # the code may have installed its own handler since
                signal.pthread_kill(self._thread_id, signal.SIGURG)
            _pause()

    def _is_due(self) -> bool:
        return now() >= self._due_at and self._is_needed()

    def _is_needed(self) -> bool:
        if not self._is_open or (self._has_interrupted and self._lock.remaining > REPEAT_FROM):
            return False
        return self._is_explicit or self._lock._needs_interrupt()

    def _schedule_next(self) -> None:
        self._due_at = math.inf if self._is_explicit else now() + REPEAT_AFTER

    def _next_interrupt(self) -> BaseException:
        """The first one is LockLost, so that the function's own handlers run."""
        self._schedule_next()
        if not self._has_interrupted:
            self._has_interrupted = True
            return self._lock._error()
        self._repeat = self._repeat or LockLostInterrupt(f"{self._lock._error()}, and the function has not stopped")
        return self._repeat

    def on_signal(self, frame: FrameType | None) -> None:
        """The signal is repeated while the interrupt is due, so this may leave it for later."""
        if not self._is_due():
            return
        if not self._is_explicit and is_in_event_loop():  # the exception would hit any task, or the loop itself
            self._schedule_next()
            with contextlib.suppress(KeyError, RuntimeError):  # the loop is not asyncio's
                sys.modules["asyncio"].get_running_loop().call_soon_threadsafe(self._cancel_tasks)
        elif self._greenlet is not None and self._greenlet is not _green.current_greenlet():
            _green.call_in_loop(self._throw)
        elif _may_raise_in(frame, self._is_explicit) and self._lock.lost:
            raise self._next_interrupt()

    def _cancel_tasks(self) -> None:
        """Runs in the loop, which may be much later than the signal.

        While the lock lasts, the main task goes first: its clean-up may need the others, and a TaskGroup would cancel them a second time."""
        tasks = sys.modules["asyncio"].all_tasks()
        if self._lock.remaining > REPEAT_FROM:
            tasks = list(filter(_is_main, tasks))
        if tasks and self._is_needed() and self._lock.lost:
            self._has_interrupted = self._has_cancelled_tasks = True
            for task in tasks:
                if _is_main(task):
                    task.add_done_callback(_cancel_the_rest)
                task.cancel()

    def _throw(self) -> None:
        """Raises in the function's greenlet while it waits. The signal handler would raise in whichever greenlet is running."""
        if self._is_due() and _may_raise_in(self._greenlet.gr_frame, self._is_explicit) and self._lock.lost:
            self._greenlet.throw(self._next_interrupt())
