"""Executors for APScheduler 3.9 and later 3.x. Every host runs the same scheduler, and each firing runs on one of them.

    scheduler = BlockingScheduler(executors={"default": baton_client.apscheduler.ThreadPoolExecutor()})

The job's id names the lock, and its planned run time the firing. A skipped run emits EVENT_JOB_EXECUTED with a Skip as `retval`.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import dataclasses
import functools
import logging
import re
import traceback
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta, timezone
from typing import Any

from apscheduler import events
from apscheduler.executors.base import BaseExecutor
from apscheduler.util import iscoroutinefunction_partial

from . import _triggers
from ._client import Client
from ._errors import BatonError, InvalidArgument, Skip, Unavailable
from ._request import EachHost, end_before

__all__ = ["AsyncIOExecutor", "JobRefused", "ThreadPoolExecutor"]

GENERATED_ID = re.compile(r"[0-9a-f]{12}4[0-9a-f]{3}[89ab][0-9a-f]{15}")  # uuid4().hex
SHARED_ID = 'Two job stores have the id "%s". The jobs share a lock and a timetable, so one is skipped while the other runs. Change one id'
NO_RETRIES = 'Job "%s" runs without attempts and retry_delay, because its interval has no common start. Pass start_date="1970-01-01T00:00:00Z"'
JOB_CHANGES = events.EVENT_JOB_ADDED | events.EVENT_JOB_MODIFIED | events.EVENT_JOB_REMOVED
STORE_CHANGES = events.EVENT_SCHEDULER_STARTED | events.EVENT_JOBSTORE_ADDED | events.EVENT_JOBSTORE_REMOVED | events.EVENT_ALL_JOBS_REMOVED


class JobRefused(InvalidArgument):
    """A job's firings cannot get the same name on every host, so it does not run."""


def _refusal(job: Any, reason: str) -> JobRefused:
    return JobRefused(f'baton refuses job "{job.name}": {reason}. To run it on every host, give it another executor')


