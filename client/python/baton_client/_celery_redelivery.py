"""Finds out what became of the first run of a message that the broker has delivered again.

The broker's mark doesn't prove that a worker died: a message that was only prefetched has it too, and so does one whose task still runs.
"""

from __future__ import annotations

import contextlib
import re

from ._errors import BatonError
from ._exchange import Json, Message
from ._request import FIRING, Request, instant
from ._session import Session


class CeleryRequeue(Exception):
    """The failure of a run whose task went back to its queue. It is never raised, and its name is the run's message."""


def firing_of(occurrence: str | None) -> str:
    """Removes the prefix of a retry that has an occurrence of its own."""
    return re.sub(r"^retry-\w+:", "", occurrence or "")


def _get(session: Session, path: str) -> Json:
    response = session.call(Message("GET", path), session.config.timeout)
    if response.status != 200:
        raise response.error()
    return response.body


def holders_of(session: Session, schedule: str) -> list[Json]:
    return list(_get(session, f"/locks/{schedule}").get("holders") or ())


class EarlierRuns:
    """The runs of the firing that a redelivered message belongs to."""

    def __init__(self, session: Session, request: Request, occurrence: str | None) -> None:
        self._session, self._request = session, request
        self._path = f"/schedules/{request.schedule}"
        if occurrence == FIRING:  # the firing may change during a wait
            occurrence = next((run["occurrence"] for run in _get(self._session, f"{self._path}/runs")["runs"]), None)
        self.firing = firing_of(occurrence)

    def _is_ours(self, run: Json) -> bool:
        firing = firing_of(run["occurrence"])
        return (instant(firing) or firing) == (instant(self.firing) or self.firing)

    def read(self) -> list[Json]:
        """Newest first."""
        return [run for run in _get(self._session, f"{self._path}/runs")["runs"] if run["outcome"] != "abandoned" and self._is_ours(run)]

    def is_lost(self, run: Json) -> bool:
        """Whether the run's process was killed or told to terminate, or its task was requeued, instead of reaching a result of its own."""
        if run["outcome"] == "failed" and run.get("message") == CeleryRequeue.__name__:  # without a timetable, only the message shows it
            return True
        if run["outcome"] == "failed" and self._request.timetable:
            firings = _get(self._session, f"{self._path}/firings")["firings"]
            return any(firing["token"] == run["token"] and "interrupted" in (firing["reason"], firing.get("pending_reason")) for firing in firings)
        return run["outcome"] == "expired" and run["late_outcome"] is None

    def restore_timetable(self) -> None:
        """Takes back the attempt that was declared for a lost run. If that fails, the next task's request does it.

        Times that another host has declared meanwhile stay, because a change of times can run the job twice."""
        path, ours = f"{self._path}/timetable", self._request.timetable or {}
        with contextlib.suppress(BatonError):
            timeout = min(2.0, self._session.config.timeout)
            in_force = self._session.call(Message("GET", path), timeout).body
            has_our_times = all(in_force.get(field) == ours[field] for field in ("cron", "every_ms", "timezone") if field in ours)
            self._session.call(Message("PUT", path, {**ours, "holder": self._session.config.holder, "replace": has_our_times}), timeout)
