#!/bin/sh
# End-to-end tests: real batond processes on loopback, in parallel worker processes.
#
#   tests/e2e/run.sh [BATOND] [OPTION...] [NAME...] [-NAME...]
#
#   BATOND       the program to test (default: the first of the presets release, debug, asan and clang that is built)
#   NAME, -NAME  only tests whose names (test_MODULE.test_FUNCTION) contain one of NAME, and none of -NAME
#   --quick      only the smoke tests: about 30 s, no root, no network, no build of an old release
#   --ordinary   only those of tests/run.sh: short ones that need no root, no old release and no program of another project
#   --extra      all others but the long ones, in one queue with the tests of tests/cluster and tests/conformance
#   --unseen F   --ordinary writes to F what it did not see of openapi/baton.yaml; --extra fails if it does not see that either
#   --sanitized  only the tests that are worth running in a build with sanitizers
#   --long       only the long tests, which otherwise run only for a NAME that matches nothing else
#   --part K/N   only every Nth of the selected tests, beginning with the Kth
#   --jobs N     the number of workers (default: BATON_E2E_JOBS, or 3 per CPU, 5 with --extra, and at most 16)
#   --list       print the names of the selected tests instead of running them
#
# The last line is `N passed, N failed`, followed by `, N skipped` if there are any. The exit code is 0 when none failed.
# BATON_E2E_FAIL_FAST=1 starts no test after a failure, and BATON_E2E_KEEP=1 keeps data directories and logs in /tmp.
#
# Every function test_* of a module test_*.py in this directory is a test; marks.py has the decorators that classify it.
# Needs what tests/deps.sh installs. Tests that mount file systems or make networks are skipped without root. Those of a
# rolling upgrade build the last release once, from this repository's history.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)

batond=
if [ $# -gt 0 ] && [ -f "$1" ]; then
    batond=$1
    shift
else
    for preset in release debug asan clang; do
        [ -n "$batond" ] || [ ! -x "$root/build/$preset/bin/batond" ] ||
            batond=$root/build/$preset/bin/batond
    done
fi
[ -n "$batond" ] || {
    echo "run.sh: no batond is built: run tests/run.sh build" >&2
    exit 1
}
PATH=$here/bin:$PATH # a mock sendmail
exec /usr/bin/python3 -B "$here/main.py" "$batond" "$@"
