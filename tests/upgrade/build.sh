#!/bin/sh
# Builds the batond of a released version from its commit, and prints its path. From 0.3.0 on, the same folder gets baton,
# libbaton.so and its headers.
#
#   tests/upgrade/build.sh VERSION    one that tests/upgrade/releases names
#
# Once for each commit: what is built stays in build/releases/COMMIT. Wants the repository's whole history.
set -eu
cd "$(dirname "$(realpath "$0")")/../.." # tests/compat calls it through a link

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
    rm -rf "$home/source" "$home/build"
    mkdir "$home/source"
    git archive --output="$home/source.tar" "$commit" || {
        echo "build.sh: this repository lacks $commit: fetch its whole history (git fetch --unshallow)" >&2
        exit 1
    }
    tar -xf "$home/source.tar" -C "$home/source"
    # Not optimised: it is built more often than it has to be fast.
    cmake -G Ninja -S "$home/source" -B "$home/build" -DBATON_TESTS=OFF -DCMAKE_C_FLAGS=-O0 >&2
    cmake --build "$home/build" --target batond >&2
    case $1 in
    0.[12].*) ;;
    *)
        cmake --build "$home/build" --target baton baton_shared >&2
        cp -P "$home/build/client/command/baton" "$home"/build/client/lib/libbaton.so* "$home"/source/client/baton.h* "$home"
        ;;
    esac
    cp "$home/build/server/node/batond" "$program.new"
    rm -rf "$home/source" "$home/source.tar" "$home/build"
    mv "$program.new" "$program"
fi
echo "$program"
