#!/bin/sh
# Runs the commands of the documentation and compares what they print with what stands below them. Ends with a line
# `N passed, N failed`, and with 0 when none failed.
#
#   tests/docs/run.sh [--update] [PAGE…]    only these pages; --update writes what was really printed into them
#
# How a page is written so that it can be tested stands in pages.py, and what may differ in compare.py. Wants root, since each
# page gets a machine of its own (sandbox.sh), and the release build.
set -eu
here=$(cd "$(dirname "$0")" && pwd)

[ "$(id -u)" -eq 0 ] || {
    echo "the documentation is tested as root only"
    exit 77
}
[ -x "$here/../../build/release/bin/batond" ] || {
    echo "run.sh: nothing is built: run tests/run.sh build" >&2
    exit 1
}
exec /usr/bin/python3 -B "$here/main.py" "$@"
