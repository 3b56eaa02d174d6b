#!/usr/bin/env python3
"""Checks that the manual states each excuse of excuses.txt, and that the judge uses exactly those."""

import re
import sys
from pathlib import Path

here = Path(__file__).resolve().parent
PAGES = ("edge-cases.md", "guarantees.md", "status.md")
markdown = " ".join((here.parents[2] / "docs/reference" / page).read_text() for page in PAGES)
manual = " ".join(re.sub(r"\]\([^)]*\)|[\[*]", "", markdown).split())  # without links and emphasis
listed = dict(re.findall(r"^([a-z-]+) +(.+)$", (here / "excuses.txt").read_text(), re.MULTILINE))
code = "".join(path.read_text() for path in here.glob("*.[ch]"))
used = {name for names in re.findall(r"Excuse: ([^.]+)", code) for name in names.split(", ")}

errors = [f"{name}: neither {' nor '.join(PAGES)} says: {words}" for name, words in listed.items() if words not in manual]
errors += [f"{name}: not in excuses.txt" for name in sorted(used - listed.keys())]
errors += [f"{name}: not used" for name in sorted(listed.keys() - used)]
sys.exit("\n".join(errors) or 0)
