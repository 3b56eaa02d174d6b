"""Makes Celery's retry of a task the next attempt of the firing that failed.

A grant is noted in the headers of the task's message, which Celery copies to the retry. A message without that note is another host's
copy of the firing, and gets none of the attempts that were added for retries.
"""

from __future__ import annotations

import copy
import inspect
import re
import sys
from typing import Any

from ._acquire import Acquisition
from ._errors import BatonError, Skip, Skipped
from ._lease import Lease
from ._request import Request
from ._session import Session, log

HEADER = "baton_firings"
MAX_NOTES = 16  # a task may take many locks in a loop
MAX_DECLARED_RETRIES = 1000
RETRY_WAIT = 60.0  # Task.retry sends its message while the failed attempt still holds the lock


def current_delivery() -> Delivery | None:
    """The Celery task that this thread is running. Does not import Celery."""
    state = sys.modules.get("celery._state")
    task = state.get_current_task() if state else None
    return None if task is None else Delivery(task)


def _expected_retries(task: Any) -> int:
    """Every task has max_retries. One that never retries gets no attempts for it, so that its failure is final and alerts at once."""
    code = getattr(inspect.unwrap(task.run), "__code__", None)
    if not getattr(task, "autoretry_for", None) and "retry" not in getattr(code, "co_names", ()):
        return 0
    limit = getattr(task, "retry_kwargs", {}).get("max_retries", task.max_retries)
    return MAX_DECLARED_RETRIES if limit is None else min(int(limit), MAX_DECLARED_RETRIES)


class Delivery:
    """One execution of a task's message."""

    def __init__(self, task: Any) -> None:
        self._message, self._expected_retries = task.request, _expected_retries(task)

    def acquire(self, session: Session, request: Request) -> Lease:
        """Like Acquisition.run."""
        key = f"{request.schedule} {request.occurrence}"
        request = copy.copy(request)
        own_attempts = (request.timetable or {}).get("max_attempts", 1)
        adds_attempts = False
        if request.timetable and self._expected_retries >= own_attempts:
            request.timetable, adds_attempts = {**request.timetable, "max_attempts": self._expected_retries + 1}, True
        failed = self._notes().get(key) if self._message.retries else None
        if failed or (self._message.retries and request.occurrence is None):
            request.wait = max(request.wait, RETRY_WAIT)
        if failed:
            self._note(key, failed)  # for the next retry, if this one ends in an outage
            lease = self._retry(session, request, failed)
        else:
            lease = Acquisition(session, request).run()
            if adds_attempts and (lease.grant.get("attempt") or 1) > own_attempts:
                lease.abandon()
                skip = Skip(request.schedule, "attempts_exhausted", "the remaining attempts are for Celery's retries of another message")
                log.debug("%s", skip)
                raise Skipped(skip)
        if request.occurrence and lease.grant.get("occurrence"):
            self._note(key, lease.grant["occurrence"])
        return lease

    def _retry(self, session: Session, request: Request, occurrence: str) -> Lease:
        """Celery decides how often to retry, so a retry for which the firing has no attempt left gets an occurrence of its own."""
        own = f"retry-{self._message.retries}:" + re.sub(r"^retry-\d+:", "", occurrence)
        for request.occurrence in (occurrence, own[:128]):
            try:
                return Acquisition(session, request).run()
            except Skipped as skipped:
                skip = skipped.skip
                if skip.code in ("occurrence_done", "frozen"):
                    raise
                if skip.code != "attempts_exhausted":
                    break
        raise BatonError(f"schedule {request.schedule}: Celery's retry of {occurrence} was refused: {skip.detail}", skip.code)

    def _notes(self) -> dict[str, str]:
        """Before Celery 5.3, a worker gives the headers that it received as attributes."""
        return dict((self._message.headers or {}).get(HEADER) or self._message.get(HEADER) or {})

    def _note(self, key: str, occurrence: str) -> None:
        notes = [*(note for note in self._notes().items() if note[0] != key), (key, occurrence)]
        self._message.headers = {**(self._message.headers or {}), HEADER: dict(notes[-MAX_NOTES:])}
