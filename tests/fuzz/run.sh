#!/bin/sh
# Fuzzes each target for some time, as many side by side as there are processors:
#
#   tests/fuzz/run.sh [--fixed] SECONDS [TARGET…]    all of them unless named: tests/fuzz/TARGET.c
#
# --fixed starts from seed 1 and the repository's inputs alone, so that every run tries the same mutations.
#
# Ends with a line `N passed, N failed`, and with 0 when none failed. Builds the preset fuzz first (Clang 22 and its libFuzzer).
#
# A long run is the same with more seconds: `tests/fuzz/run.sh 86400 frame handshake` is a day for two. What reached new code stays in
# build/fuzz/corpus/TARGET, and the next run begins with it. Inputs worth keeping, as few as reach the same, get into the repository by
#
#   build/fuzz/tests/fuzz/fuzz_TARGET -merge=1 tests/fuzz/corpus/TARGET build/fuzz/corpus/TARGET
#
# An input that fails is kept in build/fuzz/found/TARGET. Once it is understood it goes to tests/fuzz/found/TARGET, whose inputs ctest
# runs in every build; `-minimize_crash=1 -runs=100000 INPUT` makes it smaller before.
set -u
cd "$(dirname "$0")/../.." || exit 1
corpus=build/fuzz/corpus
seed=0 # libFuzzer chooses one
if [ "${1:-}" = --fixed ]; then
    shift
    corpus=build/fuzz/fixed-corpus
    seed=1
    rm -rf "$corpus"
fi
seconds=${1:?how many seconds for each target?}
shift
targets=${*:-$(sed -n 's/^fuzz_target(\([a-z0-9_]*\) .*/\1/p' tests/fuzz/CMakeLists.txt)}
jobs=$(nproc)
passed=0
failed=0
running=

PATH=$(deploy/toolchain.sh) || exit
cmake --preset fuzz && nice cmake --build --preset fuzz -j "$jobs" || exit 1

# begin TARGET: the folder that libFuzzer writes to comes first. The last one has the samples of the tests of config.
begin() {
    target=$1
    mkdir -p "$corpus/$target" "build/fuzz/found/$target" || exit 1
    set -- "$corpus/$target"
    for folder in "tests/fuzz/corpus/$target" "tests/fuzz/found/$target" "tests/unit/client/agent/$target"; do
        [ ! -d "$folder" ] || set -- "$@" "$folder"
    done
    nice "build/fuzz/tests/fuzz/fuzz_$target" -max_total_time="$seconds" -seed="$seed" -reload=0 -timeout=60 -print_final_stats=1 \
        -artifact_prefix="build/fuzz/found/$target/" "$@" >"build/fuzz/$target.log" 2>&1 </dev/null &
    running="$running $target:$!"
}

finish() {
    for one in $running; do
        target=${one%:*}
        log=build/fuzz/$target.log
        if wait "${one#*:}"; then
            passed=$((passed + 1))
            echo "ok      $target: $(sed -n 's/^stat::number_of_executed_units: *//p' "$log") inputs"
        else
            failed=$((failed + 1))
            input=$(sed -n 's/.*Test unit written to //p' "$log" | tail -n 1)
            echo "FAILED  $target, $log; to see it again: build/fuzz/tests/fuzz/fuzz_$target $input"
            grep -vE '^#[0-9]+[[:space:]]|^stat::' "$log" | tail -n 60 | sed 's/^/        | /'
        fi
    done
    running=
}

trap 'for one in $running; do kill "${one#*:}" 2>/dev/null; done' EXIT
trap 'exit 1' HUP INT TERM
for name in $targets; do
    begin "$name"
    [ "$(echo "$running" | wc -w)" -lt "$jobs" ] || finish
done
finish
[ "$passed" -gt 0 ] || failed=$((failed + 1))
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
