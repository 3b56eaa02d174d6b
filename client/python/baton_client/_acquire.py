"""Acquiring a lock: the request, waiting and standing by, and the renewal that confirms the grant."""

from __future__ import annotations

import copy
import math
import secrets
import time
from collections.abc import Iterator

from ._errors import BatonError, InvalidArgument, Skip, Skipped, Unavailable
from ._exchange import Json, Message, Response, now
from ._lease import Lease
from ._request import FIRING, MAX_WAIT, Request, end_before, instant
from ._session import Session, backoff, log

DEFAULT_TTL_MS = 60000
MAX_UNUSED_GRANTS = 3
ON_TIME = 60.0  # for so long after its planned instant, a firing waits for another run's lock
LEAST_WAIT = 0.05  # a shorter wait isn't worth another request
SKIPS = ("lock_held", "occurrence_done", "attempts_exhausted", "outside_window", "frozen", "group_full", "cooling_down")
FLAG_WARNINGS = {
    "below_floor": "is rejected because it is older than the service's retained history; it may not have run. Check this host's clock",
    "ahead": "is more than an hour ahead of the service's clock. Check this host's clock",
    "unplanned": "isn't a firing of the schedule's timetable, so the job may run twice. Use the same timetable on every host",
}


def _warnings(request: Request, response: Response) -> Iterator[str]:
    yield from (f"occurrence {request.occurrence or FIRING} {text}" for flag, text in FLAG_WARNINGS.items() if response.body.get(flag))
    timetable = response.body.get("timetable")
    if timetable is not None and timetable.get("status") not in ("unchanged", "declared"):
        yield f"the timetable wasn't declared: {timetable.get('detail', 'refused')}"


def _can_take_over(refusal: Json) -> bool:
    retries = refusal.get("retry_delay") or (refusal.get("same_occurrence") and refusal.get("attempts_left"))
    return bool(retries) and refusal.get("standby") is not False


def _is_blocked(refusal: Json) -> bool:
    """Whether a run of something other than this firing holds the lock."""
    return refusal.get("same_occurrence") is False and refusal.get("standby") is not False


def _may_get_turn(response: Response) -> bool:
    is_polled = response.body.get("blocked_by") in ("halt", "host_down", "reboot")
    return response.code in ("lock_held", "group_full", "cooling_down") or is_polled


def _least_gap(timetable: Json) -> float:
    """No two firings are closer. It stands in for the firing after a past instant, which the service does not tell."""
    if timetable.get("every_ms"):
        return float(timetable["every_ms"]) / 1000
    first = (timetable.get("cron") or "").partition(";")[0]  # no expression of a list has seconds
    fields = first.removeprefix("DST=cron").split()
    return 1.0 if len(fields) == 6 and not fields[0].isdigit() else 60.0


def _monotonic(wall: float) -> float:
    return now() + wall - time.time()


def _window_end(planned: float | None, window: float | None, following: float | None) -> float:
    """By `now()`, or infinity if it is unknown."""
    if planned and window:
        return _monotonic(planned + window)
    if planned and following and following > planned:  # for a host that is early, the next firing is its own
        return _monotonic(end_before(planned, following))
    return math.inf


