#!/bin/sh
# Everything that can be checked, from dependencies to end-to-end tests, with one line for each step:
#
#   tests/run.sh
#
# Ends with a line `N passed, N failed`, and with 0 when none failed. A step counts for one; a program that ends with such
# a line itself, and ctest, count for each of their tests. A step that can't be checked here (another release's formatter)
# says why, and counts for neither. Needs no network once tests/deps.sh has nothing to do and tests/containers has made its
# images' layers. Everything that is written is below build/; the log of each step is build/tests/STEP.log.
set -u
cd "$(dirname "$0")/.." || exit 1
logs=$PWD/build/tests
mkdir -p "$logs" || exit 1

tally=${2:-$logs/tally.$$} # a line for each step of this run: how many have passed, and how many have failed
jobs=$(nproc)

# count LOG STATUS: adds what a step's output and exit status say.
count() {
    own=$(tail -n 1 "$1" | sed -n 's/^\([0-9][0-9]*\) passed, \([0-9][0-9]*\) failed$/\1 \2/p')
    if [ -z "$own" ]; then # "97% tests passed, 1 tests failed out of 30"
        own=$(sed -n 's/^[0-9]*% tests passed, \([0-9]*\) tests failed out of \([0-9]*\)$/\2 \1/p' "$1" | tail -n 1 |
            awk 'NF { print $1 - $2, $2 }')
    fi
    ok=${own% *}
    bad=${own#* }
    if [ -z "$own" ]; then
        ok=$(($2 == 0))
        bad=$(($2 != 0))
    elif [ "$2" -ne 0 ] && [ "$bad" -eq 0 ]; then
        bad=1 # it failed outside its tests
    fi
    echo "$ok $bad" >>"$tally"
}

verdict() {
    awk '{ ok += $1; bad += $2 } END { printf "\n%d passed, %d failed\n", ok, bad; exit bad > 0 }' "$tally"
}

# step NAME COMMAND…: runs it, and shows its log when it fails. 1 when it failed.
step() {
    name=$1
    shift
    log=$logs/$(printf '%s' "$name" | tr -c 'a-z0-9\n' '-').log
    began=$(date +%s)
    "$@" >"$log" 2>&1 </dev/null
    status=$?
    took=$(($(date +%s) - began))
    if [ "$status" -eq 77 ]; then
        printf -- '-       %s: %s\n' "$name" "$(tail -n 1 "$log")"
        return 0
    fi
    count "$log" "$status"
    if [ "$status" -eq 0 ]; then
        printf 'ok      %s (%d s)\n' "$name" "$took"
        return 0
    fi
    printf 'FAILED  %s (%d s), %s:\n' "$name" "$took" "$log"
    # Without the lines of a build, or a test, that went well.
    grep -vE '^\[[0-9]+/[0-9]+\] |^ok  |[0-9]+ Test +#.* Passed |^ +Start +[0-9]+: ' "$log" | tail -n 200 |
        sed 's/^/        | /'
    return 1
}

# skip NAME WHY: a step whose ground is missing has failed, too.
skip() {
    echo 0 1 >>"$tally"
    printf 'FAILED  %s: %s\n' "$1" "$2"
}

build() {
    cmake --preset "$1" && cmake --build --preset "$1" -j "$jobs" -- -k 0
}

# Programs of the unit tests: all that isn't a simulation.
unit_tests() {
    ctest --test-dir "build/$1" --no-tests=error --output-on-failure -j "$jobs" -LE sim
}

simulation() {
    ctest --test-dir build/release --no-tests=error --output-on-failure -L sim
}

# Some fresh seeds, in the build that watches every access.
sanitized_simulation() {
    build/asan/tests/sim/sim --seeds 60 --fresh --steps 10000 --jobs "$jobs"
}

# beside NAME COMMAND…: begins it; `finish NAME` waits for it, as a step. Some tests wait more than they compute.
beside() {
    out=$logs/$1.out
    shift
    "$@" >"$out" 2>&1 </dev/null &
    beside=$!
}

finish() {
    wait "$beside"
    status=$?
    beside=
    cat "$logs/$1.out"
    return "$status"
}

# Left out of the sanitized end-to-end tests is what measures memory or the loop's pace, what mostly runs another version or programs
# of other languages, and what ends processes at failed calls one by one.
sanitized_end_to_end() {
    exec tests/e2e/run.sh build/asan/server/node/batond -test_bounds -loop_does_not_stall -cost_no_cpu -test_rolling -test_each_call_of -test_examples -planted_differences
}

# What only computes, and has no clock to keep up with, takes the time in which the other steps wait. It is a session of its own
# because Linux shares the processors out among sessions first.
if [ "${1:-}" = --meanwhile ]; then
    echo 19 2>/dev/null >/proc/self/autogroup
    if step 'clang: build' build clang; then
        step 'tidy' tests/checks/tidy.sh build/clang
    else
        skip 'tidy' "clang didn't build it"
    fi
    step 'simulation' simulation
    step 'asan: simulation' sanitized_simulation
    exit 0
fi

beside=
meanwhile=
trap 'kill -s TERM -- $beside ${meanwhile:+"-$meanwhile"} 2>/dev/null; rm -f "$tally"' EXIT
trap 'exit 1' HUP INT TERM
: >"$tally"
step 'dependencies' tests/deps.sh || verdict || exit
step 'format' tests/checks/format.sh
step 'includes' tests/checks/includes.py
step 'shell scripts' tests/checks/shell.sh
step 'spelling' tests/checks/spelling.sh
step 'limits' tests/checks/limits.py
step 'cppcheck' tests/checks/cppcheck.sh
step 'openapi: lint' tests/openapi/lint.sh
step 'monitoring: files' tests/monitoring/run.sh
for preset in release asan; do
    step "$preset: build" build "$preset" || verdict || exit
    step "$preset: unit tests" unit_tests "$preset"
done
batond=build/release/server/node/batond
step 'licences' tests/checks/licenses.sh "$batond" build/release/client/command/baton
step 'cost of a request' tests/bench/run.sh --quick

setsid chrt --idle 0 tests/run.sh --meanwhile "$tally" &
meanwhile=$!
step 'kubernetes: chart' tests/kubernetes/run.sh
step 'packages' tests/packages/run.sh
beside documentation tests/docs/run.sh
step 'containers' tests/containers/run.sh
step 'kubernetes: pods' tests/containers/run.sh tests/kubernetes/pods.sh
step 'documentation' finish documentation
beside cluster tests/cluster/run.sh "$batond"
step 'fuzzing' tests/fuzz/run.sh 20
step 'monitoring' tests/monitoring/run.sh "$batond"
step 'cluster' finish cluster
beside asan-e2e sanitized_end_to_end
step 'end to end' tests/e2e/run.sh "$batond"
step 'dashboard' tests/web/run.sh "$batond"
step 'asan: end to end' finish asan-e2e
wait "$meanwhile" || skip 'tidy and simulation' 'they were cut short'
meanwhile=
verdict
