#!/bin/sh
# Builds baton and measures it beside its peers; docs/internals/benchmarks.md says what and how, and `--help` what can be chosen.
#
#   tests/bench/run.sh            all of it; leave the machine alone for an hour
#   tests/bench/run.sh --quick    only counts, which noise doesn't change, against their bounds: the CI's guard
#
# All data lies below build/bench, or below BATON_BENCH_DIR: that is the disk that is measured.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
home=$root/build/bench
TMPDIR=${BATON_BENCH_DIR:-$home}
mkdir -p "$home" "$TMPDIR"
(
    cd "$root"
    deploy/deps.sh libnghttp2-dev valgrind procps openssl python3-jsonschema && PATH=$(deploy/toolchain.sh) &&
        cmake --preset release && cmake --build --preset release --target bench
) >"$home/build.log" 2>&1 || {
    cat "$home/build.log" >&2
    exit 1
}
export TMPDIR PYTHONPATH="$root/tests/e2e"
exec /usr/bin/python3 -B "$root/tests/bench/main.py" "$@"
