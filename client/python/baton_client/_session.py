"""Calls to the service, with failover, hedging and back-off. Every call is idempotent."""

from __future__ import annotations

import contextlib
import queue
import random
from collections.abc import Callable

from ._config import Config
from ._errors import BatonError, InvalidArgument, Unavailable
from ._exchange import Connection, Exchange, Message, Response, UnknownHost, now

MAX_OPEN = 4
MAX_PATIENCE = 1.0
MAX_SLEEP = 0.5  # timeouts don't count suspension, so the clock is read this often
WAIT_CHECK_INTERVAL = 4.0


class Session:
    """A sequence of calls that share a connection. One thread uses it at a time, and any thread may stop it."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.stopped = False
        self.idle: Connection | None = None
        self._wakeups: queue.SimpleQueue[None] = queue.SimpleQueue()

    def wake(self) -> None:
        self._wakeups.put(None)

    def stop(self) -> None:
        self.stopped = True
        self.wake()

    def sleep(self, until: float) -> None:
        """May return early."""
        with contextlib.suppress(queue.Empty):
            self._wakeups.get(timeout=min(max(until - now(), 0), MAX_SLEEP))

    def close(self) -> None:
        if self.idle is not None:
            self.idle.abort()
            self.idle.close()
            self.idle = None

    def call(self, message: Message, timeout: float, wait: float = 0, is_queued: Callable[[], bool] = lambda: True) -> Response:
        """Returns the first decisive response. The service may hold the request for `wait`, as long as `is_queued()` confirms it."""
        call = _Call(self, message, timeout, wait)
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
        self.open: list[Exchange] = []
        self.failures: dict[int, BatonError] = {}
        self.drops = [0] * self.count
        self.not_before = [0.0] * self.count
        self.hedge_at = 0.0
        self.check_at = now() + WAIT_CHECK_INTERVAL

    def run(self, is_queued: Callable[[], bool]) -> Response:
        while not self.session.stopped:
            for exchange in [exchange for exchange in self.open if exchange.result is not None]:
                if response := self.finish(exchange):
                    return response
            if now() >= self.deadline or (self.is_too_late(now()) and not self.open):
                break
            due = self.tend_waiter(is_queued) or self.start_if_due()
            self.session.sleep(min(due, self.deadline))
        raise self.misconfiguration() or Unavailable(f"lock service unavailable: {self.explain()}")

    def is_too_late(self, at: float) -> bool:
        return self.started > 0 and at >= self.message.repeat_until

    def tend_waiter(self, is_queued: Callable[[], bool]) -> float | None:
        """A waiting request that a server has accepted is not hedged while it is queued. Returns when to look again."""
        waiter = next((exchange for exchange in self.open if exchange.accepted), None)
        if waiter is None:
            return None
        self.abort([exchange for exchange in self.open if exchange is not waiter])
        if now() >= self.wait_until + self.patience or (now() >= self.check_at and not is_queued()):
            waiter.accepted = False
        if now() >= self.check_at:
            self.check_at = now() + WAIT_CHECK_INTERVAL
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
        connection = self.session.idle or Connection(self.config, index, self.started // self.count)
        self.session.idle = None
        if self.started:  # the next call should not begin at an endpoint that has failed
            self.config.preferred = index
        left = self.wait_until - now()
        # A load balancer drops connections too, and a probe at each drop could always take its one live node's turn.
        probes_tls = self.drops[index] == 1 or isinstance(self.failures.get(index), InvalidArgument)
        exchange = Exchange(connection, self.message, left if left >= 0.001 else 0, self.session.wake, probes_tls)
        exchange.start()
        self.open.append(exchange)
        self.first, self.started = index + 1, self.started + 1
        self.hedge_at = now() + self.patience
        self.not_before[index] = now() + self.patience * self.count
        return self.hedge_at

    def finish(self, exchange: Exchange) -> Response | None:
        exchange.join()
        self.open.remove(exchange)
        connection, result = exchange.connection, exchange.result
        if isinstance(result, Response):
            self.config.preferred, self.config.has_reached_service = connection.index, True
            self.session.idle = connection
            if connection.sock is None:  # the server has closed it
                self.session.close()
            return result
        connection.abort()
        assert result is not None
        self.failures[connection.index] = result
        self.drops[connection.index] += exchange.was_dropped
        pause = min(2.0, 0.1 * 2 ** min(5, (self.started - 1) // self.count)) * random.uniform(0.5, 1.5)
        self.not_before[connection.index] = now() + max(pause, exchange.retry_after)
        self.hedge_at = 0
        # Some proxies respond with 404 while the service restarts.
        may_recover = self.config.has_reached_service or any(isinstance(failure, UnknownHost) for failure in self.failures.values())
        if not self.open and not may_recover and (error := self.misconfiguration()):
            raise error
        return None

    def misconfiguration(self) -> BatonError | None:
        """The error if every endpoint is wrong. One that is merely down may still serve the call."""
        kinds = {type(error) for error in self.failures.values()}
        if len(self.failures) < self.count or Unavailable in kinds:
            return None
        kind = kinds.pop() if len(kinds) == 1 and UnknownHost not in kinds else InvalidArgument
        return kind(f"invalid endpoint: {self.explain()}")

    def explain(self) -> str:
        return "; ".join(f"{endpoint}: {self.failures.get(index, 'no response')}" for index, endpoint in enumerate(self.config.endpoints))

    def abort(self, exchanges: list[Exchange]) -> None:
        for exchange in list(exchanges):
            self.open.remove(exchange)
            exchange.connection.abort()
            exchange.join(0.05)  # longer only in name resolution, after which the thread ends by itself
            if not exchange.is_alive():
                exchange.connection.close()
