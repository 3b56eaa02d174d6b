"""A guarded function may return work that is still to be done. That work is awaited under the lock, or refused."""

from __future__ import annotations

import collections
import contextlib
import functools
import gc
import inspect
import itertools
import threading
from collections.abc import AsyncGenerator, Callable, Generator, Iterable
from typing import Any, NamedTuple

from ._errors import UnfinishedWork
from ._interrupt import is_in_event_loop

POLL_INTERVAL = 0.01
SAMPLE_SIZES = (1000, 20, 3)  # how many items of a container are searched for work, by its depth in the result

# Subclasses are left alone, because iterating over one could have effects. Those that iterate as a tuple does are safe.
_DICTS = (dict, collections.defaultdict, collections.OrderedDict)
_COLLECTIONS: tuple[type, ...] = (list, tuple, set, frozenset, collections.deque, type({}.keys()), type({}.values()))
_WRAPPERS = (zip, enumerate, itertools.chain, itertools.islice, type(iter(())))  # as lazy as the iterators that they refer to


class _Kind(NamedTuple):
    is_running: Callable[[Any], bool]  # and will end without the caller's help
    result: Callable[[Any], object]  # raises the work's failure
    is_work: Callable[[Any], bool] = lambda _: True  # False for a process that the function has seen end, and for the caller itself
    needs_loop: bool = False  # True if the work ends only while an event loop runs


def _refusal(work: object, advice: str) -> UnfinishedWork:
    return UnfinishedWork(f"the function returned an unfinished {type(work).__name__}, which would run without the lock: {advice}")


def _refuse_iterator(_: object) -> None:
    raise UnfinishedWork("the function returned a generator or another lazy iterator, which would run without the lock: return a list")


def _refuse_coroutine(coroutine: Any) -> None:
    coroutine.close()
    raise _refusal(coroutine, "await it in a guarded `async def` function")


def _refuse_context_manager(_: object) -> None:
    raise UnfinishedWork("the function returned a context manager, whose code would run without the lock: use `with client.lock(...)` inside it")


def _check_exit(code: int | None) -> None:
    if code:
        raise ChildProcessError(f"the process that the function returned has exited with {code}")


def _is_side_thread(thread: Any) -> bool:
    return thread not in (threading.current_thread(), threading.main_thread())


def _is_open_child(process: Any) -> bool:
    """The public `exitcode` would poll the process. `_popen` is None for this process, and for one that is closed or not started."""
    return getattr(process._popen, "returncode", 0) is None


def _has_no_exit_code(process: Any) -> bool:
    return process.returncode is None


def _has_pipes(process: Any) -> bool:
    return bool(process.stdin or process.stdout or process.stderr)


def _check_popen(process: Any) -> None:
    if process.returncode is None:
        raise _refusal(process, "call its communicate()")
    _check_exit(process.returncode)


def _pool_is_working(call: Any) -> bool:
    """`with Pool()` terminates the pool, whose results then never become ready."""
    return getattr(getattr(call, "_pool", None), "_state", None) != "TERMINATE" and not call.ready()


def _pool_result(call: Any) -> object:
    if not call.ready():
        raise _refusal(call, "call its get() before the pool ends")
    return call.get()


_LAZY = _Kind(lambda _: False, _refuse_iterator)
_FUTURE = _Kind(lambda future: not future.done(), lambda future: future.result())
_KINDS = {  # by name, because some of these modules are slow to import
    **dict.fromkeys(("builtins.map", "builtins.filter", "itertools.starmap", "multiprocessing.pool.IMapIterator"), _LAZY),
    "asyncio.subprocess.Process": _Kind(
        lambda process: _has_no_exit_code(process) and not _has_pipes(process), _check_popen, _has_no_exit_code, needs_loop=True
    ),
    "builtins.coroutine": _Kind(lambda _: False, _refuse_coroutine),
    "concurrent.futures._base.Future": _FUTURE,
    "contextlib._GeneratorContextManagerBase": _Kind(lambda _: False, _refuse_context_manager),
    "multiprocessing.pool.ApplyResult": _Kind(_pool_is_working, _pool_result),
    "multiprocessing.process.BaseProcess": _Kind(lambda process: process.is_alive(), lambda process: _check_exit(process.exitcode), _is_open_child),
    "subprocess.Popen": _Kind(lambda process: process.poll() is None and not _has_pipes(process), _check_popen, _has_no_exit_code),
    "threading.Thread": _Kind(lambda thread: thread.is_alive(), lambda _: None, _is_side_thread),
}


