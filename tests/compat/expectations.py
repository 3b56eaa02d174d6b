"""Checks the list in expected_failures.toml, and judges a test's result by it."""

import re
from typing import Any

# Each kind of entry, and the key that justifies it.
KINDS = {"corrected": "changelog", "reworded": "changelog", "internal": "reason"}

Entries = dict[str, list[dict[str, Any]]]


def plain(markdown: str) -> str:
    """The text in one line, without the targets of links."""
    return " ".join(re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", markdown).split())


def changes_since(changelog: str, version: str) -> str:
    return plain(re.split(rf"^## {re.escape(version)}\b", changelog, flags=re.MULTILINE)[0])


def listed(entries: Entries) -> dict[str, bool]:
    """Each listed test, and whether it may also pass."""
    return {name: entry.get("sometimes", False) for group in entries.values() for entry in group for name in entry.get("tests", [])}


def problems(entries: Entries, known: list[str], changes: str) -> list[str]:
    """What is wrong with the list, given the names of the release's tests and the changelog since that release."""
    found = [f"{name} is not a selected test of the release" for name in listed(entries) if name not in known]
    for kind, group in entries.items():
        if kind not in KINDS:
            found.append(f"[[{kind}]] is none of {', '.join(KINDS)}")
            continue
        for entry in group:
            if entry.keys() - {"sometimes"} != {KINDS[kind], "tests"} or not all(entry.values()):
                found.append(f"each [[{kind}]] needs exactly `{KINDS[kind]}` and `tests`: {entry}")
            elif "changelog" in entry and plain(entry["changelog"]) not in changes:
                found.append(f"CHANGELOG.md lacks this text above the release: {entry['changelog']}")
    return found


def judge(name: str, verdict: str, listed: dict[str, bool]) -> tuple[str, str]:
    """Turns the verdict of the release's runner (ok, FAILED or skip) into that of this step, and a remark."""
    if name in listed and verdict == "FAILED":
        return "ok", "fails as listed"
    if name in listed and verdict == "ok" and not listed[name]:
        return "FAILED", "passes, so remove it from expected_failures.toml"
    return verdict, ""
