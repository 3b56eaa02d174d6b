"""Registers the scenarios for one language, and shares fixtures with the tests of the packages."""

import contextlib
import fcntl
import functools
import inspect
import pathlib
from collections.abc import Callable, Collection, Iterator, Sequence
from types import ModuleType

import endpoint_scenarios
import marks
import name_scenarios
import package_scenarios
import retry_scenarios
import rolling_scenarios
import scenarios
from call import Driver

HERE = pathlib.Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]
LIBRARY_SCENARIOS = (scenarios, endpoint_scenarios, name_scenarios, retry_scenarios, rolling_scenarios)
PACKAGE_SCENARIOS = (*LIBRARY_SCENARIOS, package_scenarios)


def register(module: dict, command: Callable[[], list[str]], sources: Sequence[ModuleType] = PACKAGE_SCENARIOS, without: Collection[str] = ()) -> None:
    """Defines a test in `module` for each scenario of `sources` that `without` does not name.

    `command` returns the command line of the language's driver."""
    command = functools.cache(command)

    def as_test(scenario: Callable[[Driver], str | None]) -> marks.Function:
        def test() -> str | None:
            return scenario(Driver(command()))

        test.__module__ = module["__name__"]
        return marks.takes(marks.of(scenario).seconds)(marks.long(test) if marks.of(scenario).long else test)

    for source in sources:
        for name, scenario in inspect.getmembers(source, inspect.isfunction):
            if name.startswith("test_") and scenario.__module__ == source.__name__ and name not in without:
                module[name] = as_test(scenario)


@contextlib.contextmanager
def exclusive(name: str) -> Iterator[None]:
    """One worker at a time, for what is built or installed once below build/."""
    (REPOSITORY / "build").mkdir(exist_ok=True)
    with open(REPOSITORY / "build" / f"{name}.lock", "w", encoding="ascii") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield
