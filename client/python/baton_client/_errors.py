"""Errors and skips."""

from __future__ import annotations

from dataclasses import asdict, dataclass

from ._celery_result import passes_result_on


class BatonError(Exception):
    """Base class of all errors. `code` is the service's error code, if it sent one. `endpoint_error` names the cause of a wrong endpoint."""

    endpoint_error: str | None = None

    def __init__(self, message: str, code: str | None = None) -> None:
        super().__init__(message)
        self.code = code


class InvalidArgument(BatonError, ValueError):
    """A name, endpoint, token, TTL, timetable or other setting is wrong. Retrying does not help, unless it is an EndpointError."""


class AccessDenied(BatonError):
    """The API token is missing or unknown, or does not cover this schedule or holder."""


class Unavailable(BatonError):
    """The service gave no usable response in time. The function did not run."""


class EndpointError(InvalidArgument, Unavailable):
    """No endpoint led to the service, which may be a mistake or an outage.

    `endpoint_error` is `certificate`, `unknown_host`, `wrong_scheme` or `not_baton`."""

    def __init__(self, message: str, code: str | None = None, *, endpoint_error: str = "not_baton") -> None:
        super().__init__(message, code)
        self.endpoint_error = endpoint_error


class UntrustedCertificate(Unavailable):
    """The server's TLS certificate could not be verified."""

    endpoint_error = "certificate"


class LockLost(BatonError):
    """The lock ended, or was about to, while the function ran. `code` is `revoked`, `lock_lost`, `deadline` or `max_runtime`."""


class LockLostInterrupt(BaseException):
    """Follows a LockLost that did not stop the function. `except Exception` lets it pass, and the lock's guard turns it into LockLost."""


class UnfinishedWork(TypeError):
    """A guarded function returned work that would run after the lock's release."""


@dataclass(frozen=True)
class Skip:
    """What a decorated function returns when it did not run on this host. Its truth value is False."""

    schedule: str
    code: str  # lock_held, occurrence_done, frozen, ...
    detail: str
    holder: str | None = None  # with lock_held
    blocked_by: str | None = None  # what kept a host from its turn: parallel, pause, stage, order, reboot, halt or host_down

    def __bool__(self) -> bool:
        return False

    def __str__(self) -> str:
        return f"schedule {self.schedule} skipped — {self.detail}"

    def __getstate__(self) -> dict[str, str | None]:
        """For pickle, and for Celery's JSON encoder. The check is for a task that returns the Skip of a function that it has called."""
        if passes_result_on():
            raise TypeError(f"a Skip cannot be the argument of another task: {self}")
        return asdict(self)

    __json__ = __getstate__


class Skipped(Exception):
    """Raised by `with` in place of running the body. A skip is not an error, so this is not a BatonError."""

    def __init__(self, skip: Skip) -> None:
        super().__init__(skip)
        self.skip = skip
