"""A grant on the wire: renewal with the deadline rule of docs/reference/guarantees.md, and the release."""

from __future__ import annotations

import time
from urllib.parse import quote, urlencode

from ._config import Config
from ._errors import BatonError, EndpointError, Unavailable
from ._exchange import Json, Message, Response, now
from ._session import Session, log

DRIFT = 0.999
ROUNDING = 0.002  # seconds; the cluster counts whole milliseconds


def run_outcome(response: Response) -> str | None:
    return (response.body.get("run") or response.body).get("outcome")


class Lease:
    def __init__(self, config: Config, schedule: str, grant: Json) -> None:
        is_ours = grant.get("schedule_id") == schedule and grant.get("holder") == config.holder
        if not is_ours or not all(isinstance(grant.get(name), int) for name in ("token", "ttl_ms")):
            raise EndpointError("the response is not a grant of this lock: is the lock service at this address?")
        self.config, self.schedule, self.grant = config, schedule, grant
        self.path = f"/locks/{schedule}"
        self.token: int = grant["token"]
        self.ttl: float = grant["ttl_ms"] / 1000
        self.deadline = 0.0  # set by the confirming renewal

    def renew(self, session: Session, timeout: float) -> Response:
        began = now()
        response = session.call(Message("POST", f"{self.path}/renew", {"token": self.token, "ttl_ms": self.grant["ttl_ms"]}), timeout)
        if response.status == 200:
            remaining_ms = response.body.get("remaining_ms")
            if response.body.get("token") != self.token or not isinstance(remaining_ms, int):
                raise Unavailable("lock service unavailable: the response is not a renewal of this lock")
            self.deadline = min(began + self.ttl * DRIFT, response.sent + remaining_ms / 1000 * DRIFT) - ROUNDING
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
        self.release({"outcome": "abandoned"}, min(1.0, self.config.timeout), now())

    def release(self, fields: dict[str, str], timeout: float, until: float) -> Response | None:
        """Retries in rounds of `timeout` until `until`. Logs a failure, which must not replace the function's own result."""
        session = Session(self.config)
        try:
            while True:
                try:
                    query = urlencode({"token": self.token, **fields}, quote_via=quote)
                    response = session.call(Message("DELETE", f"{self.path}?{query}"), timeout)
                    if response.status in (200, 409):
                        return response
                    if response.status not in (400, 414) or len(fields) == 1:
                        failure = response.error()
                        break
                    fields = {"outcome": fields["outcome"]}  # a proxy may limit the URL's length
                except BatonError as error:
                    if now() >= until:
                        failure = error
                        break
                    time.sleep(0.2)
        finally:
            session.close()
        log.warning("schedule %s: the outcome %s could not be reported: %s", self.schedule, fields["outcome"], failure)
        return None
