"""What really happened in a fleet: the runs, as the jobs wrote them into a file, and what the test did meanwhile."""

import collections
import dataclasses
import pathlib
import time

from harness import check


def job_line(revision, seconds):
    """Appends a "start" and an "end" line to $JOURNAL. A host that has a file for the job in $FAILURES runs that instead of the sleep.
    The times are the machine's uptime, since the hosts' clocks differ."""
    return f"""note() {{
    read -r uptime _ </proc/uptime; echo "$uptime $BATON_SCHEDULE $BATON_OCCURRENCE $BATON_HOLDER $BATON_TOKEN $*" >>"$JOURNAL"
}}
note start {revision} "$REVISION"
if [ -e "$FAILURES/$BATON_SCHEDULE" ]; then . "$FAILURES/$BATON_SCHEDULE"; else sleep {seconds}; fi
code=$?; note end $code; exit $code
"""


def boot_time():
    uptime = pathlib.Path("/proc/uptime").read_text(encoding="ascii").split()[0]
    return time.time() - float(uptime)


@dataclasses.dataclass
class Run:
    holder: str
    started: float
    line_revision: int
    variable_revision: int
    ended: float | None = None
    code: int | None = None


@dataclasses.dataclass(frozen=True)
class Fault:
    kind: str
    host: str | None  # None: the service
    began: float
    ended: float


@dataclasses.dataclass(frozen=True)
class Edit:
    host: str
    revision: int
    began: float
    ended: float


class Journal:
    def __init__(self, path):
        self.path = path
        self.path.touch()
        self.runs = collections.defaultdict(dict)  # (schedule, occurrence) to token to Run
        self.faults = []
        self.edits = []
        self.triggers = []  # (schedule, occurrence)
        self.last_starts = {}  # by host
        self.position = 0
        self.booted = min(boot_time() for _ in range(3))

    def update(self):
        with open(self.path, "rb") as file:
            file.seek(self.position)
            text, newline, _ = file.read().rpartition(b"\n")
        self.position += len(text + newline)
        for uptime, schedule, occurrence, holder, token, kind, *numbers in map(str.split, text.decode().splitlines()):
            at, runs = self.booted + float(uptime), self.runs[schedule, occurrence]
            if kind == "start":
                check(int(token) not in runs, f"{schedule} {occurrence} started twice under token {token}")
                runs[int(token)] = Run(holder, at, *map(int, numbers))
                self.last_starts[holder] = at
            else:
                runs[int(token)].ended, runs[int(token)].code = at, int(numbers[0])

    def is_busy(self, host):
        """It has just started a job."""
        return self.last_starts.get(host, 0) > time.time() - 0.4
