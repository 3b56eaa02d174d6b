"""A grant on the wire: renewal with the deadline rule of docs/reference/guarantees.md, and the release."""

from __future__ import annotations

import logging
import re
import time
from urllib.parse import quote, urlencode

from ._config import Config
from ._errors import BatonError, InvalidArgument, Unavailable
from ._exchange import Json, Message, Response, now
from ._session import Session

log = logging.getLogger("baton")

DRIFT = 0.999
MAX_MESSAGE_BYTES = 1024
REPORT_ROUND = 3.0  # each round restarts the back-off, so that a report follows soon after an outage


def run_outcome(response: Response) -> str | None:
    return (response.body.get("run") or response.body).get("outcome")


def describe(error: BaseException) -> str:
    """An exception as a message that the service accepts."""
    try:
        text = f"{type(error).__name__}: {error}".removesuffix(": ")
    except Exception:  # a broken __str__ must not prevent the release
        text = type(error).__name__
    return re.sub(r"[\x00-\x1f\x7f-\x9f]", " ", text).encode(errors="replace")[:MAX_MESSAGE_BYTES].decode(errors="ignore")


class Lease:
    def __init__(self, config: Config, schedule: str, grant: Json) -> None:
        if grant.get("schedule_id") != schedule or not all(isinstance(grant.get(name), int) for name in ("token", "ttl_ms")):
            raise InvalidArgument("the response is not a grant of this lock: is the lock service at this address?")
        self.config, self.schedule, self.grant = config, schedule, grant
        self.path = f"/locks/{schedule}"
        self.token: int = grant["token"]
        self.ttl: float = grant["ttl_ms"] / 1000
        self.deadline = 0.0  # set by the confirming renewal

    def renew(self, session: Session, timeout: float) -> Response:
        """Always asks for the same TTL, so an unanswered renewal cannot shorten the lock on a 0.3.0 cluster."""
        began = now()
        response = session.call(Message("POST", f"{self.path}/renew", {"token": self.token, "ttl_ms": self.grant["ttl_ms"]}), timeout)
        if response.status == 200:
            remaining_ms = response.body.get("remaining_ms")
            if response.body.get("token") != self.token or not isinstance(remaining_ms, int):
                raise Unavailable("lock service unavailable: the response is not a renewal of this lock")
            self.deadline = min(began + self.ttl * DRIFT, response.sent + remaining_ms / 1000 * DRIFT)
        return response

    def look(self, session: Session, timeout: float) -> str | None:
        """Returns "held", "revoking" or "gone", or None if the service does not say."""
        try:
            holders = session.call(Message("GET", self.path), timeout).body.get("holders")
        except BatonError:
            return None
        if holders is None:
            return None
        mine = next((holder for holder in holders if holder.get("token") == self.token), None)
        return "gone" if mine is None else "revoking" if mine.get("revoking") else "held"

    def abandon(self) -> None:
        """Gives back a grant under which nothing ran. If that fails, the grant expires."""
        self.release({"outcome": "abandoned"}, now() + min(1.0, self.config.timeout))

    def release(self, fields: dict[str, str], until: float) -> Response | None:
        """Retries through an outage until `until`. Logs a failure, which must not replace the function's own result."""
        session = Session(self.config)
        try:
            while True:
                try:
                    query = urlencode({"token": self.token, **fields}, quote_via=quote)
                    response = session.call(Message("DELETE", f"{self.path}?{query}"), min(REPORT_ROUND, max(until - now(), 0.1)))
                    if response.status in (200, 409):
                        return response
                    raise response.error()
                except BatonError as error:
                    if isinstance(error, InvalidArgument) and len(fields) > 1:  # 0.3.0, or a proxy that limits URLs
                        fields = {"outcome": fields["outcome"]}
                    elif now() >= until or (error.code and not isinstance(error, Unavailable)):
                        log.warning("schedule %s: the outcome %s could not be reported: %s", self.schedule, fields["outcome"], error)
                        return None
                    else:
                        time.sleep(0.2)
        finally:
            session.close()