class Acquisition:
    def __init__(self, session: Session, request: Request) -> None:
        self.session, self.config, self.request = session, session.config, copy.copy(request)
        self.path = f"/locks/{request.schedule}"
        self.ttl_ms = request.ttl_ms or DEFAULT_TTL_MS
        self.wait_until = now() + request.wait
        self.began = time.time()
        is_backfill = self.began >= request.window_end  # it is late on purpose, so no window applies
        self.planned = None if is_backfill else request.planned
        self.closes = math.inf if is_backfill else _monotonic(request.window_end)
        self.was_blocked = False
        self.standing_by = False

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
        if not (timetable := self._read_timetable()):
            return
        if self.request.occurrence == FIRING:
            self.planned = instant((timetable.get("last_firing") or {}).get("planned_at"))
        elif self.planned and self.began >= self.planned + _least_gap(timetable):
            self.planned = None  # it may be a backfill
        self.closes = _window_end(self.planned, self.request.window, instant(timetable.get("next_at")))

    def _read_timetable(self) -> Json:
        try:
            return self.session.call(Message("GET", f"/schedules/{self.request.schedule}/timetable"), self.config.timeout).body
        except BatonError:
            return {}

    def _extend_wait(self, until: float) -> bool:
        """Returns whether any time is left to wait."""
        self.wait_until = max(self.wait_until, until)
        return min(self.wait_until, self.closes) > now()

    def _ask(self, key: str) -> Response:
        return self._await_turn(key) if self.request.constraints else self._ask_until(key, self.wait_until)

    def _await_turn(self, key: str) -> Response:
        """Asks until it is this host's turn or the time is up. The service queues requests for a slot, but a halt has to be polled."""
        response, polls = self._ask_until(key, now()), 0  # the end of the window may still be unknown
        while _may_get_turn(response):
            until = self._turn_deadline()
            if response.body.get("same_occurrence"):  # another process of this host has the turn
                until = 0
            until = min(max(until, self.wait_until), self.closes)
            poll_at = now() + min(2.5 * backoff(polls), (until - now()) / 2)
            while polls and now() < poll_at and not self.session.stopped:
                self.session.sleep(poll_at)
            if until - now() < LEAST_WAIT:
                break
            latest = self._ask_until(key, min(until, now() + MAX_WAIT))
            if latest.code == "outside_window":  # the refusal before it says why the turn didn't come
                break
            response, polls = latest, polls + 1
        return response

    def _turn_deadline(self) -> float:
        """The end of the firing's window, or 0 if none applies. Also names the firing, so that a later request cannot get the next one."""
        if self.closes != math.inf:
            return self.closes
        if not self.request.timetable:
            return 0
        timetable = self._read_timetable()
        firing = timetable.get("last_firing") or {}
        newest = instant(firing.get("occurrence")) or 0
        if self.request.occurrence == FIRING and newest and firing["state"] == "open":
            self.request.occurrence = firing["occurrence"]
        planned = instant(self.request.occurrence)
        end = _window_end(planned, (timetable.get("window_ms") or 0) / 1000 or self.request.window, instant(timetable.get("next_at")))
        if self.request.occurrence != FIRING and (not planned or planned < newest or end <= _monotonic(self.began)):
            return 0  # a backfill
        if end == math.inf:  # as for a host that is early, so look again soon
            return min(now() + 1, _monotonic(self.began) + MAX_WAIT)
        self.closes = end
        return end

    def _ask_until(self, key: str, until: float) -> Response:
        response = self._send(key, until)
        if response.code in ("ttl_too_short", "ttl_too_long") and (self.request.ttl_ms is None or self.request.is_flexible):
            self.ttl_ms = response.body.get("minimum_ms") or response.body["maximum_ms"]
            if self.request.ttl_ms is not None:
                log.warning("schedule %s: the service refuses the given TTL, so it is %g s", self.request.schedule, self.ttl_ms / 1000)
            response = self._send(key, until)
        return response

    def _send(self, key: str, until: float) -> Response:
        if now() >= self.closes:
            raise self._skipped("outside_window", "the firing's window has closed")
        wait = max(0, min(until, self.closes) - now())
        # A member that will wait says so, or it would overtake the hosts before it.
        stands_by = self.request.standby if wait > 0 else bool(self.request.constraints and self.request.timetable)
        body: Json = {
            "holder": self.config.holder,
            "ttl_ms": self.ttl_ms,
            "occurrence": self.request.occurrence,
            "metadata": self.request.metadata,
            "provisional": True,
            "timetable": self.request.timetable,
            "standby": stands_by or None,
            "constraints": self.request.constraints,
        }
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
            raise self._skipped(str(response.code), detail, holder, response.body.get("blocked_by"))

    def _skipped(self, code: str, detail: str, holder: str | None = None, blocked_by: str | None = None) -> Skipped:
        skip = Skip(self.request.schedule, code, detail, holder, blocked_by)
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
