#!/bin/sh
# What takes too long for tests/run.sh, after the same build: thousands of fresh seeds of the simulator, the state filled to its
# last byte on three nodes (about 10 GiB of memory), every call to the disk that can fail, 50 power cuts, 200 flipped bits, a
# million held locks, 500 leaders that die, 500 jobs whose `baton run` is frozen beyond the end of its lock, 100,000 requests by chance, each
# planted mistake found 20 times, which lines and branches tests reach, races of threads, fuzzing, and the benchmark.
#
#   tests/full.sh [MINUTES [STEP…]]    of simulation, and of fuzzing for each target; 60 unless given. Only steps whose names contain
#                                      one of STEP, if there are any
#
# Ends with a line `N passed, N failed`, and with 0 when none failed. Writes build/tests/full.txt: which commit was tested, on
# what, for how long, which seeds, and what each step said. Reports worth keeping are copied to tests/reports.
set -u
cd "$(dirname "$0")/.." || exit 1
minutes=${1:-60}
[ $# -eq 0 ] || shift
wanted=$*
logs=$PWD/build/tests
report=$logs/full.txt
mkdir -p "$logs" || exit 1
passed=0
failed=0

say() {
    printf '%s\n' "$*" | tee -a "$report"
}

is_wanted() {
    for part in $wanted; do
        case $1 in *"$part"*) return 0 ;; esac
    done
    [ -z "$wanted" ]
}

# step NAME COMMAND…: runs it; the lines that count go into the report.
step() {
    name=$1
    shift
    is_wanted "$name" || return 0
    log=$logs/full-$(printf '%s' "$name" | tr -c 'a-z0-9\n' '-').log
    began=$(date +%s)
    if "$@" >"$log" 2>&1 </dev/null; then
        passed=$((passed + 1))
        verdict='ok     '
    else
        failed=$((failed + 1))
        verdict='FAILED '
    fi
    say "$verdict $name ($(($(date +%s) - began)) s): $*"
    grep -E '^(ok|FAILED) |seeds?|passed, ' "$log" | tail -n 40 | sed 's/^/    /' | tee -a "$report"
}

build() {
    cmake --preset release && cmake --build --preset release -j "$(nproc)"
}

# The whole suite under ThreadSanitizer, but for what measures, and for what looks at each call, of which the sanitizer makes
# some of its own. A process that has ended shall be gone: as a rule it sleeps for a second first.
threads() {
    TSAN_OPTIONS="suppressions=$PWD/tests/checks/tsan.txt atexit_sleep_ms=0"
    export TSAN_OPTIONS
    cmake --preset tsan && cmake --build --preset tsan -j "$(nproc)" &&
        ctest --test-dir build/tsan --no-tests=error --output-on-failure -j "$(nproc)" -LE sim &&
        build/tsan/tests/sim/sim --seeds 20 --fresh --steps 10000 --jobs "$(nproc)" &&
        tests/e2e/run.sh build/tsan/server/node/batond -test_bounds -loop_does_not_stall -cost_no_cpu -cost_nothing -without_troubles \
            -test_rolling -test_each_call_of -reaches_the_disk
}

# Rounds of fresh seeds until the time is over; each says which.
simulation() {
    until=$(($(date +%s) + minutes * 60))
    rounds=0
    while [ "$rounds" -eq 0 ] || [ "$(date +%s)" -lt "$until" ]; do
        build/release/tests/sim/sim --seeds 500 --fresh --jobs "$(nproc)" || return 1
        rounds=$((rounds + 1))
    done
    echo "$((rounds * 500)) seeds in $rounds rounds"
}

: >"$report"
say "commit  $(git rev-parse HEAD)$(git diff --quiet HEAD -- || echo ', with changes that are not committed')"
say "on      $(date -u +%Y-%m-%dT%H:%M:%SZ), $(uname -srm), $(nproc) processors"
step 'release build' build
step 'benchmark' tests/bench/run.sh
step 'valgrind' tests/checks/valgrind.sh
step 'threads' threads
step 'a full state' tests/e2e/run.sh build/release/server/node/batond test_capacity
step 'failing disks' env BATON_FAULTS=all tests/e2e/run.sh build/release/server/node/batond test_faults
step 'flipped bits' env BATON_FLIPS=200 tests/e2e/run.sh build/release/server/node/batond test_flips
step 'failing power' env BATON_POWER_ROUNDS=50 tests/e2e/run.sh build/release/server/node/batond test_power
step 'a million locks' tests/e2e/run.sh build/release/server/node/batond test_million
step 'dead leaders' env BATON_FAILOVER_ROUNDS=500 tests/e2e/run.sh build/release/server/node/batond test_failover
step 'requests by chance' env BATON_SEED=fresh BATON_ROUNDS=1000 tests/e2e/run.sh build/release/server/node/batond requests_made_by_chance
step 'frozen jobs' env BATON_FROZEN_ROUNDS=500 tests/e2e/run.sh build/release/server/node/batond frozen_processes
step 'planted mistakes' env BATON_PLANTED_ROUNDS=20 tests/planted/run.sh
step 'simulation' simulation
step 'reached branches' tests/sim/coverage.sh 1000
step 'coverage' tests/coverage.sh
step 'fuzzing' tests/fuzz/run.sh "$((minutes * 60))"

say ''
say "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
