"""Runs the tests of the client libraries: main.py BATOND [ARGUMENT...], with the arguments of run.sh."""

import pathlib
import sys

tests = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(tests / "e2e"))

import runner  # noqa: E402

directories = [tests / name for name in runner.LIBRARY_SUITES]
sys.path += map(str, directories)
sys.exit(runner.main(directories, jobs_per_cpu=3, covers_openapi=False))
