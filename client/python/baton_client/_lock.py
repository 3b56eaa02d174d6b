"""A held lock: what the function sees of it, and the thread that renews it."""

from __future__ import annotations

import functools
import math
import os
import random
import sys
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from . import _green
from ._errors import BatonError, InvalidArgument, LockLost
from ._exchange import Response, now
from ._lease import Lease, run_outcome
from ._output import describe, last_lines
from ._session import Session, backoff, log
from ._shared_state import REASONS, SharedState

if TYPE_CHECKING:
    from ._kill_timer import KillTimer

POLL_INTERVAL = 0.5  # for revocations
CHECK_INTERVAL = 0.05  # of the shared state, which cannot wake a thread
SUCCESS_OVERTIME = 60.0  # a success that is reported late still prevents another attempt
EXIT_LOST = 76  # as in `baton run`


def _open_kill_timer() -> KillTimer | None:
    if sys.platform != "linux":
        return None
    try:
        from ._kill_timer import KillTimer  # some builds of Python have no ctypes

        return KillTimer(EXIT_LOST)
    except (ImportError, OSError) as error:
        _warn_once(f"kill=True cannot stop code that holds the GIL, because the kill timer is unavailable: {error}")
        return None


@functools.cache
def _warn_once(text: str) -> None:
    log.warning("%s", text)


def check_threads(kill: bool) -> None:
    """Warns if a function that blocks would stop the renewals, and refuses `kill` if the function would stop that too."""
    library = _green.stalling_library()
    if library is None:
        return
    _warn_once(f"under {library}, a lock is not renewed during a long call into C: use a longer ttl, or gevent 21.1 or later")
    if kill:
        timer = _open_kill_timer()
        if timer is None:
            raise InvalidArgument(f"kill=True cannot work under {library} on this system: use gevent 21.1 or later, or plain threads")
        timer.close()


