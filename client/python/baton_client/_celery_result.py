"""What Celery does with a Skip that a task returns.

A Skip is stored like any result, with two exceptions. It doesn't replace what another delivery of the same task has stored, and it is not
passed to a link, the next task of a chain, or the body of a chord, which all expect the real result.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterator
from typing import Any

COMPOSITES = ("chain", "group", "chord")


def current_task() -> Any:
    """The Celery task that this thread is running, or None. Does not import Celery."""
    state = sys.modules.get("celery._state")
    return state.get_current_task() if state else None


def is_marked(message: Any) -> bool:
    """Whether the broker says that it has delivered the message before. Only RabbitMQ and Redis do that."""
    return bool((message.delivery_info or {}).get("redelivered"))


def _wants_result(task: Any) -> bool:
    is_ignored = vars(task.request).get("ignore_result", task.ignore_result)
    return not is_ignored and not isinstance(task.backend, sys.modules["celery.backends.base"].DisabledBackend)


def stores_result(task: Any) -> bool:
    """Whether the result can be read back. The RPC backend is not persistent: it only sends the result to the caller."""
    return _wants_result(task) and bool(task.backend.persistent)


def _takes_result(signature: Any) -> bool:
    """Whether the work in this signature gets the previous task's result as an argument."""
    if not signature or signature.get("immutable"):
        return False
    kind = signature.get("subtask_type")
    if kind not in COMPOSITES:
        return True
    parts = signature["kwargs"]["header" if kind == "chord" else "tasks"]
    if isinstance(parts, dict):  # a chord's header may be a group
        return _takes_result(parts)
    return any(map(_takes_result, parts[:1] if kind == "chain" else parts))


def _next_in_chain(message: Any) -> Any:
    return message.chain[-1] if message.chain else None


def note_followers() -> None:
    """Call it while the task runs: old versions of Celery remove the next task from the chain before they encode its arguments."""
    for task in sys.modules["celery._state"]._task_stack.stack:  # a task may call another one like a function
        message = task.request
        message.baton_passes_result_on = any(map(_takes_result, (*(message.callbacks or ()), _next_in_chain(message), message.chord)))


def passes_result_on() -> bool:
    """Whether this thread runs a task whose result becomes the argument of another one."""
    task = current_task()
    return task is not None and bool(task.request.get("baton_passes_result_on"))


def _has_earlier_result(task: Any) -> bool:
    """Whether the backend has a state that another delivery of the message has written."""
    if not stores_result(task):
        return False
    state, message = task.backend.get_state(task.request.id), task.request
    may_be_ours = state == "STARTED" or (state == "RETRY" and message.retries > 0)
    return state != "PENDING" and (is_marked(message) or not may_be_ours)


def _inner_task_ids(signature: Any) -> Iterator[str]:
    for key in ("tasks", "header", "body") if signature.get("subtask_type") in COMPOSITES else ():
        parts = signature["kwargs"].get(key) or ()
        for part in [parts] if isinstance(parts, dict) else parts:
            if task_id := part["options"].get("task_id"):
                yield task_id
            yield from _inner_task_ids(part)


def _revoke(task: Any, task_id: str, reason: str) -> None:
    """Marks `task_id` and the rest of the task's chain, and ends its chord. Otherwise whoever waits for their results would never return."""
    error = sys.modules["celery.exceptions"].TaskRevokedError(reason)
    task.backend.mark_as_failure(task_id, error, request=task.request, store_result=not task.ignore_result, call_errbacks=False, state="REVOKED")
    if stores_result(task):
        for step in task.request.chain or ():
            for inner_id in _inner_task_ids(step):  # Celery marks only the steps themselves
                task.backend.store_result(inner_id, error, "REVOKED")


def skip_result(function: Callable[..., object], skip: Any) -> Any:
    """What the skipped `function` returns. If it is the running task itself, this also stops the work that would get the Skip.

    Raises Ignore if the Skip must not be stored. A task that only calls the function goes on, and has a result of its own."""
    task = current_task()
    if task is None or task.request.called_directly or task.request.is_eager or inspect.unwrap(task.run) is not inspect.unwrap(function):
        return skip
    message, reason = task.request, str(skip)
    ignore = sys.modules["celery.exceptions"].Ignore(reason)
    if _has_earlier_result(task):
        raise ignore
    following = _next_in_chain(message)
    ends_chain = _takes_result(following)
    if _takes_result(message.chord) or (ends_chain and "chord" in following["options"]):
        _revoke(task, message.id, reason)
        raise ignore  # some backends start a chord's body as soon as all its parts have stored a result
    if ends_chain:
        _revoke(task, following["options"].get("task_id", message.id), reason)
        message.chain = None
    message.callbacks = [link for link in message.callbacks or () if not _takes_result(link)]
    note_followers()
    takes_only_plain_data = _wants_result(task) and task.backend.serializer in ("msgpack", "yaml")
    return skip.__json__() if takes_only_plain_data else skip
