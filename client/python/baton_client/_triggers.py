"""What an APScheduler 3 trigger means on every host: the planned time of a run, and the equivalent timetable."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from typing import Any

from apscheduler.triggers.combining import AndTrigger, OrTrigger
from apscheduler.triggers.cron import CronTrigger
from apscheduler.triggers.date import DateTrigger
from apscheduler.triggers.interval import IntervalTrigger

from ._request import zone_name

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
SECOND, DAY = timedelta(seconds=1), timedelta(days=1)
WEEKDAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")


def _is_cron(trigger: Any) -> bool:
    return all(map(_is_cron, trigger.triggers)) if isinstance(trigger, (AndTrigger, OrTrigger)) else isinstance(trigger, CronTrigger)


def _is_aligned(trigger: Any) -> bool:
    return not (trigger.start_date - EPOCH) % trigger.interval


def is_floating(trigger: Any) -> bool:
    """Whether this is an interval whose start looks like a reading of this host's clock, as it does without `start_date`.

    Each host then plans other times, so a firing is named after its period, counted from 1970."""
    if not isinstance(trigger, IntervalTrigger):
        return False
    return bool(trigger.start_date.microsecond or trigger.start_date.second) and not _is_aligned(trigger)


def objection(trigger: Any) -> str | None:
    """Says why hosts would disagree on the trigger's firings, and what to do."""
    if isinstance(trigger, DateTrigger):
        if trigger.run_date.microsecond:
            return "its run_date comes from this host's clock. Pass a fixed run_date in whole seconds"
    elif not isinstance(trigger, IntervalTrigger) and not _is_cron(trigger):
        return "only cron, interval and date triggers, and combinations of cron triggers, are supported. Use one of these"
    return None


def _without_jitter(trigger: Any) -> Any:
    plain = copy.copy(trigger)
    plain.jitter = None
    return plain


def _most_jitter(trigger: Any) -> float:
    return (trigger.jitter or 0) + max(map(_most_jitter, getattr(trigger, "triggers", ())), default=0)


def _offset(trigger: Any, at: datetime) -> timedelta:
    return at.astimezone(trigger.timezone).utcoffset() or timedelta(0)


def _shifts(trigger: Any, since: datetime, until: datetime) -> set[timedelta]:
    """How far the clocks of a trigger's zones moved forward."""
    if isinstance(trigger, CronTrigger):
        return {_offset(trigger, until) - _offset(trigger, since)}
    return {shift for part in trigger.triggers for shift in _shifts(part, since, until)}


def _matches(trigger: Any, offset: timedelta, since: datetime, until: datetime) -> Iterator[datetime]:
    """The instants at which a clock with a fixed offset matches the fields of a cron trigger."""
    plain = _without_jitter(trigger)
    plain.timezone = timezone(offset)
    while (match := plain.get_next_fire_time(None, since)) and since <= match <= until:
        yield match.astimezone(timezone.utc)
        since = match + SECOND


def _cron_firings(trigger: Any, since: datetime, until: datetime) -> set[datetime]:
    """APScheduler runs a time that the clock skips by the old offset: 02:30 at 03:30. Asked at 03:30, it does not find that firing."""
    if not isinstance(trigger, CronTrigger):
        parts = [_cron_firings(part, since, until) for part in trigger.triggers]
        return set.intersection(*parts) if isinstance(trigger, AndTrigger) else set.union(*parts)
    firings = set()
    for offset in {_offset(trigger, at) for at in (since - DAY, since, until)}:
        for match in _matches(trigger, offset, since, until):
            shift = _offset(trigger, match) - offset
            if not shift or (shift > timedelta(0) and _offset(trigger, match - shift) == offset):
                firings.add(match)
    return firings


def _interval_firing(trigger: Any, run_time: datetime) -> datetime:
    """Jitter accumulates, so a run belongs to the period that it falls into.

    The trigger finds the periods, because some versions of APScheduler count them by the local clock."""
    plain = _without_jitter(trigger)
    plain.end_date = None
    planned: datetime = run_time - (run_time - trigger.start_date) % trigger.interval
    if trigger.start_date.utcoffset() == run_time.astimezone(trigger.start_date.tzinfo).utcoffset():
        return planned
    firing = plain.get_next_fire_time(None, (run_time - trigger.interval).astimezone(trigger.timezone))
    while firing <= run_time:
        planned, firing = firing.astimezone(timezone.utc), plain.get_next_fire_time(firing, firing)
    return planned


def planned_time(trigger: Any, run_time: datetime) -> datetime | None:
    """The firing that a run belongs to, or None if the trigger did not plan the run."""
    run_time = run_time.astimezone(timezone.utc)
    if isinstance(trigger, DateTrigger):
        return run_time if run_time == trigger.run_date.astimezone(timezone.utc) else None
    if is_floating(trigger):
        return run_time
    if isinstance(trigger, IntervalTrigger):
        return _interval_firing(trigger, run_time)
    since = run_time - timedelta(seconds=_most_jitter(trigger))
    firings = _cron_firings(trigger, since, run_time)
    if not firings and since < run_time:  # jitter is added to the local time, so a clock change moves the run
        for shift in _shifts(trigger, since - DAY, run_time):
            firings |= _cron_firings(trigger, since + shift, run_time + shift)
    return max(firings, default=None)


def _first_pass(trigger: Any, planned: datetime) -> datetime:
    """Of a time that the clock shows twice, a timetable has only the first, unless it matches all hours."""
    if not isinstance(trigger, CronTrigger):
        passes = [_first_pass(part, planned) for part in trigger.triggers if _cron_firings(part, planned, planned)]
        return (min if isinstance(trigger, AndTrigger) else max)(passes, default=planned)
    old, new = _offset(trigger, planned - DAY), _offset(trigger, planned)
    first = planned - (old - new)
    if new >= old or _offset(trigger, first) != old:
        return planned
    hours = next(field for field in trigger.fields if field.name == "hour")
    return planned if all(hours.get_next_value(EPOCH.replace(hour=hour)) == hour for hour in range(24)) else first


def occurrence(trigger: Any, planned: datetime) -> datetime:
    """The service's name for a firing. It plans the first time that the clock skips at the moment of the change."""
    if is_floating(trigger):
        period_start: datetime = planned - (planned - EPOCH) % trigger.interval
        return period_start
    if not isinstance(trigger, CronTrigger):
        return _first_pass(trigger, planned) if _is_cron(trigger) else planned
    old, new = _offset(trigger, planned - DAY), _offset(trigger, planned)
    if new <= old or _offset(trigger, planned - (new - old)) != old or any(_matches(trigger, new, planned, planned)):
        return _first_pass(trigger, planned)
    change = planned
    while _offset(trigger, change - SECOND) == new:
        change -= SECOND
    return planned if _cron_firings(trigger, change, planned - SECOND) else change


def next_firing(trigger: Any, planned: datetime) -> datetime | None:
    """The first firing after `planned`, for a trigger that has a timetable."""
    if isinstance(trigger, IntervalTrigger):
        interval: timedelta = trigger.interval
        return planned + interval
    firing: datetime | None = _without_jitter(trigger).get_next_fire_time(None, planned + SECOND)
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
