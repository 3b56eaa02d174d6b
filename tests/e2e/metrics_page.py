"""The lists of docs/reference/metrics.md, which tests compare with what the programs export."""

import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/metrics.md"
METRIC = re.compile(r"[*,] `((?:baton|process)_\w+)(?:\{([\w,]+)\})?`(?: \((histogram)\))?")

NODE, LEADER, AGENT = "Every node", "The leader", "Agents"  # the page's headings


def _rows(headings: tuple[str, ...]) -> list[tuple[str, str, str]]:
    sections = dict(part.split("\n", 1) for part in PAGE.read_text(encoding="utf-8").split("\n## "))
    found = [metric for heading in headings for metric in METRIC.findall(sections[heading])]
    return [(name, names, mark or ("counter" if name.endswith("_total") else "gauge")) for name, names, mark in found]


def types(*headings: str) -> set[tuple[str, str]]:
    """Each metric under these headings, with its type."""
    return {(name, kind) for name, _, kind in _rows(headings)}


def labels(*headings: str) -> set[tuple[str, str]]:
    """Each metric under these headings, with each of its labels."""
    return {(name, label) for name, names, _ in _rows(headings) for label in names.split(",") if label}
