"""Acquiring a lock: the request, waiting and standing by, and the renewal that confirms the grant."""

from __future__ import annotations

import math
import secrets
import time
from collections.abc import Iterator

from ._errors import BatonError, InvalidArgument, Skip, Skipped, Unavailable
from ._exchange import Json, Message, Response, now
from ._lease import Lease
from ._request import FIRING, Request, end_before, instant
from ._session import Session, log

DEFAULT_TTL_MS = 60000
MAX_UNUSED_GRANTS = 3
ON_TIME = 60.0  # for so long after its planned instant, a firing waits for another run's lock
SKIPS = ("lock_held", "occurrence_done", "attempts_exhausted", "outside_window", "frozen", "group_full", "cooling_down")
FLAG_WARNINGS = {
    "below_floor": "is rejected because it is older than the service's retained history; it may not have run. Check this host's clock",
    "ahead": "is more than an hour ahead of the service's clock. Check this host's clock",
    "unplanned": "isn't a firing of the schedule's timetable, so the job may run twice. Use the same timetable on every host",
}


def _warnings(request: Request, response: Response) -> Iterator[str]:
    yield from (f"occurrence {request.occurrence or FIRING} {text}" for flag, text in FLAG_WARNINGS.items() if response.body.get(flag))
    timetable = response.body.get("timetable")
    if timetable is None:
        if request.timetable and response.status == 201:
            yield "the timetable wasn't declared, so missed firings aren't recorded: upgrade all nodes of the service from 0.3.0"
        return
    if timetable.get("status") not in ("unchanged", "declared"):
        yield f"the timetable wasn't declared: {timetable.get('detail', 'refused')}"
    if conflicts := timetable.get("conflicts"):
        others = f" and {len(conflicts) - 1} more" if len(conflicts) > 1 else ""
        yield f"conflicting timetables: {conflicts[0] or 'an unnamed client'}{others} declared a different one. Use the same on every host"


def _can_take_over(refusal: Json) -> bool:
    retries = refusal.get("retry_delay") or (refusal.get("same_occurrence") and refusal.get("attempts_left"))
    return bool(retries) and refusal.get("standby") is not False


def _is_blocked(refusal: Json) -> bool:
    """Whether a run of something other than this firing holds the lock."""
    return refusal.get("same_occurrence") is False and refusal.get("standby") is not False


def _least_gap(timetable: Json) -> float:
    """No two firings are closer. It stands in for the firing after a past instant, which the service does not tell."""
    if timetable.get("every_ms"):
        return float(timetable["every_ms"]) / 1000
    fields = (timetable.get("cron") or "").removeprefix("DST=cron").split()
    return 1.0 if len(fields) == 6 and not fields[0].isdigit() else 60.0


def _monotonic(wall: float) -> float:
    return now() + wall - time.time()


