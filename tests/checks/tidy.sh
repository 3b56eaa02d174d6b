#!/bin/sh
# clang-tidy over every C file of a build, with the checks of .clang-tidy. It reports clang's warnings too.
#
#   tests/checks/tidy.sh [--all] [BUILD_DIRECTORY]    default: build/release; built, since codec's headers are generated
#
# The static analyzer takes nearly all of the time. Without --all it has a smaller budget per function, and skips the tests.
#
# The list of checks has patterns, so another release of clang-tidy checks something else, and only 22 will do.
set -eu
cd "$(dirname "$0")/../.."
nodes=12000
test_checks='-clang-analyzer-*'
if [ "${1:-}" = --all ]; then
    shift
    nodes=225000 # the analyzer's default
    test_checks=-clang-analyzer-unix.Stream # it doesn't know that a failed assertion of cmocka ends the test
fi
build=${1:-build/release}

command -v clang-tidy-22 >/dev/null || {
    echo "tidy.sh: clang-tidy-22 isn't installed: tests/deps.sh analysis" >&2
    exit 1
}
[ -f "$build/compile_commands.json" ] || {
    echo "tidy.sh: $build isn't built: tests/run.sh build" >&2
    exit 1
}
output=$(mktemp)
trap 'rm -f "$output"' EXIT
status=0

# tidy FOLDERS CHECKS: without _FORTIFY_SOURCE, whose macros hide the C library's functions from the checks.
tidy() {
    run-clang-tidy-22 -clang-tidy-binary clang-tidy-22 -quiet -hide-progress -j "$(nproc)" -p "$build" -checks="$2" \
        -extra-arg=-U_FORTIFY_SOURCE -extra-arg=-O0 -extra-arg=-Werror \
        -extra-arg=-Xclang -extra-arg=-analyzer-config -extra-arg=-Xclang -extra-arg="max-nodes=$nodes" \
        "^$PWD/($1)/.*\\.c\$" >>"$output" 2>&1 || status=1
}

tidy 'server|client' ''
tidy tests "$test_checks"
# Without its remarks about itself.
grep -vE '^\[[0-9]+/[0-9]+\] .*Processing file |^[0-9]+ warnings? (generated|treated)|^$' "$output" || :
exit "$status"
