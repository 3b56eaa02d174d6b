"""Makes Celery's retry of a task the next attempt of the firing that failed, and likewise the redelivery of a task whose worker died.

A grant is noted in the headers of the task's message, which Celery copies to the retry. A message without that note is another host's
copy of the firing, and gets none of the attempts that were added for retries.

A redelivered message may be the last copy of its task, so it has to outlast the run that holds the lock. Waiting in the worker would use up
the task's time limit. Instead the message is sent again with a countdown, and with a note of that run, until the run has ended.
"""

from __future__ import annotations

import contextlib
import copy
import inspect
import sys
from typing import Any, NoReturn

from ._acquire import Acquisition
from ._celery_redelivery import CeleryRequeue, EarlierRuns, firing_of, holders_of
from ._celery_result import current_task, is_marked, note_followers, stores_result
from ._errors import BatonError, Skip, Skipped, Unavailable
from ._exchange import Json
from ._lease import Lease
from ._request import Request
from ._session import Session, log

HEADER = "baton_firings"
MAX_NOTES = 16  # a task may take many locks in a loop
MAX_DECLARED_RETRIES = 1000
RETRY_WAIT = 60.0  # Task.retry sends its message while the failed attempt still holds the lock
EXPIRY_DELAY = 2.0  # for the service to record that a lock has expired
POLL_DELAY = 10.0  # the countdown if the lock's remaining time is unknown
VISIBILITY_TIMEOUT = 1800.0  # the shortest default of Celery's brokers
REPLACED = "Replaced by new task"  # the argument of the Ignore that Task.replace raises
SENT_AGAIN = "baton has sent the task again"


def current_delivery() -> Delivery | None:
    task = current_task()
    return None if task is None else Delivery(task)


def _expected_retries(task: Any) -> int:
    """Every task has max_retries. One that never retries gets no attempts for it, so that its failure is final and alerts at once."""
    code = getattr(inspect.unwrap(task.run), "__code__", None)
    if not getattr(task, "autoretry_for", None) and "retry" not in getattr(code, "co_names", ()):
        return 0
    limit = getattr(task, "retry_kwargs", {}).get("max_retries", task.max_retries)
    return MAX_DECLARED_RETRIES if limit is None else min(int(limit), MAX_DECLARED_RETRIES)


def _on_publish(headers: Json | None, body: Any, **_: object) -> None:
    """Notes that the running task has sent its own retry. With `throw=False`, no exception shows that."""
    task = current_task()
    fields = body if isinstance(body, dict) else headers or {}  # the body, in version 1 of Celery's protocol
    if task is not None and fields.get("id") == task.request.id and fields.get("retries", 0) > task.request.retries:
        task.request.baton_sent_retry = sys.modules["celery.exceptions"].Retry()


def _skip(request: Request, code: str, detail: str) -> Skipped:
    skip = Skip(request.schedule, code, detail)
    log.debug("%s", skip)
    return Skipped(skip)


def _skipped(request: Request, run: Json) -> Skipped:
    """The skip of a redelivered message, because of another run of its firing."""
    code = {"running": "lock_held", "succeeded": "occurrence_done"}.get(run["outcome"], "attempts_exhausted")
    return _skip(request, code, f"{run['holder']} has already started this task")


def _time_to_expiry(holder: Json) -> float:
    return float(holder["remaining_ms"] or 0) / 1000 + EXPIRY_DELAY


def _acquire_within(session: Session, request: Request, own_attempts: int | None) -> Lease:
    lease = Acquisition(session, request).run()
    if own_attempts and (lease.grant.get("attempt") or 1) > own_attempts:
        lease.abandon()
        raise _skip(request, "attempts_exhausted", "the remaining attempts are for Celery's retries of another message")
    return lease


def _take_over(session: Session, request: Request, earlier: EarlierRuns, lost: Json) -> Lease:
    """Repeats a lost run. Its attempt is declared only now, so that a task's own failure stays final and alerts at once."""
    retry = copy.copy(request)
    retry.occurrence, retry.wait = lost["occurrence"], max(request.wait, RETRY_WAIT)
    if request.timetable and request.timetable.get("max_attempts", 1) <= (lost["attempt"] or 0) < MAX_DECLARED_RETRIES:
        retry.timetable = {**request.timetable, "max_attempts": lost["attempt"] + 1}
    try:
        lease = Acquisition(session, retry).run()
    except Skipped as skipped:
        if skipped.skip.code != "attempts_exhausted" or earlier.read()[:1] != [lost]:
            raise
        retry.occurrence = f"retry-lost{lost['token']}:{firing_of(lost['occurrence'])}"[:128]  # no timetable, or a policy limits the attempts
        lease = Acquisition(session, retry).run()
    finally:
        if retry.timetable != request.timetable:
            earlier.restore_timetable()
    try:
        newest = next((run for run in earlier.read() if run["token"] != lease.token), lost)
        if newest != lost:  # another redelivered copy was faster, or the lost worker has reported after all
            raise _skipped(request, newest)
    except BaseException:
        lease.abandon()
        raise
    return lease


