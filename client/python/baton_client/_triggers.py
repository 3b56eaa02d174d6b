"""What an APScheduler 3 trigger means on every host: the planned time of a run, and the equivalent timetable."""

from __future__ import annotations

import copy
import re
from datetime import datetime, timedelta, timezone
from typing import Any

from apscheduler.triggers.combining import AndTrigger, OrTrigger
from apscheduler.triggers.cron import CronTrigger
from apscheduler.triggers.date import DateTrigger
from apscheduler.triggers.interval import IntervalTrigger

from ._request import zone_name

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
WEEKDAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")


def _is_cron(trigger: Any) -> bool:
    return all(map(_is_cron, trigger.triggers)) if isinstance(trigger, (AndTrigger, OrTrigger)) else isinstance(trigger, CronTrigger)


def _is_aligned(trigger: Any) -> bool:
    return not (trigger.start_date - EPOCH) % trigger.interval


def objection(trigger: Any) -> str | None:
    """Says why hosts would disagree on the trigger's firings, and what to do."""
    if isinstance(trigger, IntervalTrigger):
        start = trigger.start_date
        if start.microsecond or (start.second and not _is_aligned(trigger)):
            return 'its interval counts from when this process added it. Pass start_date="2000-01-01T00:00:00Z", or use a cron trigger'
    elif isinstance(trigger, DateTrigger):
        if trigger.run_date.microsecond:
            return "its run_date comes from this host's clock. Pass a fixed run_date in whole seconds"
    elif not _is_cron(trigger):
        return "only cron, interval and date triggers, and combinations of cron triggers, are supported. Use one of these"
    return None


def _without_jitter(trigger: Any) -> tuple[Any, float]:
    """Returns a copy without jitter, and the most that jitter can add."""
    plain = copy.copy(trigger)
    plain.jitter, most = None, trigger.jitter or 0
    if not isinstance(trigger, CronTrigger):
        parts = [_without_jitter(part) for part in trigger.triggers]
        plain.triggers = [part for part, _ in parts]
        most += max(jitter for _, jitter in parts)
    return plain, most


def planned_time(trigger: Any, run_time: datetime) -> datetime | None:
    """The firing that a run belongs to, or None if the trigger did not plan the run."""
    run_time = run_time.astimezone(timezone.utc)
    if isinstance(trigger, DateTrigger):
        return run_time if run_time == trigger.run_date.astimezone(timezone.utc) else None
    if isinstance(trigger, IntervalTrigger):  # its jitter accumulates, so a run belongs to the period that it falls into
        offset: timedelta = (run_time - trigger.start_date) % trigger.interval
        return run_time - offset
    plain, jitter = _without_jitter(trigger)
    planned, since = None, run_time - timedelta(seconds=jitter)
    while (firing := plain.get_next_fire_time(None, since)) and since <= firing.astimezone(timezone.utc) <= run_time:
        planned = firing.astimezone(timezone.utc)
        since = planned + timedelta(seconds=1)
    return planned


def next_firing(trigger: Any, planned: datetime) -> datetime | None:
    """The first firing after `planned`, for a trigger that has a timetable."""
    if isinstance(trigger, IntervalTrigger):
        interval: timedelta = trigger.interval
        return planned + interval
    firing: datetime | None = _without_jitter(trigger)[0].get_next_fire_time(None, planned + timedelta(seconds=1))
    return firing


def timetable(trigger: Any) -> dict[str, Any]:
    """The arguments of `Client.lock` that declare the same firings, or none if no timetable can."""
    if not isinstance(trigger, (CronTrigger, IntervalTrigger)) or trigger.end_date:
        return {}
    if isinstance(trigger, IntervalTrigger):
        exact = _is_aligned(trigger) and not trigger.jitter and not trigger.interval.microseconds and trigger.interval.days <= 365
        return {"every": trigger.interval} if exact else {}
    fields = {field.name: field for field in trigger.fields}
    text = {name: str(field) for name, field in fields.items()}
    zone = getattr(trigger.timezone, "key", None) or getattr(trigger.timezone, "zone", None) or str(trigger.timezone)
    if text["year"] != "*" or text["week"] != "*" or not re.fullmatch(r"UTC|\w+(/[\w+-]+)+", zone):
        return {}
    if not re.fullmatch(r"[\d*/,-]+|last", text["day"]):
        return {}
    if text["day_of_week"] != "*":
        if text["day"] != "*":  # APScheduler requires both days to match, and cron either
            return {}
        week = [datetime(2024, 1, 1 + day) for day in range(7)]  # from Monday, which APScheduler counts as 0
        text["day_of_week"] = ",".join(WEEKDAYS[day] for day in range(7) if fields["day_of_week"].get_next_value(week[day]) == day)
    parts = [text[name].replace("last", "L") for name in ("second", "minute", "hour", "day", "month", "day_of_week")]
    cron = " ".join(parts).removeprefix("0 ")
    return {"cron": cron, "timezone": zone_name(zone)} if len(cron) <= 256 else {}
