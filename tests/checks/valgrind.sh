#!/bin/sh
# The unit tests of server/core under valgrind, which sees uses of uninitialized memory that no sanitizer of gcc does.
#
# They are built in a folder of their own, because the release build zeroes every variable, which would hide such uses.
# Without those that measure memory or costs, or take millions of steps. Ends with a line `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
PATH=$(deploy/toolchain.sh) || exit
cmake --preset release -B build/valgrind -DCMAKE_C_FLAGS=-ftrivial-auto-var-init=uninitialized &&
    cmake --build build/valgrind -j "$(nproc)" --target tests/unit/server/core/all || exit 1
tests=build/valgrind/tests/unit/server/core
passed=0
failed=0
logs=$(mktemp -d) || exit 1
trap 'rm -rf "$logs"' EXIT

find "$tests" -maxdepth 1 -name 'test_core_*' -type f | grep -vE '_(costs|memory|random|capacity|room)$' | sort >"$logs/list"
# A log whose run went well is called so.
# shellcheck disable=SC2016 # it is the inner shell's
xargs -P "$(nproc)" -I '{}' sh -c \
    'log=$1/$(basename "$2").log; valgrind --quiet --error-exitcode=9 --leak-check=full "$2" >"$log" 2>&1 && mv "$log" "$log.ok"' \
    sh "$logs" '{}' <"$logs/list"
while read -r program; do
    log=$logs/$(basename "$program").log
    if [ ! -f "$log.ok" ]; then
        failed=$((failed + 1))
        echo "FAILED  valgrind $program"
        tail -n 40 "$log" | sed 's/^/        | /'
    else
        passed=$((passed + 1))
    fi
done <"$logs/list"
[ "$passed" -gt 0 ] || failed=$((failed + 1))
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
