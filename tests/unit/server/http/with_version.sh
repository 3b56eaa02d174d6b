#!/bin/sh
# Runs tests/unit/server/http against another libmicrohttpd, which micromamba installs from conda-forge below the build directory.
#
#   tests/unit/server/http/with_version.sh VERSION [BUILD]    BUILD has the test programs; default: build/release
set -eu
version=${1:?usage: with_version.sh VERSION [BUILD]}
root=$(dirname "$0")/../../../..
PATH=$("$root/deploy/toolchain.sh")
build=$(cd "${2:-$root/build/release}" && pwd)
prefix=$build/libmicrohttpd-$version

[ -e "$prefix/lib/libmicrohttpd.so" ] ||
    micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "libmicrohttpd==$version"
# A directory of its own, so that the programs keep the system's GnuTLS and other libraries.
mkdir -p "$prefix/only"
cp -L "$prefix/lib/libmicrohttpd.so.12" "$prefix/only"
LD_LIBRARY_PATH=$prefix/only exec ctest --test-dir "$build" -L http -j "$(($(nproc) * 3))" --output-on-failure
