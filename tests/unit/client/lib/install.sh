#!/bin/sh
# Installs libbaton into a scratch prefix, and builds and runs a program in C and one in C++ against it: found by pkg-config and
# by CMake, with the shared library and with the archive. Also looks at which symbols both give away.
#
#   tests/unit/client/lib/install.sh BUILD_DIRECTORY    ends with a line `N passed, N failed`
set -u
here=$(cd "$(dirname "$0")" && pwd)
build=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
prefix=$scratch/prefix
passed=0
failed=0

# check NAME COMMAND…
check() {
    name=$1
    shift
    if "$@" >"$scratch/log" 2>&1; then
        passed=$((passed + 1))
        printf 'ok     %s\n' "$name"
    else
        failed=$((failed + 1))
        printf 'FAILED %s\n' "$name"
        cat "$scratch/log"
    fi
}

# What baton.h declares, and what a library defines for others.
declared() {
    sed -n 's/^BATON_PUBLIC.*[ *]\(baton_[a-z_]*\)(.*/\1/p' "$prefix/include/baton.h" | sort
}
defined() {
    nm "$@" --defined-only | awk 'NF == 3 && $3 !~ /^__(odr_)?asan/ { print $3 }' | sort
}
exports() {
    declared >"$scratch/declared"
    defined "$@" >"$scratch/defined"
    [ -s "$scratch/declared" ] && diff "$scratch/declared" "$scratch/defined"
}

soname() {
    readelf -d "$library/libbaton.so" | grep -F 'SONAME' | grep -F '[libbaton.so.0]'
}

# uses YES|NO PROGRAM: whether the program wants the shared library.
uses() {
    found=NO
    ! readelf -d "$2" | grep -F '[libbaton.so.0]' || found=YES
    [ "$1" = "$found" ]
}

run() {
    LD_LIBRARY_PATH=$library "$@" | grep -x 'lock service unavailable'
}

by_pkg_config() {
    compiler=$1
    source=$2
    # shellcheck disable=SC2046 # lists of words
    "$compiler" "$here/$source" -o "$scratch/program" $(pkg-config --cflags --libs baton) &&
        uses YES "$scratch/program" && run "$scratch/program"
}

by_pkg_config_static() {
    compiler=$1
    source=$2
    # The archive is taken where there is no shared library beside it.
    # shellcheck disable=SC2046
    "$compiler" "$here/$source" -o "$scratch/program" -L"$scratch/archive" $(pkg-config --cflags --libs --static baton) &&
        uses NO "$scratch/program" && run "$scratch/program"
}

# The build compiles this program against the same headers, so it is enough to find them.
adapter_includes() {
    c++ -std=c++17 -MM -I"$prefix/include" "$here/../../../themisdb/node.cpp" | grep -F "$prefix/include/baton/themisdb_cron.hpp"
}

by_cmake() {
    cmake -S "$here/installed" -B "$scratch/cmake" -DCMAKE_PREFIX_PATH="$prefix" && cmake --build "$scratch/cmake" &&
        uses YES "$scratch/cmake/c_shared" && uses YES "$scratch/cmake/cpp_shared" &&
        uses NO "$scratch/cmake/c_static" && uses NO "$scratch/cmake/cpp_static" &&
        for program in c_shared cpp_shared c_static cpp_static; do run "$scratch/cmake/$program" || return 1; done
}

check 'it installs' cmake --install "$build" --component libbaton --prefix "$prefix"
library=$(dirname "$(find "$prefix" -name libbaton.so)")
export PKG_CONFIG_PATH="$library/pkgconfig"
mkdir "$scratch/archive" && cp "$library/libbaton.a" "$scratch/archive" || exit 1

check 'the shared library has its SONAME' soname
check 'the shared library defines what baton.h declares, and nothing else' exports -D "$library/libbaton.so"
check 'so does the archive' exports -g "$library/libbaton.a"
check 'C, pkg-config, shared' by_pkg_config cc installed/program.c
check 'C++, pkg-config, shared' by_pkg_config c++ installed/program.cpp
check 'C, pkg-config, archive' by_pkg_config_static cc installed/program.c
check 'C++, pkg-config, archive' by_pkg_config_static c++ installed/program.cpp
check 'the ThemisDB adapter is complete' adapter_includes
check 'C and C++, find_package, both' by_cmake
printf '%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]
