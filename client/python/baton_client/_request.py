"""The arguments of `Client.lock`, validated and translated into the fields of an acquire."""

from __future__ import annotations

import contextlib
import functools
import math
import os
import re
import time
import zoneinfo
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone, tzinfo
from pathlib import Path
from typing import Literal

from ._config import seconds
from ._errors import InvalidArgument
from ._exchange import Json

FIRING = "@firing"
MAX_WAIT = 3600.0


def escape(name: str) -> str:
    """Returns the schedule id for a name, as in every baton client: "nightly backup" becomes "nightly~20backup"."""
    if not isinstance(name, str):
        raise TypeError(f"name: expected a string, got {type(name).__name__}")
    try:
        escaped = re.sub(rb"[^A-Za-z0-9._:@-]", lambda match: b"~%02X" % match[0][0], name.encode()).decode()
    except UnicodeEncodeError:
        raise InvalidArgument(f"name {name!r}: not valid Unicode") from None
    if not escaped[:1].isalnum():
        escaped = "x~~" + escaped
    if not name or len(escaped) > 256:
        raise InvalidArgument(f"name {name[:300]!r}: expected 1 to 256 characters after escaping")
    return escaped


@dataclass(frozen=True)
class EachHost:
    """How the hosts of a rolling job take turns. `each_host=True` stands for the defaults.

    Args:
        parallel: How many hosts run at a time.
        pause: The time for a host to settle before its slot goes to the next.
        on_error: With "stop", a failed or lost attempt halts the other hosts. That is the default unless `parallel` is "all".
        group: Jobs of one group share its slots, pause and halt. It is escaped like a job's name.
    """

    parallel: int | Literal["all"] = 1
    pause: float | timedelta = 0
    on_error: Literal["stop", "continue"] | None = None
    group: str | None = None

    def __post_init__(self) -> None:
        if self.parallel != "all" and not (type(self.parallel) is int and 1 <= self.parallel <= 10000):
            raise InvalidArgument(f'parallel: expected 1 to 10000 or "all", got {self.parallel!r}')
        if seconds("pause", self.pause) > 7 * 86400:
            raise InvalidArgument(f"pause: expected at most 7 days, got {self.pause!r}")
        if self.on_error not in (None, "stop", "continue"):
            raise InvalidArgument(f'on_error: expected "stop" or "continue", got {self.on_error!r}')
        if self.group is not None and not (isinstance(self.group, str) and self.group):
            raise InvalidArgument(f"group: expected a name, got {self.group!r}")


def constraints(name: str, each_host: bool | EachHost) -> Json | None:
    if each_host is False:
        return None
    each = EachHost() if each_host is True else each_host
    if not isinstance(each, EachHost):
        raise InvalidArgument(f"each_host: expected True, False or an EachHost, got {each_host!r}")
    fields: Json = {"job": escape(name), "parallel": each.parallel, "pause_ms": round(seconds("pause", each.pause) * 1000)}
    fields.update(on_error=each.on_error, group=each.group and escape(each.group))
    return {field: value for field, value in fields.items() if value is not None}


def schedule_id(name: str, holder: str, each_host: bool | EachHost) -> str:
    """The id under which this host runs the job."""
    schedule = f"{escape(name)}@{holder}" if each_host else escape(name)
    if not re.fullmatch(r"[A-Za-z0-9._:@~-]{1,256}", schedule):
        raise InvalidArgument(f"holder {holder!r} doesn't fit into the id JOB@HOLDER (at most 256 of A-Z a-z 0-9 . _ : @ ~ -): set holder or BATON_HOLDER")
    return schedule


def zone_name(zone: str | tzinfo) -> str:
    """Uses one spelling of UTC, so that hosts declare the same timetable."""
    name = str(zone).rpartition("zoneinfo/")[2].removeprefix("posix/")
    return "UTC" if name in ("Etc/UTC", "UTC0") else name


def _is_stale(name: str) -> bool:
    """In containers, cp and bind mounts replace the rules of /etc/localtime, but leave its link to Etc/UTC and /etc/timezone."""
    try:
        zone = timezone.utc if name == "UTC" else zoneinfo.ZoneInfo(name)
    except (OSError, ValueError, zoneinfo.ZoneInfoNotFoundError):
        return False  # the service checks the name
    instants = (datetime.now(timezone.utc) + timedelta(weeks=week) for week in range(53))
    return any(at.astimezone(zone).utcoffset() != at.astimezone().utcoffset() for at in instants)


def _host_zone() -> str:
    setting = os.environ.get("TZ", "/etc/localtime").removeprefix(":")
    if not setting.startswith("/"):
        return zone_name(setting or "UTC")
    if os.name == "posix" and not os.path.exists(setting):
        return "UTC"  # as in the C library
    file = os.stat(setting) if os.name == "posix" else None
    return _zone_of_file(setting, (file and (file.st_ino, file.st_ctime_ns), time.tzname, time.timezone))


