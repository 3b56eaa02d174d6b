#!/bin/sh
# Reports the branches that the simulator's seeds never take, in the workarounds for libraft and in what storage does at startup.
#
#   tests/sim/coverage.sh [SEEDS]    from seed 1; default: 1,000, because some branches take hundreds of seeds to reach
#
# The simulator is built in a folder of its own, and only the measured files are instrumented, which keeps it fast.
set -eu
cd "$(dirname "$0")/../.."
build=build/coverage-sim
jobs=$(nproc)
seeds=${1:-1000}
set -- server/replica/libraft/workarounds.c server/storage/load.c server/storage/replay.c server/storage/record.c server/storage/dual_copy.c

PATH=$(deploy/toolchain.sh) || exit
cmake --preset release -B "$build" -DCMAKE_C_FLAGS= -DBATON_SIM_COVERED="$(IFS=';' && echo "$*")" >/dev/null
cmake --build "$build" -j "$jobs" --target sim >/dev/null
tests/coverage.py "$build" clear
"$build/tests/sim/sim" --seeds "$seeds" --from 1 --jobs "$jobs"
"$build/tests/sim/sim" --rolling --seeds "$((seeds / 4 + 1))" --from 1 --jobs "$jobs"
tests/coverage.py "$build" branches "$@"
