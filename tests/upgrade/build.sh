#!/bin/sh
# Builds batond and baton of a release from its commit, and prints the path of batond. baton is in the same folder.
#
#   tests/upgrade/build.sh VERSION    one that tests/upgrade/releases names, 1.0.0 or later
#
# Once for each commit: what is built stays in build/releases/COMMIT. Wants the repository's whole history.
set -eu
cd "$(dirname "$0")/../.."

commit=$(awk -v version="$1" '$1 == version { print $2 }' tests/upgrade/releases)
[ -n "$commit" ] || {
    echo "build.sh: tests/upgrade/releases doesn't name $1" >&2
    exit 1
}
home=$PWD/build/releases/$commit
program=$home/batond
mkdir -p "$home"
exec 9>"$home/lock" # two runs of the tests may want it at once
flock 9
if [ ! -x "$program" ]; then
    PATH=$(deploy/toolchain.sh)
    rm -rf "$home/source" "$home/build"
    mkdir "$home/source"
    git archive --output="$home/source.tar" "$commit" || {
        echo "build.sh: this repository lacks $commit: fetch its whole history (git fetch --unshallow)" >&2
        exit 1
    }
    tar -xf "$home/source.tar" -C "$home/source"
    # Not optimised: it is built more often than it has to be fast.
    flags=-O0
    # Without this option, which CMakeLists.txt explains, a batond of 1.1.0 crashes if GCC has compiled it. Clang has no such option.
    ! cc -fzero-init-padding-bits=unions -E - </dev/null >/dev/null 2>&1 || flags="$flags -fzero-init-padding-bits=unions"
    cmake -G Ninja -S "$home/source" -B "$home/build" -DBATON_TESTS=OFF -DCMAKE_C_FLAGS="$flags" >&2
    cmake --build "$home/build" --target batond baton >&2
    cp "$home/build/bin/baton" "$home"
    cp "$home/build/bin/batond" "$program.new"
    rm -rf "$home/source" "$home/source.tar" "$home/build"
    mv "$program.new" "$program"
fi
echo "$program"
