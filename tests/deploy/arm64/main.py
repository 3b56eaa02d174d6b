"""Runs the tests of this folder: main.py BATOND. Start it with run.sh."""

import pathlib
import sys

here = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(here.parents[1] / "e2e"))

import runner  # noqa: E402

sys.exit(runner.main([here], jobs_per_cpu=1, covers_openapi=False))
