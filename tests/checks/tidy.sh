#!/bin/sh
# clang-tidy over every C file of a build, with the checks of .clang-tidy. It reports clang's warnings too.
#
#   tests/checks/tidy.sh [--all] [BUILD_DIRECTORY]    default: build/release; built, since codec's headers are generated
#
# The static analyzer takes nearly all of the time. Without --all it has a smaller budget per function, and skips the tests.
#
# The list of checks has patterns, so another release of clang-tidy checks something else. It is written for 14, Debian
# 12's; where there is no 14 (Debian 13 has 19) this says so and ends with 77: not checked.
set -eu
cd "$(dirname "$0")/../.."
nodes=12000
test_checks='-clang-analyzer-*'
if [ "${1:-}" = --all ]; then
    shift
    nodes=225000 # the analyzer's default
    test_checks=
fi
build=${1:-build/release}

version=$(clang-tidy --version 2>&1 | grep version || :)
case $version in
*"version 14."*) ;;
*)
    echo "clang-tidy 14 only, and here is: $version"
    exit 77
    ;;
esac
[ -f "$build/compile_commands.json" ] || {
    echo "tidy.sh: $build isn't built: tests/run.sh build" >&2
    exit 1
}
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
output=$scratch/output
sed 's/ -fzero-init-padding-bits=unions//' "$build/compile_commands.json" >"$scratch/compile_commands.json" # clang rejects this option
status=0

# tidy FOLDERS CHECKS: without _FORTIFY_SOURCE, whose macros hide the C library's functions from the checks.
tidy() {
    run-clang-tidy -quiet -j "$(nproc)" -p "$scratch" -checks="$2" -extra-arg=-U_FORTIFY_SOURCE -extra-arg=-O0 -extra-arg=-Werror \
        -extra-arg=-Xclang -extra-arg=-analyzer-config -extra-arg=-Xclang -extra-arg="max-nodes=$nodes" \
        "^$PWD/($1)/.*\\.c\$" >>"$output" 2>&1 || status=1
}

tidy 'server|client' ''
tidy tests "$test_checks"
# Without colours, which it can't be talked out of, and without its remarks about itself.
sed 's/\x1b\[[0-9;]*m//g' "$output" |
    grep -vE '^clang-tidy(-14)? |^[0-9]+ warnings? (generated|treated)|^Suppressed |^Use -header|^$' || :
exit "$status"
