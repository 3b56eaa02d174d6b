"""Translates a schedule of Celery beat into a timetable, so that it is written only once.

    @app.task(ignore_result=True)
    @client.lock("report", **baton_client.celery.timetable(app, schedule))
    def report(): ...
"""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Any

from celery import schedules, signals

from ._errors import InvalidArgument

__all__ = ["timetable"]

MAX_PERIOD = timedelta(days=366)

_periods: set[timedelta] = set()  # of the intervals that have become timetables


def _refusal(schedule: object, reason: str) -> InvalidArgument:
    return InvalidArgument(f"the schedule {schedule!r} has no timetable: {reason}")


def _field(values: set[int], least: int, most: int) -> str:
    """Writes consecutive values as a range, which keeps an expression within the service's limit."""
    if values >= set(range(least, most + 1)):
        return "*"
    firsts = [value for value in sorted(values) if value - 1 not in values]
    lasts = [value for value in sorted(values) if value + 1 not in values]
    return ",".join(str(first) if first == last else f"{first}-{last}" for first, last in zip(firsts, lasts))


def _cron(schedule: Any) -> str:
    day, weekday = _field(schedule.day_of_month, 1, 31), _field(schedule.day_of_week, 0, 6)
    if "*" not in (day, weekday):
        raise _refusal(schedule, "Celery requires both day fields to match, and cron either. Restrict one, and test the other in the task")
    cron = " ".join((_field(schedule.minute, 0, 59), _field(schedule.hour, 0, 23), day, _field(schedule.month_of_year, 1, 12), weekday))
    if len(cron) > 256:
        raise _refusal(schedule, "its cron expression has more than 256 characters. Split it into two tasks")
    return cron


def _align_intervals(**_: object) -> None:
    """Makes beat count `_periods` from 1970, as a timetable does. Counted from beat's start, a short delay could move a task into the next firing.

    It changes the class, because a scheduler with a database, such as django-celery-beat, keeps making new schedule objects."""
    plain_estimate, plain_is_due = schedules.schedule.remaining_estimate, schedules.schedule.is_due

    def is_aligned(interval: Any) -> bool:
        return type(interval) is schedules.schedule and interval.run_every in _periods

    def remaining_estimate(interval: Any, last_run_at: datetime) -> Any:
        if not is_aligned(interval):
            return plain_estimate(interval, last_run_at)
        last, now = (interval.maybe_make_aware(at).timestamp() for at in (last_run_at, interval.now()))
        return timedelta(seconds=last - last % interval.seconds + interval.seconds - now)

    def is_due(interval: Any, last_run_at: datetime) -> Any:
        state = plain_is_due(interval, last_run_at)
        return state._replace(next=interval.remaining_estimate(interval.now()).total_seconds()) if state.is_due and is_aligned(interval) else state

    schedules.schedule.remaining_estimate, schedules.schedule.is_due = remaining_estimate, is_due


signals.beat_init.connect(_align_intervals)


def timetable(app: Any, schedule: object) -> dict[str, Any]:
    """Returns the arguments of `Client.lock` for a crontab or an interval, in the time zone that `app` has now.

    A beat process that has made this call sends all tasks with that interval at the timetable's firings.
    Raises InvalidArgument for a schedule whose firings the service cannot name."""
    entry = schedules.maybe_schedule(schedule)
    if type(entry) not in (schedules.crontab, schedules.schedule) or entry.nowfun:
        raise _refusal(schedule, "use a plain crontab or an interval, or name each firing with occurrence=")
    if isinstance(entry, schedules.crontab):
        return {"cron": _cron(entry), "timezone": app.conf.timezone or ("UTC" if app.conf.enable_utc else None)}
    if entry.run_every.microseconds or not timedelta(0) < entry.run_every <= MAX_PERIOD:
        raise _refusal(schedule, "use an interval of whole seconds, up to 366 days")
    _periods.add(entry.run_every)
    return {"every": entry.run_every}
