"""A held lock: what the function sees of it, and the thread that renews it."""

from __future__ import annotations

import math
import os
import random
import threading
from collections.abc import Callable

from ._errors import BatonError, LockLost
from ._exchange import now
from ._lease import Lease, describe, run_outcome
from ._output import last_lines
from ._session import MAX_SLEEP, Session, backoff, log

POLL_INTERVAL = 0.5  # for revocations
SUCCESS_OVERTIME = 60.0  # a success that is reported late still prevents another attempt
EXIT_LOST = 76  # as in `baton run`
REASONS = {
    "revoked": "the lock was revoked",
    "lock_lost": "the lock is lost",
    "deadline": "the lock expires soon: it could not be renewed",
}


class Lock:
    """The lock under which a function runs. Its public members may be used from any thread."""

    def __init__(self, lease: Lease, kill: bool, report_output: bool = False) -> None:
        self.schedule: str = lease.schedule
        self.holder: str = lease.config.holder
        self.token: int = lease.token  # the fencing token
        self.occurrence: str | None = lease.grant.get("occurrence")
        self.attempt: int | None = lease.grant.get("attempt")
        self._lease, self._kill, self._report_output = lease, kill, report_output
        self._pid = os.getpid()
        self._reason: str | None = None
        self._noticed = False  # the function was told to stop, so a normal return doesn't mean that its work is complete
        self._callbacks: list[Callable[[], object]] = []
        self._mutex = threading.Lock()
        self._cancelled = threading.Event()
        self._session = Session(lease.config)
        self._failed_renewals = 0  # in a row
        self._keeper = threading.Thread(target=self._keep, name="baton-renewal", daemon=True)
        self._keeper.start()

    def __repr__(self) -> str:
        return f"<baton.Lock {self.schedule} token={self.token}>"

    @property
    def remaining(self) -> float:
        """Seconds until the function must have stopped, unless the lock is renewed."""
        return max(0.0, self._lease.deadline - now())

    @property
    def lost(self) -> bool:
        """Whether the function must stop. Once true, it stays true."""
        if self._reason is None and now() >= self._stop_at():  # after a pause, this thread may run before the keeper
            self._reason = "deadline"
        self._noticed |= self._reason is not None
        return self._reason is not None

    def check(self) -> None:
        """Raises LockLost if the function must stop. Call it between steps."""
        if self.lost:
            raise self._error()

    def sleep(self, seconds: float) -> None:
        """Like time.sleep, but raises LockLost as soon as the function must stop."""
        until = now() + seconds
        while not self.lost and now() < until:
            self._cancelled.wait(min(until - now(), MAX_SLEEP))
        self.check()

    def on_lost(self, callback: Callable[[], object]) -> None:
        """Calls `callback` once, from another thread, when the function must stop; at once if it already must."""

        def tell() -> None:
            self._noticed = True
            callback()

        self._on_cancel(tell)

    def _on_cancel(self, callback: Callable[[], object]) -> None:
        """Like on_lost, but the function does not count as told to stop."""
        with self._mutex:
            if not self._cancelled.is_set():
                self._callbacks.append(callback)
                return
        callback()

    def _error(self) -> LockLost:
        reason = self._reason or "lock_lost"
        return LockLost(f"schedule {self.schedule}: {REASONS[reason]}", reason)

    def _stop_at(self) -> float:
        return self._lease.deadline - self._lease.ttl / 4

    def _over_at(self) -> float:
        return self._lease.deadline - min(0.25, self._lease.ttl / 10)

    def _time_for_call(self) -> float:
        """No call outlasts the next moment at which the keeper has to act."""
        return min(self._lease.config.timeout, (self._over_at() if self._cancelled.is_set() else self._stop_at()) - now())

    def _cancel(self, reason: str) -> None:
        if self._reason in (None, "deadline"):
            self._reason = reason
        with self._mutex:
            if self._cancelled.is_set():
                return
            self._cancelled.set()
        for callback in self._callbacks:  # a slow callback must delay neither the others nor the keeper
            threading.Thread(target=callback, name="baton-on-lost", daemon=True).start()
        log.warning("%s", self._error())

    def _keep(self) -> None:
        try:
            self._renew_until_over()
        finally:
            if not self._session.stopped:
                self._overrun()

    def _renew_until_over(self) -> None:
        """Renewals continue after a cancellation, to protect a function that is slow to stop."""
        renew_at, poll_at = self._next_renewal(), now() + POLL_INTERVAL
        while not self._session.stopped and now() < self._over_at():
            if now() >= self._stop_at() or self._reason:
                self._cancel(self._reason or "deadline")
            if now() >= renew_at:
                renew_at = self._renew()
            elif now() >= poll_at and renew_at != math.inf:
                timeout = min(2.0, renew_at - now(), self._time_for_call())
                if self._lease.look(self._session, timeout) in ("revoking", "gone"):
                    renew_at = 0  # the renewal's response has the reason
                poll_at = now() + POLL_INTERVAL
            else:
                self._session.sleep(min(renew_at, now() + self._time_for_call()))

    def _next_renewal(self) -> float:
        return self._lease.deadline - self._lease.ttl * random.uniform(0.64, 0.7)

    def _renew(self) -> float:
        """Returns when to renew next."""
        try:
            response = self._lease.renew(self._session, self._time_for_call())
            if response.status == 200:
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
        revoked = run_outcome(response) == "revoked"
        if not revoked or response.body.get("holder") is None:  # a revoked lock keeps its slot, unless it was forced
            self._lease.deadline = 0
        self._cancel("revoked" if revoked else "lock_lost")
        if self.remaining and self._lease.look(self._session, min(1.0, self._time_for_call())) == "gone":
            self._lease.deadline = 0
        return math.inf

    def _overrun(self) -> None:
        self._lease.deadline = 0
        self._cancel(self._reason or "deadline")
        if self._kill:
            try:  # not through logging, whose handlers may block
                os.write(2, f"baton: schedule {self.schedule}: the function outlived its lock, exiting\n".encode())
            finally:
                os._exit(EXIT_LOST)
        log.error("schedule %s: the lock has expired and the function is still running", self.schedule)

    def _stop_keeper(self) -> None:
        self._session.stop()
        self._keeper.join()
        self._session.close()

    def _abandon(self) -> None:
        self._stop_keeper()
        self._lease.abandon()

    def _finish(self, error: BaseException | None, interrupted: bool) -> LockLost | None:
        """Reports the outcome. Returns the loss, if the caller has to learn of one."""
        if os.getpid() != self._pid:  # a forked child leaves the lock to its parent
            return None
        noticed, expired = self._noticed, self.remaining == 0  # what arrives from now on cannot have stopped the function
        self._stop_keeper()
        lost = noticed or expired or self._reason in ("revoked", "lock_lost")
        until = max(self._lease.deadline, now())
        if noticed and (error is None or interrupted or isinstance(error, LockLost)):
            error, interrupted = self._error(), True
        if error is None:
            fields = {"outcome": "succeeded"}
            until += SUCCESS_OVERTIME if self._lease.grant.get("attempts_left") else 0
        else:
            message = last_lines(error) if self._report_output and error.__traceback__ else describe(error)
            fields = {"outcome": "failed", "message": message, **({"reason": "interrupted"} if interrupted else {})}
        response = self._lease.release(fields, self._lease.config.timeout, until)
        if response is not None and run_outcome(response) == "revoked":
            self._reason, lost = "revoked", True
        return self._error() if lost else None