class Delivery:
    """One execution of a task's message."""

    def __init__(self, task: Any) -> None:
        self._task, self._message, self._expected_retries = task, task.request, _expected_retries(task)
        self._is_marked = is_marked(task.request)
        self._names_its_locks = bool(task.request.id) and (task.acks_late or stores_result(task))  # so that a copy can recognize them
        self._grants: list[tuple[str, int]] = vars(task.request).setdefault("baton_grants", [])  # of all locks of this execution
        self._earlier_retry = self._message.get("baton_sent_retry")
        note_followers()
        sys.modules["celery.signals"].after_task_publish.connect(_on_publish)  # a repeated call changes nothing

    def outcome(self, failure: BaseException | None, is_interrupted: bool) -> tuple[BaseException | None, bool]:
        """Corrects a run's failure, and whether it was interrupted, for the exceptions with which a task directs its worker."""
        exceptions: Any = sys.modules["celery.exceptions"]
        ignored_as = getattr(failure, "args", None) if isinstance(failure, exceptions.Ignore) else None
        if ignored_as == (SENT_AGAIN,) or (isinstance(failure, exceptions.Reject) and failure.requeue and self._task.acks_late):
            return CeleryRequeue(), True
        if failure is not None and ignored_as != (REPLACED,):
            return failure, is_interrupted
        retry = self._message.get("baton_sent_retry")  # after a success, baton would skip that retry
        return None if retry is self._earlier_retry else retry, False

    def acquire(self, session: Session, request: Request) -> Lease:
        """Like Acquisition.run."""
        key = f"{request.schedule} {request.occurrence}"
        request = copy.copy(request)
        if self._names_its_locks:  # a retry and a replacement have the same id, but are other messages
            nesting = self._message.get("replaced_task_nesting") or 0
            request.metadata = {"celery_task_id": str(self._message.id)[:128], "retries": self._message.retries, "replaced": nesting}
        own_attempts = (request.timetable or {}).get("max_attempts", 1)
        adds_attempts = False
        if request.timetable and self._expected_retries >= own_attempts:
            request.timetable, adds_attempts = {**request.timetable, "max_attempts": self._expected_retries + 1}, True
        failed = self._notes().get(key) if self._message.retries else None
        if failed or (self._message.retries and request.occurrence is None):
            request.wait = max(request.wait, RETRY_WAIT)
        elif self._message.retries:  # perhaps by task_retry_on_worker_lost, whose sender never saw the dead process's note
            self._is_marked = True
        with contextlib.closing(session):
            if failed:
                self._note(key, failed)  # for the next retry, if this one ends in an outage
            if not self._grants:
                self._follow_later_locks(session, request)
            awaited = self._notes().get(self._wait_key(request))
            if request.metadata and (awaited or request.wait or request.standby):  # before the request can wait for this task's own lock
                with contextlib.suppress(BatonError):
                    self._send_again_if_held(session, request, failed or request.occurrence, trusts_mark=False)
            try:
                lease = self._after_countdown(session, request, awaited) if awaited else None
            except Unavailable:  # a failure would end the last copy of a task that may still be running
                self._send_again(self._wait_key(request), POLL_DELAY)
            if lease is None and failed:
                lease = self._retry_once(session, request, failed)
            elif lease is None:
                lease = self._first_try(session, request, own_attempts if adds_attempts else None)
        self._grants.append((request.schedule, lease.token))
        if request.occurrence and lease.grant.get("occurrence"):
            self._note(key, lease.grant["occurrence"])
        return lease

    def _first_try(self, session: Session, request: Request, own_attempts: int | None) -> Lease:
        try:
            return _acquire_within(session, request, own_attempts)
        except Skipped as skipped:
            if skipped.skip.code == "lock_held" and (self._is_marked or request.metadata):
                self._send_again_if_held(session, request, request.occurrence, trusts_mark=True)
            if not (self._is_marked or self._task.acks_late) or skipped.skip.code not in ("lock_held", "attempts_exhausted"):
                raise
            earlier = EarlierRuns(session, request, request.occurrence)
            runs = earlier.read()
            if runs and earlier.is_lost(runs[0]):
                return _take_over(session, request, earlier, runs[0])
            raise

    def _wait_key(self, request: Request) -> str:
        """Names the note of a countdown. A retry inherits that note, and must not find it."""
        return f"{(request.constraints or {}).get('job', request.schedule)} {request.occurrence} countdown {self._message.retries}"

    def _send_again_if_held(self, session: Session, request: Request, occurrence: str | None, *, trusts_mark: bool) -> None:
        """Ends the task if an earlier delivery may hold the lock. The message returns when a dead worker's lock has expired."""
        if self._message.is_eager or self._message.called_directly:
            return
        holders = [holder for holder in holders_of(session, request.schedule) if (request.schedule, holder["token"]) not in self._grants]
        own = [holder for holder in holders if request.metadata and holder.get("metadata") == request.metadata]
        key = self._wait_key(request)
        if own:
            holder = own[-1]
            self._note(f"{key} own", str(holder["token"]))
        elif holders and trusts_mark and self._is_marked and not self._grants:  # the mark alone is no reason to repeat guarded work
            holder = holders[-1]
        else:
            return
        self._note(key, f"{request.schedule} {holder['token']} {EarlierRuns(session, request, occurrence).firing}")
        self._send_again(key, _time_to_expiry(holder))

    def _follow_later_locks(self, session: Session, request: Request) -> None:
        """Ends the task if it waits for a run under another of its locks. Otherwise each countdown would repeat the work before that lock."""
        for key, note in self._notes().items():
            schedule = note.partition(" ")[0]
            is_rolling = not key.startswith(f"{schedule} ")  # the note may be for another host
            if schedule == request.schedule or is_rolling or not key.endswith(f" countdown {self._message.retries}"):
                continue
            try:
                holders = holders_of(session, schedule)
            except Unavailable:
                self._send_again(key, POLL_DELAY)
            for holder in holders:
                if note.startswith(f"{schedule} {holder['token']} "):
                    self._send_again(key, _time_to_expiry(holder))

    def _send_again(self, key: str, delay: float) -> NoReturn:
        """`key` names the note of the run that the task waits for.

        The broker would duplicate a message whose countdown outlasts the visibility timeout, and would do so in every round."""
        visibility_timeout = self._task.app.conf.broker_transport_options.get("visibility_timeout") or VISIBILITY_TIMEOUT
        countdown, exceptions = min(delay, float(visibility_timeout) / 2), sys.modules["celery.exceptions"]
        note = self._notes()[key]
        self._note(key, note)  # before Celery 5.3, received headers are not sent again by themselves
        try:
            self._task.signature_from_request(self._message, countdown=countdown, expires=None).apply_async()
        except Exception as error:
            if not self._task.acks_late:
                raise
            log.warning("schedule %s: the task could not be sent again, so it goes back to its queue: %s", note.split()[0], error)
            raise exceptions.Reject(error, requeue=True) from error
        log.info("schedule %s: the task waits for a run that has already started, and returns in %g s", note.split()[0], countdown)
        self._ignore(SENT_AGAIN)

    def _ignore(self, reason: str) -> NoReturn:
        """Stores no result, and leaves a chain or chord to the other message."""
        self._message.called_directly = True  # so that `except Exception: self.retry()` only raises, and sends no second copy
        raise sys.modules["celery.exceptions"].Ignore(reason)

    def _after_countdown(self, session: Session, request: Request, note: str) -> Lease | None:
        """Ends or skips the task unless the run that it has waited for was lost. Returns None if an ordinary request decides."""
        key = self._wait_key(request)
        schedule, token, firing = note.split(" ", 2)
        if schedule != request.schedule:  # a broadcast queue gives the message to every host
            raise _skip(request, "occurrence_done", f"the task was sent again only for {schedule}")
        earlier = EarlierRuns(session, request, firing)
        runs = earlier.read()
        run = next((run for run in runs if run["token"] == int(token)), None)
        if run is None:  # another firing had the lock
            return None
        if self._notes().get(f"{key} own") == token and run["outcome"] != "running" and not earlier.is_lost(run):
            self._ignore("an earlier delivery has run the task")
        if firing:  # another copy may have repeated the run. Without a firing, newer runs belong to other tasks
            run = runs[0]
        if run["outcome"] == "running":
            self._send_again(key, POLL_DELAY)
        if not earlier.is_lost(run):
            raise _skipped(request, run)
        return _take_over(session, request, earlier, run) if firing else None

    def _retry_once(self, session: Session, request: Request, occurrence: str) -> Lease:
        """Like `_retry`, unless an earlier delivery of this retry has run."""
        if self._is_marked or self._task.acks_late:
            earlier, runs = EarlierRuns(session, request, occurrence), []
            try:
                runs = earlier.read()
            except Unavailable:
                if self._is_marked:  # otherwise it is probably an ordinary retry, which waits longer for the service
                    raise
            if runs and earlier.is_lost(runs[0]):
                return _take_over(session, request, earlier, runs[0])
            if self._is_marked and sum(run["outcome"] != "expired" and not earlier.is_lost(run) for run in runs) > self._message.retries:
                self._send_again_if_held(session, request, occurrence, trusts_mark=runs[0]["outcome"] == "running")
                raise _skipped(request, runs[0])
        return self._retry(session, request, occurrence)

    def _retry(self, session: Session, request: Request, occurrence: str) -> Lease:
        """Celery decides how often to retry, so a retry for which the firing has no attempt left gets an occurrence of its own."""
        own = f"retry-{self._message.retries}:{firing_of(occurrence)}"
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
