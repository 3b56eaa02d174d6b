#!/usr/bin/env python3
"""Checks that each limit in server/base/limits.h says what happens past it, that tests/limits.txt names an existing test for it,
and that the docs and OpenAPI have the right values, and between them every limit that refuses a request or stops a node.

In the docs, a value is followed by the name of its limit in a comment: `1 GiB<!--LIMIT_STATE_BYTES-->`.
For OpenAPI, tests/checks/limits_in_openapi.txt says where each value stands.
"""

import pathlib
import re
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
PAGES = [TOP / "docs" / page for page in ("reference/limits.md", "reference/metrics.md", "reference/settings.md", "internals/limits.md")]
PLACES = TOP / "tests/checks/limits_in_openapi.txt"
DEFINE = re.compile(r"^#define (LIMIT_[A-Z0-9_]+) +(.+)$")
UNITS = {"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": 1, "s": 1000, "hour": 3_600_000, "days": 86_400_000}
VALUE = rf"(\d+(?:,\d{{3}})*)(?: ({'|'.join(UNITS)})\b)?"
STATED = re.compile(rf"{VALUE}<!--(LIMIT_\w+)-->")

REFUSAL = re.compile(r"Past it: .*\b([45]\d\d|exit 6\d)\b")


def fail(message):
    sys.exit(f"limits.py: {message}")


def value_of(expression, known):
    for name in sorted(known, key=len, reverse=True):
        expression = expression.replace(name, str(known[name]))
    expression = re.sub(r"(\d)(ull|u)\b", r"\1", expression)
    if not re.fullmatch(r"[0-9 ()*+<-]+", expression):
        fail(f"can't compute {expression}")
    return eval(expression, {"__builtins__": {}})  # digits and operators only, see above


def limits():
    """{name: value}, and the names of the limits that refuse something"""
    comment, known, refusing = [], {}, set()
    inside = False
    for line in (TOP / "server/base/limits.h").read_text(encoding="utf-8").splitlines():
        if line.startswith("/*") or inside:
            comment = ([] if not inside else comment) + [line.strip("/* ").rstrip()]
            inside = not line.endswith("*/")
        elif define := DEFINE.match(line):
            text = " ".join(part for part in comment if part)
            if not re.fullmatch(r".+ Past it: .+", text):
                fail(f"{define[1]} has no 'Past it:'")
            if REFUSAL.search(text):
                refusing.add(define[1])
            known[define[1]] = value_of(define[2], known)
            comment = []
    return known, refusing


def check_tests(names):
    """Every bound has one, and every test exists."""
    found = set()
    for line in (TOP / "tests/limits.txt").read_text(encoding="utf-8").splitlines():
        if not line or line.startswith("#"):
            continue
        name, path, test = line.split()
        if name not in names:
            fail(f"tests/limits.txt: there is no {name}")
        if not re.search(rf"\b{re.escape(test)}\b", (TOP / path).read_text(encoding="utf-8")):
            fail(f"{path} has no {test}")
        found.add(name)
    for name in names:
        if name not in found:
            fail(f"tests/limits.txt names no test that reaches {name}")


def stated_in_page(page: pathlib.Path) -> list[tuple[str, str, str]]:
    """The number, unit and limit of each value."""
    text = page.read_text(encoding="utf-8")
    stated = STATED.findall(text)
    if not stated or len(stated) != text.count("<!--"):
        fail(f"{page}: each comment must name a limit and directly follow its value, in one of the units {', '.join(UNITS)}")
    return stated


def stated_in_openapi() -> list[tuple[str, str, str]]:
    """The number, unit and limit of each value."""
    text = " ".join((TOP / "openapi/baton.yaml").read_text(encoding="utf-8").split())
    stated = []
    for line in PLACES.read_text(encoding="utf-8").splitlines():
        if not line or line.startswith("#"):
            continue
        name, place = line.split(maxsplit=1)
        found = re.search(".*?".join(re.escape(part) for part in place.split(" … ")) + " " + VALUE, text)
        if not found:
            fail(f"openapi/baton.yaml has no value for {name} after {place!r}")
        stated.append((found[1], found[2] or "", name))
    return stated


def check_values(values: dict[str, int], refusing: set[str]) -> None:
    files = {str(page): stated_in_page(page) for page in PAGES} | {"openapi/baton.yaml": stated_in_openapi()}
    for file, stated in files.items():
        for number, unit, name in stated:
            if int(number.replace(",", "")) * UNITS.get(unit, 1) != values.get(name):
                fail(f"{file} has {number} {unit} for {name}, but limits.h has {values.get(name)}")
    if missing := refusing - {name for stated in files.values() for _, _, name in stated}:
        fail(f"neither {PAGES[0]} nor {PLACES} has {', '.join(sorted(missing))}")


def main():
    values, refusing = limits()
    check_tests(values)
    check_values(values, refusing)


if __name__ == "__main__":
    main()
