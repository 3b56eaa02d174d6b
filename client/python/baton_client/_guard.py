"""Running code under a lock: the context managers and the decorator."""

# Only old versions of mypy object to the overloads of Guard.__call__.
# mypy: no-warn-unused-ignores

from __future__ import annotations

import concurrent.futures
import contextlib
import contextvars
import functools
import inspect
import threading
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, TypeVar, overload

from . import _green, _interrupt
from ._acquire import Acquisition
from ._celery_result import skip_result
from ._celery_retry import Delivery, current_delivery
from ._config import Config
from ._deferred import finished, finished_async
from ._errors import InvalidArgument, LockLost, Skip, Skipped, Unavailable
from ._lock import Lock, check_threads
from ._outcome import failure_of, is_interruption
from ._request import Request
from ._session import Session

if TYPE_CHECKING:
    import asyncio  # slow to import, so only the coroutines do it at run time

    from typing_extensions import ParamSpec

    P = ParamSpec("P")
T = TypeVar("T")

_current: contextvars.ContextVar[Lock | None] = contextvars.ContextVar("baton_client.current", default=None)


def current() -> Lock:
    """Returns the innermost lock of the running function or task."""
    lock = _current.get()
    if lock is None:
        raise RuntimeError("baton_client.current() was called outside a guarded function")
    return lock


async def _in_thread(function: Callable[[], T], on_cancel: Callable[[], None]) -> tuple[concurrent.futures.Future[T], BaseException | None]:
    """Runs `function` to its end even if the task is cancelled. Returns its future, and the cancellation to raise afterwards.

    It gets its own thread, because long waits would exhaust the loop's default executor."""
    import asyncio

    result: concurrent.futures.Future[T] = concurrent.futures.Future()
    loop, has_ended, cancellation = asyncio.get_running_loop(), asyncio.Event(), None

    def run() -> None:
        try:
            result.set_result(function())
        except BaseException as error:
            result.set_exception(error)
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(has_ended.set)

    _green.start_thread(run, "baton-call")
    while not has_ended.is_set():
        try:
            await has_ended.wait()
        except asyncio.CancelledError as error:
            cancellation = error
            on_cancel()
    return result, cancellation


class Guard:
    """What `Client.lock` returns. Use it in `with`, in `async with`, or as a decorator."""

    def __init__(self, config: Config, request: Request, interrupt: bool | None, kill: bool, report_output: bool, max_runtime: float) -> None:
        self._config, self._request, self._interrupt, self._kill = config, request, interrupt, kill
        self._report_output, self._max_runtime = report_output, max_runtime
        self._in_use = threading.Lock()
        self._interrupter: _interrupt.Interrupter | None = None
        self._task: asyncio.Task[Any] | None = None
        self._cancelled_task = False

    def _copy(self) -> Guard:
        return Guard(self._config, self._request, self._interrupt, self._kill, self._report_output, self._max_runtime)

    def _claim(self) -> None:
        check_threads(self._kill)
        if not self._in_use.acquire(blocking=False):
            raise RuntimeError("this guard is in use: call client.lock() for each `with`")

    def _acquire(self, session: Session, delivery: Delivery | None) -> Lock:
        self._delivery = delivery
        lease = delivery.acquire(session, self._request) if delivery else Acquisition(session, self._request).run()
        return Lock(lease, self._kill, self._report_output, self._max_runtime)

    def _begin(self, lock: Lock) -> Lock:
        self._lock, self._outer = lock, _current.get()
        _current.set(lock)
        return lock

    def _finish(self, error: BaseException | None) -> LockLost | None:
        outcome = failure_of(error), is_interruption(error)
        return self._lock._finish(*(self._delivery.outcome(*outcome) if self._delivery else outcome))

    def __enter__(self) -> Lock:
        if self._interrupt and not _interrupt.is_possible():
            raise InvalidArgument("interrupt=True needs the main thread of a Unix process: use lock.check() or kill=True")
        self._claim()
        try:
            lock = self._acquire(Session(self._config), current_delivery())
        except BaseException:
            self._in_use.release()
            raise
        self._interrupter = _interrupt.Interrupter.start(lock, self._interrupt)
        return self._begin(lock)

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if self._interrupter is not None:
            self._interrupter.close()
        _current.set(self._outer)
        failure = failure_of(error)
        try:
            lost = self._finish(error)
        finally:
            self._in_use.release()
        if lost and (failure is None or (self._interrupter is not None and self._interrupter.has_caused(error))):
            raise lost

    async def __aenter__(self) -> Lock:
        import asyncio

        self._claim()
        try:
            lock = await self._acquire_async()
        except BaseException:
            self._in_use.release()
            raise
        loop = asyncio.get_running_loop()
        self._task, self._cancelled_task = asyncio.current_task(), False
        self._earlier_cancellations = getattr(self._task, "cancelling", int)()

        def cancel_soon() -> None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(self._cancel_task, lock)

        lock._on_cancel(cancel_soon)
        return self._begin(lock)

    async def _acquire_async(self) -> Lock:
        session, delivery = Session(self._config), current_delivery()
        future, error = await _in_thread(lambda: self._acquire(session, delivery), session.stop)
        if future.exception() is None and (error or future.result().lost):
            _, cancellation = await _in_thread(future.result()._abandon, lambda: None)
            raise error or cancellation or Unavailable("the lock ended before the event loop could start the function")
        if error:
            raise error
        return future.result()

    def _cancel_task(self, lock: Lock) -> None:
        if self._task is not None and self._lock is lock:
            lock._state.mark_noticed()
            self._cancelled_task = self._task.cancel()

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        import asyncio

        task, self._task = self._task, None
        _current.set(self._outer)
        # From Python 3.11 a task counts its cancellations, which tells ours from the caller's.
        only_ours = self._cancelled_task and getattr(task, "uncancel", int)() <= self._earlier_cancellations
        failure = failure_of(error)
        try:
            future, cancellation = await _in_thread(lambda: self._finish(error), lambda: None)
        finally:
            self._in_use.release()
        lost: LockLost | None = future.result()
        if cancellation:
            raise cancellation
        if lost and (failure is None or (only_ours and isinstance(error, asyncio.CancelledError))):
            raise lost

    @overload
    def __call__(self, function: Callable[P, Coroutine[Any, Any, T]]) -> Callable[P, Coroutine[Any, Any, T | Skip]]: ...  # type: ignore[misc]

    @overload
    def __call__(self, function: Callable[P, T]) -> Callable[P, T | Skip]: ...

    def __call__(self, function: Callable[..., Any]) -> Callable[..., Any]:
        """Guards each call of `function`. A call that is skipped returns a Skip."""
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("a generator would run after the lock is released: use `with client.lock(...)` inside it")

        def guarded(*args: Any, **kwargs: Any) -> Any:
            lock = None
            try:
                with self._copy() as lock:
                    return finished(function(*args, **kwargs))
            except Skipped as skipped:
                if lock is not None:  # the skip of another lock, inside the function
                    raise
                return skip_result(function, skipped.skip)

        async def guarded_async(*args: Any, **kwargs: Any) -> Any:
            lock = None
            try:
                async with self._copy() as lock:
                    return await finished_async(await function(*args, **kwargs))
            except Skipped as skipped:
                if lock is not None:
                    raise
                return skip_result(function, skipped.skip)

        return functools.wraps(function)(guarded_async if inspect.iscoroutinefunction(function) else guarded)
