"""Finds the tests of a directory, and selects and orders those of one run."""

import dataclasses
import importlib
import inspect
import pathlib

import marks

SUBSETS = ("quick", "ordinary", "extra", "sanitized", "long")
E2E = pathlib.Path(__file__).resolve().parent


@dataclasses.dataclass(frozen=True)
class Test:
    module: str
    function: str
    marks: marks.Marks
    is_e2e: bool  # of this directory, not of another suite

    @property
    def is_ordinary(self) -> bool:
        return self.is_e2e and self.marks.is_ordinary

    @property
    def name(self) -> str:
        return f"{self.module}.{self.function}"

    @property
    def title(self) -> str:
        return f"{self.module.removeprefix('test_')}: {self.function.removeprefix('test_').replace('_', ' ')}"


def discover(directory: pathlib.Path) -> list[Test]:
    """Every function test_* that a module test_*.py defines."""
    tests = []
    for path in sorted(directory.glob("test_*.py")):
        module = importlib.import_module(path.stem)
        for name, function in inspect.getmembers(module, inspect.isfunction):
            if name.startswith("test_") and function.__module__ == path.stem:
                for mark in getattr(module, "MARKS", ()):
                    mark(function)
                test = Test(path.stem, name, marks.of(function), is_e2e=directory == E2E)
                tests.append((path.stem, function.__code__.co_firstlineno, test))
    return [test for _, _, test in sorted(tests, key=lambda found: found[:2])]


def _matching(tests: list[Test], part: str) -> list[Test]:
    found = [test for test in tests if part in test.name]
    return [test for test in found if not test.marks.long] or found


def select(tests: list[Test], names: list[str], subset: str | None) -> list[Test]:
    """`names` are NAME and -NAME, and `subset` is one of SUBSETS or None, as run.sh describes them."""
    wanted = [name for name in names if not name.startswith("-")]
    unwanted = [name[1:] for name in names if name.startswith("-")]
    if subset == "long":
        tests = [test for test in tests if test.marks.long]
    elif subset == "quick":
        tests = [test for test in tests if test.marks.quick]
    elif subset == "ordinary":
        tests = [test for test in tests if test.is_ordinary]
    elif subset == "extra":
        tests = [test for test in tests if not test.is_ordinary and not test.marks.long]
    elif subset == "sanitized":
        tests = [test for test in tests if not test.marks.unsanitized and not test.marks.long]
    named = {test for part in wanted or [""] for test in _matching(tests, part)}
    return [test for test in tests if test in named and not any(part in test.name for part in unwanted)]


def batches(tests: list[Test]) -> list[list[Test]]:
    """Groups the tests that one worker runs in a row, longest batch first."""
    grouped: dict[str, list[Test]] = {}
    for test in tests:
        grouped.setdefault(test.module if test.marks.together else test.name, []).append(test)
    return sorted(grouped.values(), key=lambda batch: -sum(test.marks.seconds for test in batch))
