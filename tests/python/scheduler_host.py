"""One host with an APScheduler: scheduler_host.py threads|asyncio PREFIX LAG. It ends when its input closes.

Its clock is LAG seconds late, so that it asks for a firing after a faster host has finished it."""

import asyncio
import datetime
import json
import sys

import baton_client
import baton_client.apscheduler
from apscheduler.events import EVENT_JOB_ERROR, EVENT_JOB_EXECUTED
from apscheduler.schedulers import base
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from apscheduler.schedulers.background import BackgroundScheduler

kind, prefix, lag = sys.argv[1:]


class LateClock(datetime.datetime):
    @classmethod
    def now(cls, tz=None):
        return datetime.datetime.now(tz) - datetime.timedelta(seconds=float(lag))


def job():
    return baton_client.current().occurrence


async def async_job():
    return baton_client.current().occurrence


def report(event):
    what = "error" if event.exception else "skipped" if isinstance(event.retval, baton_client.Skip) else "ran"
    value = event.retval.code if what == "skipped" else event.retval or repr(event.exception)
    sys.stdout.write(json.dumps({"event": what, "job": event.job_id, "value": value}) + "\n")
    sys.stdout.flush()


def start(scheduler_class, executor_class, function):
    defaults = {"misfire_grace_time": None, "coalesce": False}
    scheduler = scheduler_class(executors={"default": executor_class(prefix=prefix)}, timezone="Europe/Berlin", job_defaults=defaults)
    scheduler.add_job(function, "cron", second="*", jitter=0.3, id="cron")
    scheduler.add_job(job, "interval", seconds=1, start_date="2000-01-01T00:00:00Z", id="interval")
    scheduler.add_listener(report, EVENT_JOB_EXECUTED | EVENT_JOB_ERROR)
    scheduler.start()
    return scheduler


async def main():
    scheduler = start(AsyncIOScheduler, baton_client.apscheduler.AsyncIOExecutor, async_job)
    await asyncio.to_thread(sys.stdin.read)
    scheduler.shutdown()


base.datetime = LateClock
if kind == "asyncio":
    asyncio.run(main())
else:
    running = start(BackgroundScheduler, baton_client.apscheduler.ThreadPoolExecutor, job)
    sys.stdin.read()
    running.pause()
    running.shutdown()