class _Executor(BaseExecutor):  # type: ignore[misc]
    _logger: logging.Logger

    def __init__(
        self,
        client: Client | None = None,
        *,
        max_workers: int = 10,
        prefix: str = "",
        timetables: bool = True,
        attempts: int | None = None,
        retry_delay: float | timedelta | None = None,
        ttl: float | timedelta | None = None,
        max_runtime: float | timedelta | None = None,
        kill: bool = False,
        report_output: bool = False,
        each_host: bool | EachHost = False,
    ) -> None:
        """`prefix` goes before each job id and the group. With `timetables`, triggers are declared to the service, which records missed firings.

        The other options are those of `Client.lock`. `attempts` and `retry_delay` need a trigger that can be declared.
        `ttl` is for all jobs, so a schedule's policy overrides it."""
        super().__init__()
        self._client = client or Client()
        if isinstance(each_host, EachHost) and each_host.group:
            each_host = dataclasses.replace(each_host, group=prefix + each_host.group)
        self._each_host = each_host
        self._guard = functools.partial(self._client.lock, ttl=ttl, max_runtime=max_runtime, kill=kill, report_output=report_output, each_host=each_host)
        self._guard(prefix + "x", every=1, attempts=attempts, retry_delay=retry_delay)  # rejects bad options now
        self._prefix, self._timetables, self._attempts, self._retry_delay = prefix, timetables, attempts, retry_delay
        self._wants_retries = (attempts or 1) > 1 or bool(retry_delay)
        self._max_workers = max_workers

    def start(self, scheduler: Any, alias: str) -> None:
        """Raises JobRefused from `scheduler.start()` for a job that was added before."""
        super().start(scheduler, alias)
        self._alias = alias
        self._stores: dict[str, dict[str, dict[str, Any]]] = {}  # the timetables of this executor's jobs, by job store and id
        self._removed_while_running: set[str] = set()
        self._batch_began: datetime | None = None
        for store in {"default", *scheduler._jobstores}:
            for job in scheduler.get_jobs(store):
                if job.executor == alias:
                    self._stores.setdefault(store, {})[job.id] = self._timetable(job)
                    self._check(job)
                    self._log_mistakes(job)
        self._pool = concurrent.futures.ThreadPoolExecutor(self._max_workers)
        self._withdrawals = concurrent.futures.ThreadPoolExecutor(self._max_workers)
        scheduler.add_listener(self._on_job_change, JOB_CHANGES)
        scheduler.add_listener(self._on_store_change, STORE_CHANGES)
        scheduler.add_listener(self._on_batch_end, events.EVENT_JOB_SUBMITTED)

    def shutdown(self, wait: bool = True) -> None:
        """Timetables stay declared: a firing for which no host is up is a miss."""
        self._scheduler.remove_listener(self._on_job_change)
        self._scheduler.remove_listener(self._on_store_change)
        self._scheduler.remove_listener(self._on_batch_end)
        self._pool.shutdown(wait)
        self._withdrawals.shutdown(wait)

    def _timetable(self, job: Any) -> dict[str, Any]:
        return _triggers.timetable(job.trigger) if self._timetables else {}

    def _log_mistakes(self, job: Any) -> None:
        """Applications have always started with these, so they must not raise."""
        if sum(job.id in jobs for jobs in list(self._stores.values())) > 1:
            self._logger.warning(SHARED_ID, job.id)
        if self._wants_retries and _triggers.is_floating(job.trigger):
            self._logger.warning(NO_RETRIES, job.id)
        if iscoroutinefunction_partial(job.func) and not isinstance(self, AsyncIOExecutor):
            self._logger.error("%s", _refusal(job, "a coroutine needs baton_client.apscheduler.AsyncIOExecutor"))

    def _check(self, job: Any) -> None:
        if GENERATED_ID.fullmatch(job.id):
            raise _refusal(job, 'its id is random, so each host would lock another name. Pass id="a-fixed-name" to add_job')
        if reason := _triggers.objection(job.trigger):
            raise _refusal(job, reason)
        if self._wants_retries and not self._timetable(job) and not _triggers.is_floating(job.trigger):
            raise _refusal(job, "attempts and retry_delay need a trigger that can be declared as a timetable. Use a plain cron trigger")
        try:
            self._guard(self._prefix + job.id)
        except InvalidArgument as error:
            raise _refusal(job, f"{error}. Shorten its id") from None

    def _on_job_change(self, event: Any) -> None:
        job = None if event.code == events.EVENT_JOB_REMOVED else self._scheduler.get_job(event.job_id, event.jobstore)
        self._update(event.jobstore, {event.job_id: job})

    def _on_store_change(self, event: Any) -> None:
        """Also finds the jobs that a persistent store has loaded."""
        alias = getattr(event, "alias", None)
        for store in {alias} if alias else {*self._scheduler._jobstores}:
            jobs = {job.id: job for job in self._scheduler.get_jobs(store)}
            self._update(store, {**dict.fromkeys(self._stores.get(store, ())), **jobs})

    def _update(self, store: str, jobs: dict[str, Any]) -> None:
        """Withdraws the timetables that no longer apply. None stands for a removed job."""
        known, outdated = self._stores.setdefault(store, {}), []
        for job_id, job in jobs.items():
            before = known.pop(job_id, None)
            if job is not None and job.executor == self._alias:
                known[job_id] = self._timetable(job)
                if before is None:
                    self._log_mistakes(job)
                try:
                    self._check(job)
                except JobRefused as error:  # a listener cannot make `add_job` fail, but this is long before the job is due
                    self._logger.error("%s", error)
            if before and before != known.get(job_id):
                outdated.append(job_id)
        self._removed_while_running.update(job_id for job_id in outdated if self._instances.get(job_id))
        self._withdraw_soon(outdated)

    def _withdraw_soon(self, job_ids: list[str]) -> None:
        """The caller may be the event loop, or hold the scheduler's locks."""
        if job_ids:
            with contextlib.suppress(RuntimeError):  # after shutdown
                self._withdrawals.submit(self._withdraw, job_ids)

    def _withdraw(self, job_ids: list[str]) -> None:
        outage = None
        for name in (self._prefix + job_id for job_id in job_ids):
            try:
                if outage:  # one timeout is enough
                    raise outage
                self._client.withdraw(name, each_host=self._each_host)
            except BatonError as error:
                outage = error if isinstance(error, Unavailable) else None
                self._logger.warning('The timetable of "%s" was not withdrawn, so its firings may count as missed: %s', name, error)

    def _guarded(self, job: Any, run_time: datetime) -> Callable[[], Any]:
        self._check(job)
        planned = _triggers.planned_time(job.trigger, run_time)
        if planned is None:
            raise _refusal(job, f"its trigger did not plan the run at {run_time}. Do not set next_run_time")
        timetable = self._timetable(job)
        if timetable:
            timetable.update(attempts=self._attempts, retry_delay=self._retry_delay)
        guard = self._guard(self._prefix + job.id, occurrence=_triggers.occurrence(job.trigger, planned), **timetable)
        guard._request.is_flexible = True
        if (timetable or self._each_host) and (following := _triggers.next_firing(job.trigger, planned)):
            guard._request.window_end = end_before(planned.timestamp(), following.timestamp())
        return functools.partial(guard(job.func), *job.args, **job.kwargs)

    def _event(self, code: int, job: Any, run_time: datetime, **fields: Any) -> Any:
        return events.JobExecutionEvent(code, job.id, job._jobstore_alias, run_time, **fields)

    def _submission_time(self) -> datetime:
        """When the scheduler began to submit the jobs that are due together. Misfires are judged by it, because asking baton delays the other jobs."""
        self._batch_began = self._batch_began or datetime.now(timezone.utc)
        return self._batch_began

    def _on_batch_end(self, event: Any) -> None:
        """The scheduler announces its submissions only after the last one."""
        self._batch_began = None

    def _due(self, job: Any, run_times: list[datetime], submitted: datetime, results: list[Any]) -> Iterator[datetime]:
        """Leaves out misfires. They take no lock, so a host that is on time can still run the firing."""
        for run_time in run_times:
            late = submitted - run_time
            if job.misfire_grace_time is not None and late.total_seconds() > job.misfire_grace_time:
                self._logger.warning('Run time of job "%s" was missed by %s', job, late)
                results.append(self._event(events.EVENT_JOB_MISSED, job, run_time))
            else:
                yield run_time

    @contextlib.contextmanager
    def _recording(self, job: Any, run_time: datetime, results: list[Any]) -> Iterator[Callable[[object], None]]:
        """Turns the value passed to the yielded function, or an exception, into the event of one run."""

        def returned(value: object) -> None:
            if not isinstance(value, Skip):
                self._logger.info('Job "%s" executed successfully', job)
            results.append(self._event(events.EVENT_JOB_EXECUTED, job, run_time, retval=value))

        try:
            yield returned
        except (Exception, SystemExit) as error:
            self._logger.exception('Job "%s" raised an exception', job)
            trace = "".join(traceback.format_tb(error.__traceback__))
            results.append(self._event(events.EVENT_JOB_ERROR, job, run_time, exception=error, traceback=trace))

    def _run(self, job: Any, run_times: list[datetime], submitted: datetime) -> list[Any]:
        results: list[Any] = []
        for run_time in self._due(job, run_times, submitted, results):
            with self._recording(job, run_time, results) as returned:
                if iscoroutinefunction_partial(job.func):
                    raise TypeError("a coroutine job needs baton_client.apscheduler.AsyncIOExecutor")
                returned(self._guarded(job, run_time)())
        return results

    def _done(self, job: Any, future: concurrent.futures.Future[list[Any]] | asyncio.Future[list[Any]]) -> None:
        if job.id in self._removed_while_running:  # this run may have declared the timetable again
            self._removed_while_running.discard(job.id)
            self._withdraw_soon([job.id])
        if future.cancelled():
            self._run_job_success(job.id, [])
        elif error := future.exception():
            self._run_job_error(job.id, error, error.__traceback__)
        else:
            self._run_job_success(job.id, future.result())


