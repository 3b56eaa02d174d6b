"""Runs the end-to-end tests: main.py BATOND [ARGUMENT...], with the arguments of run.sh."""

import pathlib
import sys

import runner

HERE = pathlib.Path(__file__).resolve().parent
# Their tests mostly wait, as those of --extra do, so they share its workers.
OTHER_SUITES = [HERE.parent / name for name in ("cluster", *runner.LIBRARY_SUITES)]

if __name__ == "__main__":
    if "--extra" in sys.argv:
        sys.path += map(str, OTHER_SUITES)
        sys.exit(runner.main([HERE, *OTHER_SUITES], jobs_per_cpu=5, covers_openapi=False))
    sys.exit(runner.main([HERE], jobs_per_cpu=3, covers_openapi=True))
