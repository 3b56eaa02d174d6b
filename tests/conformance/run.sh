#!/bin/sh
# The conformance suite, and the tests of the language packages and the ThemisDB adapter (see README.md).
#
#   tests/conformance/run.sh [BATOND] [OPTION...] [NAME...] [-NAME...]    as for tests/e2e/run.sh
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
