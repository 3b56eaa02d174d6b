"""Finds out what became of the first run of a message that the broker has delivered again.

The broker's mark doesn't prove that a worker died: a message that was only prefetched has it too, and so does one whose task still runs.
"""

from __future__ import annotations

import contextlib
import re

from ._errors import BatonError
from ._exchange import Json, Message, now
from ._request import FIRING, Request, instant
from ._session import Session

POLL_INTERVAL = 1.0
EXPIRY_DELAY = 2.0  # for the service to record that a lock has expired


def firing_of(occurrence: str | None) -> str:
    """Removes the prefix of a retry that has an occurrence of its own."""
    return re.sub(r"^retry-\w+:", "", occurrence or "")


class EarlierRuns:
    """The runs of the firing that a redelivered message belongs to."""

    def __init__(self, session: Session, request: Request, occurrence: str | None) -> None:
        self._session, self._request = session, request
        self._path = f"/schedules/{request.schedule}"
        if occurrence == FIRING:  # the firing may change during a wait
            occurrence = next((run["occurrence"] for run in self._get(f"{self._path}/runs")["runs"]), None)
        self._firing = firing_of(occurrence)

    def _get(self, path: str) -> Json:
        response = self._session.call(Message("GET", path), self._session.config.timeout)
        if response.status != 200:
            raise response.error()
        return response.body

    def _is_ours(self, run: Json) -> bool:
        firing = firing_of(run["occurrence"])
        return (instant(firing) or firing) == (instant(self._firing) or self._firing)

    def read(self) -> list[Json]:
        """Newest first."""
        return [run for run in self._get(f"{self._path}/runs")["runs"] if run["outcome"] != "abandoned" and self._is_ours(run)]

    def await_end(self) -> list[Json]:
        """Like `read`, but waits for one TTL while the newest is running. By then the lock of a dead worker has expired."""
        holders = self._get(f"/locks/{self._request.schedule}").get("holders") or ()
        until = now() + max((holder["ttl_ms"] or 0 for holder in holders), default=0) / 1000 + EXPIRY_DELAY
        while (runs := self.read()) and runs[0]["outcome"] == "running" and now() < until:
            self._session.sleep(now() + POLL_INTERVAL)
        return runs

    def is_lost(self, run: Json) -> bool:
        """Whether the run's process was killed or told to terminate, instead of reaching a result of its own."""
        if run["outcome"] == "failed" and self._request.timetable:
            firings = self._get(f"{self._path}/firings")["firings"]
            return any(firing["token"] == run["token"] and "interrupted" in (firing["reason"], firing.get("pending_reason")) for firing in firings)
        return run["outcome"] == "expired" and run["late_outcome"] is None

    def restore_timetable(self) -> None:
        """Takes back the attempt that was declared for a lost run. If that fails, the next task's request does it."""
        body = {**(self._request.timetable or {}), "holder": self._session.config.holder}
        with contextlib.suppress(BatonError):
            self._session.call(Message("PUT", f"{self._path}/timetable", body), min(2.0, self._session.config.timeout))