class Acquisition:
    def __init__(self, session: Session, request: Request) -> None:
        self.session, self.config, self.request = session, session.config, request
        self.path = f"/locks/{request.schedule}"
        self.ttl_ms = request.ttl_ms or DEFAULT_TTL_MS
        self.wait_until = now() + request.wait
        self.began = time.time()
        is_backfill = self.began >= request.window_end  # it is late on purpose, so no window applies
        self.planned = None if is_backfill else request.planned
        self.closes = math.inf if is_backfill else _monotonic(request.window_end)
        self.was_blocked = False
        self.standing_by = False
        self.legacy = False  # the server is 0.3.0

    def run(self) -> Lease:
        """Returns a confirmed lease, or raises Skipped or a BatonError."""
        try:
            for _ in range(MAX_UNUSED_GRANTS):
                if lease := self._try(secrets.token_hex(16)):
                    return lease
            raise Unavailable("lock service unavailable: each grant ended before it could be confirmed", "grant_ended")
        except Unavailable as error:
            if self.session.stopped:
                raise
            if error.endpoint_error is None:
                log.warning("schedule %s skipped — %s", self.request.schedule, error)
            else:
                log.error("schedule %s cannot run: %s", self.request.schedule, error)
            raise
        finally:
            self.session.close()

    def _try(self, key: str) -> Lease | None:
        """Returns None if the grant ended before the function could start."""
        response = self._ask(key)
        if self.request.waits_if_blocked and not self.was_blocked and _is_blocked(response.body):
            self.was_blocked = True
            self._read_window()
            if self.planned and self._extend_wait(min(_monotonic(self.planned), now()) + ON_TIME):
                response = self._ask(key)
        if self.request.standby and not self.standing_by and response.status == 409 and _can_take_over(response.body):
            self.standing_by = True
            if self.request.planned:
                self._read_window()
            if self._extend_wait(now() + self.request.standby_limit):
                response = self._ask(key)
        if response.code == "grant_ended":
            return None
        lease = Lease(self.config, self.request.schedule, response.body) if response.status < 300 else None
        is_confirmed = False
        try:
            self._check(response)
            is_confirmed = lease is not None and self._confirm(lease)
        finally:
            if lease and not is_confirmed:  # a revoked grant keeps its slot until it is given back
                lease.abandon()
        return lease if is_confirmed else None

    def _read_window(self) -> None:
        """Reads the firing's planned instant and the end of its window from the timetable, unless they are known or do not apply."""
        if self.closes != math.inf or not (self.planned or self.request.occurrence == FIRING):
            return
        try:
            timetable = self.session.call(Message("GET", f"/schedules/{self.request.schedule}/timetable"), self.config.timeout).body
        except BatonError:
            return
        if self.request.occurrence == FIRING:
            self.planned = instant((timetable.get("last_firing") or {}).get("planned_at"))
        elif self.planned and self.began >= self.planned + _least_gap(timetable):
            self.planned = None  # it may be a backfill
        following = instant(timetable.get("next_at"))
        if self.planned and self.request.window:
            self.closes = _monotonic(self.planned + self.request.window)
        elif self.planned and following and following > self.planned:  # for a host that is early, the next firing is its own
            self.closes = _monotonic(end_before(self.planned, following))

    def _extend_wait(self, until: float) -> bool:
        """Returns whether any time is left to wait."""
        self.wait_until = max(self.wait_until, until)
        return min(self.wait_until, self.closes) > now()

    def _ask(self, key: str) -> Response:
        response = self._send(key)
        if response.code == "unknown_field" and not self.legacy:
            if self.request.occurrence == FIRING:
                raise InvalidArgument("cron and every need batond 0.4.0: upgrade all nodes, or pass occurrence", "no_timetable")
            self.legacy = True
            response = self._send(key)
        if response.code in ("ttl_too_short", "ttl_too_long") and (self.request.ttl_ms is None or self.request.is_flexible):
            self.ttl_ms = response.body.get("minimum_ms") or response.body["maximum_ms"]
            if self.request.ttl_ms is not None:
                log.warning("schedule %s: the service refuses the given TTL, so it is %g s", self.request.schedule, self.ttl_ms / 1000)
            response = self._send(key)
        return response

    def _send(self, key: str) -> Response:
        if now() >= self.closes:
            raise self._skipped("outside_window", "the firing's window has closed")
        wait = max(0, min(self.wait_until, self.closes) - now())
        body: Json = {"holder": self.config.holder, "ttl_ms": self.ttl_ms, "occurrence": self.request.occurrence}
        if not self.legacy:
            stands_by = self.request.standby and wait > 0
            body.update(provisional=True, timetable=self.request.timetable, standby=stands_by or None)
        message = Message("POST", self.path, {name: value for name, value in body.items() if value is not None}, key, self.closes)
        return self.session.call(message, self.config.timeout, wait, self._is_queued)

    def _is_queued(self) -> bool:
        """A lock without waiters means that the node with our request is paused or cut off."""
        session = Session(self.config)
        try:
            return session.call(Message("GET", self.path), 1.5).body.get("waiting") != 0
        except BatonError:
            return True
        finally:
            session.close()

    def _check(self, response: Response) -> None:
        """Raises unless the response is a usable grant."""
        timetable = response.body.get("timetable") or {}
        if timetable.get("status") == "invalid" and not self.request.is_flexible:
            raise InvalidArgument(f"schedule {self.request.schedule}: invalid timetable: {timetable.get('detail')}", "no_timetable")
        if response.status != 201 and response.code not in SKIPS:
            raise response.error()
        for warning in _warnings(self.request, response):
            log.warning("schedule %s: %s", self.request.schedule, warning)
        if response.code in SKIPS:
            holder = response.body.get("holder") if response.code == "lock_held" else None
            detail = f"lock held by peer {holder}" if holder else response.detail
            raise self._skipped(str(response.code), detail, holder)

    def _skipped(self, code: str, detail: str, holder: str | None = None) -> Skipped:
        skip = Skip(self.request.schedule, code, detail, holder)
        log.debug("%s", skip)
        return Skipped(skip)

    def _confirm(self, lease: Lease) -> bool:
        """The lease's deadline counts from this renewal, so time spent waiting is not lost."""
        for share_left in (2 / 3, 1 / 2):  # a renewal that took a third of the TTL is repeated, because the next one is already due
            response = lease.renew(self.session, self.config.timeout)
            if response.code == "lock_lost":
                return False
            if response.status != 200:
                raise response.error()
            if lease.deadline - now() > lease.ttl * share_left:
                return True
        raise Unavailable("lock service unavailable: its responses take more than half of the TTL")
