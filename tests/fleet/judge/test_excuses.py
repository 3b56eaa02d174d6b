#!/usr/bin/env python3
"""Checks that the judge uses exactly the excuses of excuses.txt, and that the manual states those which quote it."""

import re
import sys
from pathlib import Path

here = Path(__file__).resolve().parent
PAGES = ("reference/edge-cases.md", "internals/edge-cases.md", "reference/guarantees.md", "reference/status.md")
ENTRY = re.compile(r"^([a-z-]+) +(.+)$", re.MULTILINE)
markdown = " ".join((here.parents[2] / "docs" / page).read_text() for page in PAGES)
manual = " ".join(re.sub(r"\]\([^)]*\)|[\[*]", "", markdown).split())  # without links and emphasis
excuses = (here / "excuses.txt").read_text()
listed = dict(ENTRY.findall(excuses))
quoted = dict(ENTRY.findall(excuses.partition("# ---- What the judge can't tell")[0]))
sources = [path for path in sorted(here.glob("*.[ch]")) if not path.name.startswith("test_")]
code = "".join(path.read_text() for path in [*sources, here.parent / "operator.c", here.parent / "probe.c"])
used = {name for names in re.findall(r"Excuse:([^.]+)", code) for name in re.findall(r"[a-z-]+", names)}

errors = [f"{name}: neither {' nor '.join(PAGES)} says: {words}" for name, words in quoted.items() if words not in manual]
errors += [f"{name}: not in excuses.txt" for name in sorted(used - listed.keys())]
errors += [f"{name}: not used" for name in sorted(listed.keys() - used)]
sys.exit("\n".join(errors) or 0)
