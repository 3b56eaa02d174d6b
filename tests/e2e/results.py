"""What a worker reports to the runner."""

import dataclasses
import enum


class Verdict(enum.Enum):
    PASSED = "ok"
    FAILED = "FAILED"
    SKIPPED = "skip"


@dataclasses.dataclass(frozen=True)
class Result:
    """Of one test."""

    verdict: Verdict
    note: str
    seconds: float = 0
    cpu_seconds: float = 0


@dataclasses.dataclass(frozen=True)
class Summary:
    """Of one worker, after its last test."""

    problems: list[str]  # processes that ended badly or were left behind
    unseen: set[str]  # what openapi/baton.yaml describes and none of this worker's tests saw