def _is_asyncio_future(cls: type) -> bool:
    """The test of `asyncio.isfuture`, without the slow import."""
    return hasattr(cls, "_asyncio_future_blocking")


@functools.lru_cache
def _kind_of(cls: type) -> _Kind | None:
    if _is_asyncio_future(cls):
        return _FUTURE
    if issubclass(cls, (Generator, AsyncGenerator)):
        return _LAZY
    return next(filter(None, (_KINDS.get(f"{base.__module__}.{base.__name__}") for base in cls.__mro__)), None)


def _work_in(value: Any, sizes: tuple[int, ...] = SAMPLE_SIZES) -> list[tuple[Any, _Kind]]:
    """A container is read to its end only if its first items hold work, so a large result costs little."""
    parts: Iterable[Iterable[Any]]
    cls: type = type(value)
    if cls in _DICTS:
        parts = value.keys(), value.values()
    elif cls in _COLLECTIONS or getattr(cls, "__iter__", None) is tuple.__iter__:
        parts = (value,)
    elif cls in _WRAPPERS:
        parts = (gc.get_referents(value),)
    else:
        kind = _kind_of(cls)
        return [(value, kind)] if kind and kind.is_work(value) else []
    work = []
    for part in parts if sizes else ():
        if any(_work_in(item, sizes[1:]) for item in list(itertools.islice(part, sizes[0]))):  # a copy, because a thread may change it
            work += [found for item in list(part) for found in _work_in(item, sizes[1:])]
    return work


def _finish(work: Any, kind: _Kind) -> None:
    while kind.is_running(work):
        if is_in_event_loop() or _is_asyncio_future(type(work)) or kind.needs_loop:  # a wait would block the loop
            if kind is _FUTURE:
                work.cancel()
            raise _refusal(work, "guard an `async def` function")
        threading.Event().wait(POLL_INTERVAL)  # gevent may have left time.sleep unpatched
    finished(kind.result(work))


def finished(result: Any) -> Any:
    """Returns `result` once its work has succeeded. The work's exception is raised."""
    found = _work_in(result)
    if not found and inspect.isawaitable(result):
        raise _refusal(result, "guard an `async def` function")
    with contextlib.ExitStack() as stack:  # one exception must not end the wait for the others
        for work, kind in found:
            stack.callback(_finish, work, kind)
    return result


async def _finish_async(work: Any, kind: _Kind) -> None:
    await finished_async(kind.result(work))


async def finished_async(result: Any) -> Any:
    """Like `finished`. A coroutine can be awaited only once, so its value takes its place.

    A cancellation is passed on to the futures, and raised once all work has ended: a thread would go on without the lock."""
    import asyncio

    if inspect.isawaitable(result) and not _is_asyncio_future(type(result)):
        value = await result
        return value if value is result else await finished_async(value)  # a connection pool, for example, may be awaited again and again
    found, cancellation = _work_in(result), None
    for work, kind in found:
        while kind.is_running(work):
            try:
                await asyncio.sleep(POLL_INTERVAL)
            except asyncio.CancelledError as error:
                cancellation = error
                for future in (other for other, its_kind in found if its_kind is _FUTURE):
                    future.cancel()
    if cancellation:
        raise cancellation
    async with contextlib.AsyncExitStack() as stack:
        for work, kind in found:
            stack.push_async_callback(_finish_async, work, kind)
    return result
