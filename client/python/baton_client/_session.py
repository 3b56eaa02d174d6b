"""Calls to the service, with failover, hedging and back-off. Every call is idempotent."""

from __future__ import annotations

import logging
import random
import threading
from collections.abc import Callable

from . import _green, _idle
from ._config import Config
from ._connection import Connection
from ._errors import AccessDenied, BatonError, EndpointError, InvalidArgument, Unavailable, UntrustedCertificate
from ._exchange import Exchange, Message, Response, now
from ._resolver import Deferred

log = logging.getLogger("baton")

MAX_OPEN = 4
LEAST_ROUNDS = 3  # before wrong endpoints end a call: a load balancer may have one bad node
MAX_PATIENCE = 1.0
MAX_SLEEP = 0.5  # timeouts don't count suspension, so the clock is read this often
MAX_BLOCK = 0.25  # for so long, a caller waits for a response by itself, and does not notice `stop`
FIRST_WAIT_CHECK = 4.0
MAX_WAIT_CHECK = 32.0


def backoff(failures: int) -> float:
    """Exponential back-off with jitter, from 0.1 s to about 2 s."""
    return min(2.0, 0.1 * (1 << min(5, failures))) * random.uniform(0.5, 1.5)


class Session:
    """A sequence of calls that share a connection. One thread uses it at a time, and any thread may stop it.

    Without `may_block`, all requests get threads, so that not even a token file that hangs can delay the caller."""

    def __init__(self, config: Config, may_block: bool = True) -> None:
        self.config = config
        self.may_block = may_block and not _green.may_be_patched()
        self.stopped = False
        self.idle: Connection | None = None
        self._is_new = True  # later calls never wait for a handshake, because one of them may be a renewal
        self._wakeups = threading.Semaphore(0)  # a queue would block eventlet's loop, or be bound to the gevent loop of its creator

    def wake(self) -> None:
        self._wakeups.release()

    def stop(self) -> None:
        self.stopped = True
        self.wake()

    def sleep(self, until: float) -> None:
        """May return early."""
        self._wakeups.acquire(timeout=min(max(until - now(), 0), MAX_SLEEP))

    def close(self) -> None:
        if self.idle is not None:
            connection, self.idle = self.idle, None
            _idle.keep(connection)

    def call(self, message: Message, timeout: float, wait: float = 0, is_queued: Callable[[], bool] = lambda: True) -> Response:
        """Returns the first decisive response. The service may hold the request for `wait`, as long as `is_queued()` confirms it."""
        call = _Call(self, message, timeout, wait)
        if self._is_new and self.may_block and self.config.endpoints[call.first].scheme == "https":
            self.idle = _idle.take(self.config, call.first) or _idle.await_handshake(self.config, call.first, min(MAX_BLOCK, call.patience / 4))
        self._is_new = False
        try:
            return call.run(is_queued)
        finally:
            call.abort(call.open)


