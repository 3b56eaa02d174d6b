"""Keeps a lock's background work running in programs that use gevent or eventlet.

Their monkey patches turn threads into greenlets, which all stall while one of them is in a long call into C. Under gevent, the background
work therefore runs in one OS thread with its own event loop. That thread shares no socket or gevent lock with the program, so its log records
and callbacks are sent to the program's loop. eventlet has no such thread, because its locks break if two OS threads use them.

Patches may be applied after this module is imported, so each call looks for them.
"""

from __future__ import annotations

import contextvars
import functools
import logging
import os
import sys
import threading
from collections.abc import Callable
from typing import Any, TypeVar

from . import _threads

T = TypeVar("T")
log = logging.getLogger("baton")

BLOCKED_AFTER = 1.0  # a loop that has not started a callback after this many seconds counts as blocked

_background_loops: dict[int, Any] = {}  # by process id, because a forked child has no copy of the thread
_program_loop: contextvars.ContextVar[Any] = contextvars.ContextVar("baton_client.program_loop", default=None)  # set in background work


def _gevent() -> Any:
    """The module, if it has patched threads."""
    monkey = sys.modules.get("gevent.monkey")
    return sys.modules["gevent"] if monkey and monkey.is_module_patched("threading") else None


def _eventlet() -> Any:
    """The module, if it has patched threads."""
    patcher = sys.modules.get("eventlet.patcher")
    return sys.modules["eventlet"] if patcher and patcher.is_monkey_patched("thread") else None


def _has_background_loop() -> bool:
    return bool(_gevent()) and hasattr(_gevent().get_hub().loop, "run_callback_threadsafe")  # new in gevent 21.1


def stalling_library() -> str | None:
    """The name of the library under which background work stalls while the program blocks, if there is one."""
    if _has_background_loop():
        return None
    return "gevent before 21.1" if _gevent() else "eventlet" if _eventlet() else None


def may_be_patched() -> bool:
    return "gevent.monkey" in sys.modules or "eventlet.patcher" in sys.modules


def sockets_end_with_thread() -> bool:
    """Whether gevent has patched sockets but not threads. Each thread then gets an event loop, and its sockets work in no other thread."""
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and monkey.is_module_patched("socket") and not _gevent()


def close_thread_loop() -> None:
    """Call it at the end of a thread that has used sockets. gevent would keep the thread's event loop and its files open."""
    if sockets_end_with_thread():
        sys.modules["gevent"].get_hub().destroy(destroy_loop=True)


def unpatched(name: str) -> Any:
    """A function of the module `_thread`, as it was before any patch."""
    if _gevent():
        return _gevent().monkey.get_original("_thread", name)
    return getattr(_eventlet().patcher.original("_thread") if _eventlet() else sys.modules["_thread"], name)


def _background_loop() -> Any:
    """Starts the thread at the first use. Other greenlets cannot run meanwhile, so they cannot start a second one."""
    process, started = os.getpid(), unpatched("allocate_lock")()

    def serve() -> None:
        try:
            _background_loops.setdefault(process, _gevent().get_hub().loop)
        finally:
            started.release()
        while True:
            _gevent().sleep(3600)

    if process not in _background_loops:
        started.acquire()
        unpatched("start_new_thread")(serve, ())
        started.acquire()
    return _background_loops[process]


def start_thread(function: Callable[[], object], name: str) -> None:
    if may_be_patched():  # a thread may be a greenlet, or own an event loop, so it is not used again
        threading.Thread(target=function, name=name, daemon=True).start()
    else:
        _threads.start(function)


def start_in_background(function: Callable[[], object], name: str) -> None:
    """Starts `function` in a thread that keeps running while the program blocks."""
    if not _has_background_loop():
        start_thread(function, name)
        return
    program_loop = _gevent().get_hub().loop

    def run() -> None:
        _program_loop.set(program_loop)
        function()

    _background_loop().run_callback_threadsafe(_gevent().spawn, run)


def call_in_background(function: Callable[[], T]) -> T:
    """Calls `function` where it can use the sockets and locks of background work, and where other greenlets cannot delay it."""
    if not _has_background_loop():
        return function()
    result = _gevent().event.AsyncResult()

    def run() -> None:
        try:
            _program_loop.get().run_callback_threadsafe(result.set, function())
        except BaseException as error:
            _program_loop.get().run_callback_threadsafe(result.set_exception, error)

    start_in_background(run, "baton-call")
    while not result.ready():
        result.wait(60)  # without a timeout, gevent would take the wait for a deadlock
    value: T = result.get()
    return value


def start_callback(callback: Callable[[], object]) -> None:
    """Starts a function of the program from background work.

    Under gevent it runs in the program's loop, where it may use greenlets and sockets. If that loop is blocked, it gets an OS thread instead,
    because it may be what ends the blocking call."""
    if _program_loop.get() is None:
        threading.Thread(target=callback, name="baton-on-lost", daemon=True).start()
        return
    unclaimed = unpatched("allocate_lock")()

    def run_in_loop() -> None:
        if unclaimed.acquire(False):
            callback()

    def run_in_thread() -> None:
        hub = _gevent().get_hub()
        _gevent().spawn(callback)
        hub.join()
        hub.destroy(destroy_loop=True)

    def take_over() -> None:
        if unclaimed.acquire(False):
            unpatched("start_new_thread")(run_in_thread, ())

    _program_loop.get().run_callback_threadsafe(_gevent().spawn, run_in_loop)
    _gevent().spawn_later(BLOCKED_AFTER, take_over)


def current_greenlet() -> Any:
    """None unless threads are greenlets."""
    return sys.modules["greenlet"].getcurrent() if _gevent() or _eventlet() else None


def call_in_loop(function: Callable[[], object]) -> None:
    """Has this thread's event loop call `function`. Only the loop may switch to a waiting greenlet."""
    if _gevent():
        _gevent().get_hub().loop.run_callback(function)
    else:
        _eventlet().hubs.get_hub().schedule_call_global(0, function)


def _forward_record(record: logging.LogRecord) -> bool:
    """Log handlers have locks and sockets that belong to the program's loop."""
    if _program_loop.get() is None:
        return True
    start_callback(functools.partial(log.callHandlers, record))
    return False


log.addFilter(_forward_record)