class Lock:
    """The lock under which a function runs. Its public members may be used from any thread, and from a forked process."""

    def __init__(self, lease: Lease, kill: bool, report_output: bool = False, max_runtime: float = math.inf) -> None:
        self.schedule: str = lease.schedule
        self.holder: str = lease.config.holder
        self.token: int = lease.token  # the fencing token
        self.occurrence: str | None = lease.grant.get("occurrence")
        self.attempt: int | None = lease.grant.get("attempt")
        self._lease, self._kill, self._report_output = lease, kill, report_output
        self._pid = os.getpid()
        self._state = SharedState()
        self._runtime_ends = now() + max_runtime
        self._callbacks: list[Callable[[], object]] = []
        self._mutex = _green.unpatched("allocate_lock")()
        self._is_cancelled = False
        self._session = Session(lease.config, may_block=False)
        self._failed_renewals = 0  # in a row
        self._refused_at = math.inf  # when the service refused a renewal for good
        self._keeper_ended = threading.Event()
        self._kill_timer = _open_kill_timer() if kill else None
        self._extend()
        _green.start_in_background(self._keep, "baton-renewal")

    def __repr__(self) -> str:
        return f"<baton.Lock {self.schedule} token={self.token}>"

    @property
    def remaining(self) -> float:
        """Seconds until the function must have stopped, unless the lock is renewed."""
        return 0.0 if self._has_outlived_parent() else max(0.0, self._state.deadline - now())

    @property
    def lost(self) -> bool:
        """Whether the function must stop. Once true, it stays true."""
        if self._has_outlived_parent():
            return True
        if self._reason_to_stop() is None:
            return False
        self._state.mark_noticed()
        return True

    def check(self) -> None:
        """Raises LockLost if the function must stop. Call it between steps."""
        if self.lost:
            raise self._error()

    def sleep(self, seconds: float) -> None:
        """Like time.sleep, but raises LockLost as soon as the function must stop."""
        until = now() + seconds
        while not self.lost and now() < until:
            time.sleep(max(0, min(until - now(), CHECK_INTERVAL)))
        self.check()

    def on_lost(self, callback: Callable[[], object]) -> None:
        """Calls `callback` once, from another thread, when the function must stop; at once if it already must."""

        def tell() -> None:
            self._state.mark_noticed()
            callback()

        def watch() -> None:
            while not self.lost:
                time.sleep(CHECK_INTERVAL)
            callback()

        if not self._is_forked():
            self._on_cancel(tell)
        elif self.lost:
            callback()
        else:
            threading.Thread(target=watch, name="baton-on-lost", daemon=True).start()

    def _on_cancel(self, callback: Callable[[], object]) -> None:
        """Like on_lost, but the function does not count as told to stop."""
        with self._mutex:
            if not self._is_cancelled:
                self._callbacks.append(callback)
                return
        callback()

    def _is_forked(self) -> bool:
        return os.getpid() != self._pid

    def _has_outlived_parent(self) -> bool:
        """Whether this is a forked process whose parent has left the guarded code."""
        return self._state.is_released and self._is_forked()

    def _reason_to_stop(self) -> str | None:
        """Reads the clock, because after a pause any thread may run before the keeper."""
        if self._state.reason is None and now() >= self._stop_at():
            self._state.reason = "max_runtime" if now() >= self._runtime_ends else "deadline"
        return self._state.reason

    def _needs_interrupt(self) -> bool:
        """Whether the lock is ending, and half the time to stop has passed. While renewals succeed, it is safer to keep the lock:
        an interrupt would release it, but not stop the threads and processes that the function waits for."""
        if self._kill and (self._state.reason == "max_runtime" or not self.remaining):  # the program counts on exit code 76
            return False
        deadline = self._state.deadline
        return now() >= (min(self._refused_at, deadline - self._lease.ttl / 4) + deadline) / 2

    def _error(self) -> LockLost:
        reason = self._state.reason or "lock_lost"
        return LockLost(f"schedule {self.schedule}: {REASONS[reason]}", reason)

    def _stop_at(self) -> float:
        return min(self._state.deadline - self._lease.ttl / 4, self._runtime_ends)

    def _over_at(self) -> float:
        return self._state.deadline - min(0.25, self._lease.ttl / 10)

    def _extend(self) -> None:
        """Adopts the lease's deadline. The kill timer is set later than the keeper's own exit, which prints the reason."""
        self._state.deadline = self._lease.deadline
        if self._kill_timer is not None:
            self._kill_timer.set((self._over_at() + self._state.deadline) / 2)

    def _time_for_call(self) -> float:
        """No call outlasts the next moment at which the keeper has to act."""
        return min(self._lease.config.timeout, (self._over_at() if self._is_cancelled else self._stop_at()) - now())

    def _cancel(self, reason: str) -> None:
        if self._state.reason in (None, "deadline"):
            self._state.reason = reason
        with self._mutex:
            if self._is_cancelled:
                return
            self._is_cancelled = True
        for callback in self._callbacks:  # a slow callback must delay neither the others nor the keeper
            _green.start_callback(callback)
        log.warning("%s", self._error())

    def _keep(self) -> None:
        try:
            self._renew_until_over()
        finally:
            try:
                if self._is_keeping():
                    self._overrun()
            finally:
                self._keeper_ended.set()

    def _is_keeping(self) -> bool:
        """A keeper that is a greenlet is copied by a fork, and the copy must end."""
        return not self._session.stopped and not self._is_forked()

    def _renew_until_over(self) -> None:
        """Renewals continue after a cancellation, to protect a function that is slow to stop. Only `kill` ends them at max_runtime."""
        renew_at, poll_at = self._next_renewal(), now() + POLL_INTERVAL
        while self._is_keeping() and now() < self._over_at():
            if reason := self._reason_to_stop():
                self._cancel(reason)
            if self._kill and now() >= self._runtime_ends:
                self._await_expiry()
            elif now() >= renew_at:
                renew_at = self._renew()
            elif now() >= poll_at and renew_at != math.inf:
                timeout = min(2.0, renew_at - now(), self._time_for_call())
                if self._lease.look(self._session, timeout) in ("revoking", "gone"):
                    renew_at = 0  # the renewal's response has the reason
                poll_at = now() + POLL_INTERVAL
            else:
                self._session.sleep(min(renew_at, now() + self._time_for_call()))

    def _await_expiry(self) -> None:
        """Returns early if the lock is revoked by force, after which another host may start at once."""
        self._cancel("max_runtime")
        while self._is_keeping() and now() < self._over_at():
            if self._lease.look(self._session, min(2.0, self._time_for_call())) == "gone":
                self._state.deadline = 0
            poll_at = min(now() + POLL_INTERVAL, self._over_at())
            while self._is_keeping() and now() < poll_at:
                self._session.sleep(poll_at)

    def _next_renewal(self) -> float:
        return self._state.deadline - self._lease.ttl * random.uniform(0.64, 0.7)

    def _renew(self) -> float:
        """Returns when to renew next."""
        try:
            response = self._lease.renew(self._session, self._time_for_call())
            if response.status == 200:
                self._extend()
                self._failed_renewals = 0
                return self._next_renewal()
            if response.code != "lock_lost":
                raise response.error()
        except BatonError as error:
            if not self._session.stopped:
                log.info("schedule %s: the lock isn't renewed yet: %s", self.schedule, error)
            pause = min(backoff(self._failed_renewals), self._lease.ttl / 10)
            self._failed_renewals += 1
            return now() + pause
        self._refused_at = now()
        revoked = run_outcome(response) == "revoked"
        if not revoked or response.body.get("holder") is None:  # a revoked lock keeps its slot, unless it was forced
            self._state.deadline = 0
        self._cancel("revoked" if revoked else "lock_lost")
        if self.remaining and self._lease.look(self._session, min(1.0, self._time_for_call())) == "gone":
            self._state.deadline = 0
        return math.inf

    def _overrun(self) -> None:
        self._state.deadline = 0
        self._cancel(self._state.reason or "deadline")
        if self._kill:
            try:  # not through logging, whose handlers may block
                os.write(2, f"baton: schedule {self.schedule}: the function outlived its lock, exiting\n".encode())
            finally:
                os._exit(EXIT_LOST)
        log.error("schedule %s: the lock has expired and the function is still running", self.schedule)

    def _stop_keeper(self) -> None:
        self._session.stop()
        self._keeper_ended.wait()
        self._session.close()

    def _end(self, release: Callable[[], Response | None]) -> Response | None:
        """Stops the keeper, and then calls `release`."""
        self._state.mark_released()
        if self._kill_timer is not None:
            self._kill_timer.close()

        def stop_and_release() -> Response | None:
            self._stop_keeper()
            return release()

        return _green.call_in_background(stop_and_release)

    def _abandon(self) -> None:
        self._end(self._lease.abandon)

    def _finish(self, error: BaseException | None, interrupted: bool) -> LockLost | None:
        """Reports the outcome. Returns the loss, if the caller has to learn of one."""
        if self._is_forked():  # a forked child leaves the lock to its parent
            return None
        timed_out = now() >= self._runtime_ends and self._reason_to_stop() == "max_runtime"
        noticed, expired = self._state.is_noticed or timed_out, self.remaining == 0  # what arrives from now on cannot have stopped the function
        until = max(self._state.deadline, now())
        if noticed and (error is None or interrupted or isinstance(error, LockLost)):
            error, interrupted = self._error(), True
        if error is None:
            fields = {"outcome": "succeeded"}
            until += SUCCESS_OVERTIME if self._lease.grant.get("attempts_left") else 0
        else:
            message = last_lines(error) if self._report_output and error.__traceback__ else describe(error)
            fields = {"outcome": "failed", "message": message}
            if timed_out or interrupted:
                fields["reason"] = "max_runtime" if timed_out else "interrupted"
        response = self._end(lambda: self._lease.release(fields, self._lease.config.timeout, until))
        lost = noticed or expired or self._state.reason in ("revoked", "lock_lost")
        if response is not None and run_outcome(response) == "revoked":
            self._state.reason, lost = "revoked", True
        return self._error() if lost else None