class _Call:
    def __init__(self, session: Session, message: Message, timeout: float, wait: float) -> None:
        self.session, self.config, self.message = session, session.config, message
        self.count = len(self.config.endpoints)
        self.wait_until = now() + wait
        self.deadline = self.wait_until + timeout
        self.patience = min(MAX_PATIENCE, timeout / max(3, self.count))
        self.first = self.config.preferred
        self.started = 0
        self.failed = 0
        self.has_met_outage = False  # a node or a proxy took a request and then failed, so later failures belong to that outage
        self.may_be_restarting = wait > 0  # wrong endpoints are retried until the deadline
        self.has_warned = False
        self.open: list[Exchange] = []
        self.failures: dict[int, BatonError] = {}
        self.drops = [0] * self.count
        self.not_before = [0.0] * self.count
        self.retry_at = [0.0] * self.count  # by Retry-After alone
        self.hedge_at = 0.0
        self.check_interval = FIRST_WAIT_CHECK
        self.check_at = now() + self.check_interval

    def run(self, is_queued: Callable[[], bool]) -> Response:
        while not self.session.stopped:
            for exchange in [exchange for exchange in self.open if exchange.result is not None]:
                if response := self.finish(exchange):
                    return response
            is_turned_away = min(self.retry_at) >= self.deadline
            if now() >= self.deadline or (not self.open and (is_turned_away or self.is_too_late(now()) or self.is_futile())):
                break
            due = self.tend_waiter(is_queued) or self.start_if_due()
            if due > now():
                self.session.sleep(min(due, self.deadline))
        raise self.misconfiguration() or Unavailable(f"lock service unavailable: {self.explain()}")

    def is_futile(self) -> bool:
        """Whether to give up before the deadline. An unknown name may be a pod that is being replaced, so it is retried."""
        if self.config.has_reached_service or self.failed < LEAST_ROUNDS * self.count or self.misconfiguration() is None:
            return False
        if any(failure.endpoint_error == "unknown_host" for failure in self.failures.values()):
            return False
        if self.may_be_restarting and not self.has_warned:
            self.has_warned = True
            log.warning("retrying until the timeout: %s", self.explain())
        return not self.may_be_restarting

    def is_too_late(self, at: float) -> bool:
        return (self.failed > 0 or bool(self.open)) and at >= self.message.repeat_until

    def tend_waiter(self, is_queued: Callable[[], bool]) -> float | None:
        """A waiting request that a server has accepted is not hedged while it is queued. Returns when to look again."""
        waiter = next((exchange for exchange in self.open if exchange.accepted), None)
        if waiter is None:
            return None
        self.abort([exchange for exchange in self.open if exchange is not waiter])
        if now() >= self.wait_until + self.patience or (now() >= self.check_at and not is_queued()):
            waiter.accepted = False
        if now() >= self.check_at:
            self.check_interval = min(2 * self.check_interval, MAX_WAIT_CHECK) if waiter.accepted else FIRST_WAIT_CHECK
            self.check_at = now() + self.check_interval
        return min(self.check_at, self.wait_until + self.patience) if waiter.accepted else None

    def start_if_due(self) -> float:
        """Starts an attempt at the next endpoint that is not backing off. Returns when another may be due."""
        due = max(self.hedge_at, min(self.not_before))
        if self.is_too_late(max(due, now())):
            return self.deadline if self.open else self.message.repeat_until
        if now() < due:
            return due
        if len(self.open) == MAX_OPEN:  # keep the oldest, which a slow cluster answers first
            self.abort(self.open[1:2])
        order = [(self.first + step) % self.count for step in range(self.count)]
        index = next(index for index in order if self.not_before[index] <= now())
        if self.session.idle is not None and self.session.idle.index != index:
            self.session.close()
        may_defer = self.started + 1 < self.count
        kept = self.session.idle or (None if self.started else _idle.take(self.config, index))  # after a failure, all of them may be dead
        connection = kept or Connection(self.config, index, self.started // self.count, may_defer, self.patience / 4)
        self.session.idle = None
        if self.started:  # the next call should not begin at an endpoint that has failed
            self.config.preferred = index
        left = self.wait_until - now()
        # A load balancer drops connections too, and a probe at each drop could always take its one live node's turn.
        probes_tls = self.drops[index] == 1
        exchange = Exchange(connection, self.message, left if left >= 0.001 else 0, self.session.wake, probes_tls)
        self.first, self.started = index + 1, self.started + 1
        self.hedge_at = now() + self.patience
        self.not_before[index] = now() + self.patience * self.count
        has_ended = kept is not None and self.session.may_block and not exchange.wait and self.try_without_thread(exchange)
        if not has_ended:
            exchange.start()
        self.open.append(exchange)
        return 0 if has_ended else self.hedge_at

    def try_without_thread(self, exchange: Exchange) -> bool:
        try:
            return exchange.try_without_thread(min(now() + MAX_BLOCK, self.hedge_at, self.deadline))
        except BaseException:
            exchange.connection.end()
            raise

    def finish(self, exchange: Exchange) -> Response | None:
        self.open.remove(exchange)
        connection, result = exchange.connection, exchange.result
        if isinstance(result, Response):
            self.config.preferred = (connection.index + 1) % self.count if connection.uses_last_address else connection.index
            self.config.has_reached_service = True
            self.session.idle = connection
            if connection.sock is None or connection.uses_last_address:  # the server has closed it, or a new lookup is due
                self.session.close()
            return result
        connection.end()
        if isinstance(result, Deferred):
            self.not_before[connection.index] = self.hedge_at = 0
            return None
        assert result is not None
        earlier = self.failures.get(connection.index, result)
        # A plain port rejects a handshake or just closes it, depending on its random bytes.
        self.failures[connection.index] = earlier if exchange.was_dropped and earlier.endpoint_error == "wrong_scheme" else result
        self.drops[connection.index] += exchange.was_dropped
        self.has_met_outage |= type(result) is Unavailable and (exchange.status is not None or exchange.accepted)
        self.may_be_restarting |= exchange.may_be_restarting
        self.not_before[connection.index] = now() + max(backoff(self.failed // self.count), exchange.retry_after)
        self.retry_at[connection.index] = now() + exchange.retry_after
        self.failed += 1
        self.hedge_at = 0
        return None

    def misconfiguration(self) -> BatonError | None:
        """The error if every endpoint is wrong. One that is merely down may still serve the call."""
        kinds = {type(error) for error in self.failures.values()}
        if self.has_met_outage or len(self.failures) < self.count or Unavailable in kinds:
            return None
        if kinds in ({AccessDenied}, {InvalidArgument}):
            return kinds.pop()(f"invalid endpoint: {self.explain()}")
        if kinds == {UntrustedCertificate}:
            return UntrustedCertificate(self.explain())
        return EndpointError(self.explain(), endpoint_error=self.failures[0].endpoint_error or "not_baton")

    def explain(self) -> str:
        return "; ".join(f"{endpoint}: {self.failures.get(index, 'no response')}" for index, endpoint in enumerate(self.config.endpoints))

    def abort(self, exchanges: list[Exchange]) -> None:
        for exchange in list(exchanges):
            self.open.remove(exchange)
            exchange.connection.abort()
            if exchange.ended.wait(0.05):  # a thread that resolves a name or loads certificates ends later, by itself
                exchange.connection.close()
