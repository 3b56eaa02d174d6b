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

passed=0
failed=0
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
    passed=$((passed + ok))
    failed=$((failed + bad))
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
    failed=$((failed + 1))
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
    trap 'kill "$beside" 2>/dev/null' EXIT
    trap 'exit 1' HUP INT TERM
}

finish() {
    wait "$beside"
    status=$?
    trap - EXIT
    cat "$logs/$1.out"
    return "$status"
}

# Left out of the sanitized end-to-end tests is what measures memory or the loop's pace, what mostly runs another version or programs
# of other languages, and what ends processes at failed calls one by one.
sanitized_end_to_end() {
    asan=build/asan/server/node/batond
    [ -x "$asan" ] && exec tests/e2e/run.sh "$asan" -test_bounds -loop_does_not_stall -cost_no_cpu -test_rolling -test_each_call_of -test_examples -planted_differences
}

# built_and_tested PRESET
built_and_tested() {
    if step "$1: build" build "$1"; then
        step "$1: unit tests" unit_tests "$1"
    else
        skip "$1: unit tests" "it isn't built"
    fi
}

step 'dependencies' tests/deps.sh || {
    printf '\n%d passed, %d failed\n' "$passed" "$failed"
    exit 1
}
step 'format' tests/checks/format.sh
step 'includes' tests/checks/includes.py
step 'shell scripts' tests/checks/shell.sh
step 'spelling' tests/checks/spelling.sh
step 'limits' tests/checks/limits.py
step 'cppcheck' tests/checks/cppcheck.sh
step 'openapi: lint' tests/openapi/lint.sh
step 'monitoring: files' tests/monitoring/run.sh
built_and_tested asan
if step 'clang: build' build clang; then
    step 'tidy' tests/checks/tidy.sh build/clang
else
    skip 'tidy' "clang didn't build it"
fi
step 'containers' tests/containers/run.sh
step 'kubernetes: chart' tests/kubernetes/run.sh
step 'kubernetes: pods' tests/containers/run.sh tests/kubernetes/pods.sh
if step 'release: build' build release; then
    step 'licences' tests/checks/licenses.sh build/release/server/node/batond build/release/client/command/baton
    step 'packages' tests/packages/run.sh
    step 'release: unit tests' unit_tests release
    step 'documentation' tests/docs/run.sh
    step 'simulation' simulation
    step 'asan: simulation' sanitized_simulation
    beside cluster tests/cluster/run.sh build/release/server/node/batond
    step 'fuzzing' tests/fuzz/run.sh 20
    step 'cluster' finish cluster
    step 'monitoring' tests/monitoring/run.sh build/release/server/node/batond
    beside asan-e2e sanitized_end_to_end
    step 'end to end' tests/e2e/run.sh build/release/server/node/batond
    step 'dashboard' tests/web/run.sh build/release/server/node/batond
    step 'asan: end to end' finish asan-e2e
else
    for name in 'licences' 'packages' 'release: unit tests' 'documentation' 'simulation' 'asan: simulation' 'fuzzing' 'cluster' 'monitoring' 'end to end' 'dashboard' 'asan: end to end'; do
        skip "$name" "it isn't built"
    done
fi

printf '\n%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]