@functools.lru_cache(maxsize=1)
def _zone_of_file(setting: str, version: object) -> str:
    """`version` changes with the file, and with the zone of the C library."""
    link = os.readlink(setting) if os.path.islink(setting) else setting
    names = [path for path in (setting, link, os.path.realpath(setting)) if "zoneinfo/" in path]
    with contextlib.suppress(OSError):
        names += Path("/etc/timezone").read_text("utf-8").split()[:1]
    for name in map(zone_name, [*names, "UTC"]):
        if not _is_stale(name):
            return name
    raise InvalidArgument("this host's time zone has no IANA name: pass timezone=")


def timetable(
    cron: str | None,
    every: float | timedelta | None,
    zone: str | tzinfo | None,
    *,
    attempts: int | None,
    window: float | timedelta | None,
    retry_delay: float | timedelta | None,
) -> Json | None:
    if attempts is not None and (not isinstance(attempts, int) or attempts < 1):
        raise InvalidArgument(f"attempts: expected a whole number of at least 1, got {attempts!r}")
    if cron is None and every is None:
        if zone is not None or attempts not in (None, 1) or window or retry_delay:
            raise InvalidArgument("timezone, attempts, window and retry_delay need cron or every")
        return None
    if cron is not None and every is not None:
        raise InvalidArgument("give cron or every, not both")
    if cron is not None and zone is None and not re.match(r"\s*((CRON_)?TZ=|@every\s*\S+\s*$)", cron):
        zone = _host_zone()
    fields: Json = {"cron": cron, "timezone": None if zone is None else zone_name(zone), "max_attempts": attempts}
    for name, value in (("every", every), ("window", window), ("retry_delay", retry_delay)):
        fields[f"{name}_ms"] = None if value is None else round(seconds(name, value) * 1000)
    return {name: value for name, value in fields.items() if value is not None}


def _occurrence(value: str | datetime) -> str:
    if isinstance(value, datetime):
        if value.utcoffset() is None:
            raise InvalidArgument("occurrence: a datetime needs a time zone")
        return value.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")
    if not re.fullmatch(r"[!-~]{1,128}|\d{4}[ -~]{0,124}", value):
        raise InvalidArgument(f"occurrence {value!r}: expected an instant, or 1 to 128 printable ASCII characters without spaces")
    return value


def instant(text: str | None) -> float | None:
    """Seconds since 1970, or None unless the text is a time with an offset."""
    try:
        parsed = datetime.fromisoformat((text or "").replace("Z", "+00:00"))
    except ValueError:
        return None
    return None if parsed.tzinfo is None else parsed.timestamp()


def end_before(planned: float, following: float) -> float:
    """When asking for a firing ends: a little before the next, which a scheduler may drop while this call is active."""
    early = following - min(1.0, (following - planned) / 10)
    return early if early > time.time() else following


class Request:
    def __init__(
        self,
        schedule: str,
        timetable: Json | None,
        occurrence: str | datetime | None,
        *,
        ttl: float | timedelta | None,
        wait: float | timedelta | None,
        standby: bool | None,
        constraints: Json | None,
    ) -> None:
        self.schedule = schedule
        self.constraints = constraints
        self.timetable = timetable
        self.occurrence = _occurrence(occurrence) if occurrence is not None else FIRING if timetable else None
        self.ttl_ms = None if ttl is None else round(seconds("ttl", ttl) * 1000)
        if self.ttl_ms is not None and self.ttl_ms < 1000:
            raise InvalidArgument(f"ttl: expected at least 1 second, got {ttl!r}")
        self.metadata: Json | None = None
        self.is_flexible = False  # if set, the service's objection to the TTL or the timetable is a warning, and the function runs
        default_wait = MAX_WAIT if constraints and not timetable else 0  # with a timetable, the firing's window limits the wait for a turn
        self.wait = default_wait if wait is None else seconds("wait", wait)
        if self.wait > MAX_WAIT:
            raise InvalidArgument(f"wait: expected at most 3600 seconds, got {wait!r}")
        fields = timetable or {}
        self.standby = fields.get("max_attempts", 1) > 1 if standby is None else standby
        self.waits_if_blocked: bool = self.standby and fields.get("max_attempts", 1) > 1
        self.window: float | None = fields["window_ms"] / 1000 if "window_ms" in fields else None
        self.standby_limit = min(MAX_WAIT, self.window or MAX_WAIT)
        # In seconds since 1970. The service checks the window only of the firings that it names itself.
        self.planned = instant(self.occurrence) if timetable else None
        self.window_end = self.planned + self.window if self.planned and self.window else math.inf