class ThreadPoolExecutor(_Executor):
    """Runs jobs in a thread pool. A long job should call `baton_client.current().check()` between steps."""

    def _do_submit_job(self, job: Any, run_times: list[datetime]) -> None:
        self._pool.submit(self._run, job, run_times, self._submission_time()).add_done_callback(functools.partial(self._done, job))


class AsyncIOExecutor(_Executor):
    """For AsyncIOScheduler. A coroutine job is cancelled when its lock is lost; other jobs run in a thread pool."""

    def start(self, scheduler: Any, alias: str) -> None:
        super().start(scheduler, alias)
        self._loop: asyncio.AbstractEventLoop = scheduler._eventloop
        self._pending: set[asyncio.Future[list[Any]]] = set()

    def shutdown(self, wait: bool = True) -> None:
        """Cancels running coroutines, like APScheduler's own executor. Waiting would block the event loop."""
        for future in self._pending:
            future.cancel()
        super().shutdown(wait=False)

    async def _run_async(self, job: Any, run_times: list[datetime], submitted: datetime) -> list[Any]:
        if not iscoroutinefunction_partial(job.func):
            return await self._loop.run_in_executor(self._pool, self._run, job, run_times, submitted)
        results: list[Any] = []
        for run_time in self._due(job, run_times, submitted, results):
            with self._recording(job, run_time, results) as returned:
                returned(await self._guarded(job, run_time)())
        return results

    def _do_submit_job(self, job: Any, run_times: list[datetime]) -> None:
        task = self._loop.create_task(self._run_async(job, run_times, self._submission_time()))
        self._pending.add(task)
        task.add_done_callback(self._pending.discard)
        task.add_done_callback(functools.partial(self._done, job))
