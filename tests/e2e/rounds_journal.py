"""What happened in test_rounds.py: the runs, as the jobs wrote them into one file, and what the test did meanwhile."""

import collections
import dataclasses
import pathlib

from fleet_journal import Fault, boot_time
from fleet_ledger import seconds_of
from harness import check
from rounds_plan import CANARY, OFFSETS_S

Span = tuple[float, float]


@dataclasses.dataclass
class Run:
    token: int
    schedule: str
    occurrence: str
    host: str
    started: float
    last_seen: float
    is_held: bool = False
    code: int | None = None  # None: it did not reach its end


class Journal:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.path.touch()
        self.runs: dict[int, Run] = {}  # by token
        self.canaries: dict[str, list[Span]] = collections.defaultdict(list)  # by host: from coming due to running
        self.faults: list[Fault] = []
        self.resumes: dict[str, list[Span]] = collections.defaultdict(list)  # by job: from request to response
        self.position = 0
        self.booted = min(boot_time() for _ in range(3))

    def update(self) -> list[Run]:
        with open(self.path, "rb") as file:
            file.seek(self.position)
            text, newline, _ = file.read().rpartition(b"\n")
        self.position += len(text + newline)
        for uptime, schedule, occurrence, host, number, kind, *code in map(str.split, text.decode().splitlines()):
            at, token = self.booted + float(uptime), int(number)
            if schedule.startswith(CANARY):
                self.canaries[host].append((seconds_of(occurrence) - OFFSETS_S[host], at))
            elif kind == "start":
                check(token not in self.runs, f"{schedule} {occurrence} started twice under token {token}")
                self.runs[token] = Run(token, schedule, occurrence, host, at, at)
            else:
                run = self.runs[token]
                run.last_seen, run.is_held, run.code = at, run.is_held or kind == "held", int(code[0]) if code else None
        return list(self.runs.values())
