"""The package's entry point."""

from __future__ import annotations

import math
import os
from collections.abc import Sequence
from datetime import datetime, timedelta, tzinfo
from urllib.parse import quote

from ._config import Config, seconds
from ._exchange import Message
from ._guard import Guard
from ._request import EachHost, Request, constraints, schedule_id, timetable
from ._session import Session


class Client:
    """Where the service is and how to authenticate. It can be shared by threads and across a fork, and closes idle connections by itself.

    The defaults come from BATON_ENDPOINT, BATON_HOLDER (else the host name), BATON_TOKEN_FILE, BATON_CA_FILE and
    BATON_TIMEOUT (else 10 s). `timeout` bounds one call to the service, across all endpoints.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] | None = None,
        *,
        holder: str | None = None,
        token: str | None = None,
        token_file: str | os.PathLike[str] | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float | timedelta | None = None,
    ) -> None:
        self._config = Config(endpoints, holder, token, token_file, ca_file, timeout)

    def __repr__(self) -> str:
        return f"<baton.Client {','.join(map(str, self._config.endpoints))} holder={self._config.holder}>"

    def lock(
        self,
        name: str,
        *,
        cron: str | None = None,
        every: float | timedelta | None = None,
        timezone: str | tzinfo | None = None,
        occurrence: str | datetime | None = None,
        attempts: int | None = None,
        window: float | timedelta | None = None,
        retry_delay: float | timedelta | None = None,
        standby: bool | None = None,
        wait: float | timedelta | None = None,
        ttl: float | timedelta | None = None,
        max_runtime: float | timedelta | None = None,
        interrupt: bool | None = None,
        kill: bool = False,
        report_output: bool = False,
        each_host: bool | EachHost = False,
    ) -> Guard:
        """Guards a block (`with`, `async with`) or a function (decorator). Durations are seconds or timedelta objects.

        If this host should not run the code, `with` raises Skipped and a decorated function returns a Skip.

        Args:
            name: The job's name, the same on every host. See `escape`.
            cron: The job's timetable: an expression, or up to 8 separated by `;`. Each firing runs once.
                Without `cron`, `every` or `occurrence`, only overlaps are prevented.
            every: Like `cron`, for a period of whole seconds counted from 1970.
            timezone: The IANA zone of `cron`. Default: the host's.
            occurrence: The firing's name, preferably its planned time. Default: the timetable's current firing.
            attempts: How often a firing may start, on any host.
            window: How long after its planned time a firing may start.
            retry_delay: The least time between two attempts.
            standby: Whether to wait for another host's attempt and take over if it fails. Default: if `attempts` > 1.
                Such a firing also waits for an earlier run's lock, until 60 s after its planned time.
            wait: How long to wait for a held lock, at most an hour. Default: not at all, but see `each_host`.
            ttl: How long the lock outlives a crashed host. Default: 60 s, or what the schedule's policy requires.
            max_runtime: How long the code may run once it has the lock. Then it is told to stop, and the run fails.
                It keeps the lock until it returns. With `kill`, the process exits within one TTL. Default, or 0: no limit.
            interrupt: Whether to raise LockLost inside synchronous code that must stop. Only in the main thread. True: at once, and only once.
                Default: only for a lost lock, after half of `Lock.remaining`. From 1 s before the lock ends, a BaseException follows every second.
                If the code runs an asyncio loop, its tasks are cancelled instead. Nothing happens if the program handles SIGURG.
            kill: Exit the process with code 76 if the code is still running when the lock ends.
            report_output: Report the last lines of an exception's traceback, with secrets masked, instead of only its type.
            each_host: Run each firing on every host in turn, under the schedule NAME@HOLDER. A host waits for its turn until the
                firing's window ends, or without a timetable for `wait` (default: an hour). Its holder name must be unique and stable.
        """
        table = timetable(cron, every, timezone, attempts=attempts, window=window, retry_delay=retry_delay)
        schedule = schedule_id(name, self._config.holder, each_host)
        request = Request(schedule, table, occurrence, ttl=ttl, wait=wait, standby=standby, constraints=constraints(name, each_host))
        limit = 0 if max_runtime is None else seconds("max_runtime", max_runtime)
        return Guard(self._config, request, interrupt, kill, report_output, limit or math.inf)

    def withdraw(self, name: str, *, each_host: bool | EachHost = False) -> None:
        """Says that this host no longer schedules the job. Once no host does, its firings no longer count as missed.

        Does nothing if this host has not declared a timetable. With `each_host`, this host leaves the rolling job."""
        path = f"/schedules/{schedule_id(name, self._config.holder, each_host)}/timetable?holder={quote(self._config.holder, safe='')}"
        session = Session(self._config)
        try:
            response = session.call(Message("DELETE", path), self._config.timeout)
        finally:
            session.close()
        if response.status not in (200, 404):
            raise response.error()
