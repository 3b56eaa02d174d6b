#!/bin/sh
# Hours of load on a cluster of three under faults (tests/cluster): every answer is checked, and memory, descriptors and disk must
# stay as they are.
#
#   tests/soak.sh [HOURS]    1 unless given; in less, the log and what is kept of events are still filling
#
# Wants a release build, and root. Ends with a line `N passed, N failed`, and with 0 when none failed. Writes
# build/tests/soak.txt: which commit was tested, on what, the seed of each round, its answers, and what a node needed after it.
set -u
cd "$(dirname "$0")/.." || exit 1
report=build/tests/soak.txt
mkdir -p build/tests || exit 1
{
    echo "commit  $(git rev-parse HEAD)$(git diff --quiet HEAD -- || echo ', with changes that are not committed')"
    echo "on      $(date -u +%Y-%m-%dT%H:%M:%SZ), $(uname -srm), $(nproc) processors, for ${1:-1} h"
    BATON_SOAK_HOURS=${1:-1} tests/cluster/run.sh test_soak 2>&1
} | tee "$report"
tail -n 1 "$report" | grep -q ' 0 failed$'
