"""Marks that tell the runner when and how to run a test.

    @marks.root
    @marks.takes(20)
    def test_something(): ...

    MARKS = (marks.long, marks.alone)  # at the top of a module: for all of its tests
"""

import dataclasses
import pathlib
import re
from collections.abc import Callable

Function = Callable[[], str | None]
Mark = Callable[[Function], Function]

SLOW_SECONDS = 10
CAP_NET_ADMIN = 1 << 12
CAP_SYS_ADMIN = 1 << 21


@dataclasses.dataclass(frozen=True)
class Marks:
    root: bool = False
    old_release: bool = False
    other_programs: bool = False
    alone: bool = False
    long: bool = False
    quick: bool = False
    unsanitized: bool = False
    together: bool = False
    seconds: float = 1

    @property
    def is_ordinary(self) -> bool:
        """Whether --ordinary, and so the README's test command, has the test."""
        needs_more = self.root or self.old_release or self.other_programs
        return not (needs_more or self.alone or self.long or self.seconds >= SLOW_SECONDS)


class Skip(Exception):
    """The test cannot run on this machine. The message says why."""


class Unmarked(Exception):
    """An ordinary test needs what only other tests may need."""


_marks: dict[Function, Marks] = {}
is_ordinary_running = False  # set by worker.py for each test


def of(function: Function) -> Marks:
    return _marks.get(function, Marks())


def _mark(change: Callable[[Marks], Marks]) -> Mark:
    def decorate(function: Function) -> Function:
        _marks[function] = change(of(function))
        return function

    return decorate


# Skipped without root.
root = _mark(lambda marks: dataclasses.replace(marks, root=True))
# Builds the last release from the repository's history, and runs it.
old_release = _mark(lambda marks: dataclasses.replace(marks, old_release=True))
# Runs a program that is not in the group `ordinary` of tests/deps.sh, such as a proxy, a mail system or another language.
other_programs = _mark(lambda marks: dataclasses.replace(marks, other_programs=True))
# Runs while no other test does. Every second of it adds to the suite's time, so prefer to measure CPU time or to count.
alone = _mark(lambda marks: dataclasses.replace(marks, alone=True))
# Runs only with --long, or by a name that matches no other kind of test.
long = _mark(lambda marks: dataclasses.replace(marks, long=True))
# Part of --quick: takes a second or two, needs no root and no network, and builds nothing.
quick = _mark(lambda marks: dataclasses.replace(marks, quick=True))
# Left out of --sanitized: measures memory or speed, repeats one code path many times, or mostly runs other programs.
unsanitized = _mark(lambda marks: dataclasses.replace(marks, unsanitized=True))
# The tests of a module that have this mark run in one worker, in order, so that they can share an expensive fixture.
together = _mark(lambda marks: dataclasses.replace(marks, together=True))


def takes(seconds: float) -> Mark:
    """A rough duration, for tests of 10 s or more: they are not ordinary, and the longest start first. It is not a limit."""
    return _mark(lambda marks: dataclasses.replace(marks, seconds=seconds))


def refuse_if_ordinary(mark: str) -> None:
    """Called where a test uses what `mark` stands for, so that a missing mark shows on every machine."""
    if is_ordinary_running:
        raise Unmarked(f"this test needs @marks.{mark}")


def has_root() -> bool:
    """Whether this process may mount and make networks, which root in a container often may not."""
    status = pathlib.Path("/proc/self/status").read_text(encoding="utf-8")
    effective = int(re.findall(r"^CapEff:\s*(\w+)$", status, re.MULTILINE)[0], 16)
    return bool(effective & CAP_SYS_ADMIN and effective & CAP_NET_ADMIN)


def require_root() -> None:
    """Skips the running test without root."""
    refuse_if_ordinary("root")
    if not has_root():
        raise Skip("needs root")
