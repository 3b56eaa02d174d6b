#!/bin/sh
# Clusters of real batond processes in networks of their own, under faults, with every answer checked. Ends with a line
# `N passed, N failed`, and with 0 when none failed.
#
#   tests/cluster/run.sh [BATOND] [NAME…] [-NAME…]    only scenarios whose names contain one of NAME, and none of -NAME
#
# It takes the options of tests/e2e/run.sh. Without root it skips the scenarios.
#
# BATOND is the program to test (default: the release build's). Wants root and what tests/deps.sh installs. The histories are
# build/tests/cluster/*.jsonl; checker.py says how to read them, and judges one by itself: checker.py HISTORY.
# BATON_CLUSTER_SEED repeats what was chosen by chance, as far as real processes can repeat.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
batond=$here/../../build/release/bin/batond
if [ $# -gt 0 ] && [ -f "$1" ]; then
    batond=$1
    shift
fi
[ -x "$batond" ] || {
    echo "run.sh: no batond is built: run tests/run.sh build" >&2
    exit 1
}
exec /usr/bin/python3 -B "$here/main.py" "$batond" "$@"
