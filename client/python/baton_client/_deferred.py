"""A guarded function may return work that is still to be done. That work is awaited under the lock, or refused."""

from __future__ import annotations

import concurrent.futures
import contextlib
import inspect
from collections.abc import AsyncGenerator, Generator
from typing import Any

from ._errors import UnfinishedWork
from ._interrupt import is_in_event_loop


def _refuse_generator(result: object) -> None:
    if isinstance(result, (Generator, AsyncGenerator)):
        raise UnfinishedWork("the function returned a generator, which would run without the lock: return a list, or use `with client.lock(...)` inside it")


def _is_future(value: object) -> bool:
    return isinstance(value, concurrent.futures.Future) or hasattr(type(value), "_asyncio_future_blocking")  # asyncio is slow to import


def _futures_in(result: Any) -> list[Any]:
    """As in `[pool.submit(...) for ...]`. A subclass is left alone, because iterating over it could have effects."""
    return [item for item in result if _is_future(item)] if type(result) in (list, tuple, set) else []


def finished(result: Any) -> Any:
    """Returns `result` once its work has succeeded. A future's exception is raised."""
    with contextlib.ExitStack() as stack:  # one future's exception must not end the wait for the others
        for future in _futures_in(result):
            stack.callback(finished, future)
    is_thread_future = isinstance(result, concurrent.futures.Future)
    if not is_thread_future and not inspect.isawaitable(result):
        _refuse_generator(result)
        return result
    is_future = _is_future(result)
    if is_future and (result.done() or (is_thread_future and not is_in_event_loop())):  # a wait would block the loop
        finished(result.result())
        return result
    if is_future:
        result.cancel()
    elif inspect.iscoroutine(result):
        result.close()
    raise UnfinishedWork(f"the function returned an unfinished {type(result).__name__}, which would run without the lock: guard an `async def` function")


async def finished_async(result: Any) -> Any:
    """Like `finished`. A coroutine can be awaited only once, so its value takes its place."""
    import asyncio

    for outcome in await asyncio.gather(*map(finished_async, _futures_in(result)), return_exceptions=True):
        if isinstance(outcome, BaseException):
            raise outcome
    awaitable = asyncio.wrap_future(result) if isinstance(result, concurrent.futures.Future) else result
    if not inspect.isawaitable(awaitable):
        _refuse_generator(result)
        return result
    value = await awaitable
    if value is not result:  # a connection pool, for example, may be awaited again and again
        value = await finished_async(value)
    return result if asyncio.isfuture(awaitable) else value
