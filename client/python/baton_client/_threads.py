"""Daemon threads that wait a moment for more work before they end, so that calls in a row start none.

Like `_idle`, it takes no mutex: whoever pops a thread from `_waiting` decides whether it works or ends.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Callable

WAIT_FOR_WORK = 0.1

_waiting: dict[_Worker, int] = {}  # with the process id, because a forked child has no copy of the threads


class _Worker:
    def __init__(self, function: Callable[[], object]) -> None:
        self.functions = [function]
        self.has_work = threading.Lock()  # released to wake the thread

    def run(self) -> None:
        while self.has_work.acquire(timeout=WAIT_FOR_WORK) or (not _waiting.pop(self, None) and self.has_work.acquire()):
            self.functions.pop()()
            _waiting[self] = os.getpid()


def start(function: Callable[[], object]) -> None:
    """Calls `function` in another thread at once. It never waits for other work."""
    while True:
        try:
            worker, process = _waiting.popitem()
        except KeyError:
            threading.Thread(target=_Worker(function).run, name="baton-worker", daemon=True).start()
            return
        if process == os.getpid():
            worker.functions.append(function)
            worker.has_work.release()
            return
