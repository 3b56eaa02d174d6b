#!/bin/sh
# Builds and installs as a user or a packager does: no preset, Makefiles, the distribution's flags, and no C++ compiler or cmocka.
# Ends with a line `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
trap 'exit 1' HUP INT TERM
. tests/checks.sh
prefix=$mine/root/usr/local

# pkg-config finds these two files before the system's.
mkdir "$mine/no-cmocka" "$mine/old-curl"
printf 'Name: cmocka\nDescription: too old to be used\nVersion: 0\n' >"$mine/no-cmocka/cmocka.pc"
printf 'Name: libcurl\nDescription: too old to be used\nVersion: 7.74.0\n' >"$mine/old-curl/libcurl.pc"

builds() {
    flags="$(dpkg-buildflags --get CFLAGS) $(dpkg-buildflags --get CPPFLAGS | sed 's/-D_FORTIFY_SOURCE=[0-9]//')"
    # Debug information would only take time.
    CFLAGS="$flags -D_FORTIFY_SOURCE=3 -g0" LDFLAGS=$(dpkg-buildflags --get LDFLAGS) CXX=false PKG_CONFIG_PATH=$mine/no-cmocka \
        cmake -B "$mine/b" -G 'Unix Makefiles' -DCMAKE_BUILD_TYPE=Release || return 1
    cmake --build "$mine/b" -j "$(nproc)" >"$mine/build.log" 2>&1 || {
        tail -n 40 "$mine/build.log"
        return 1
    }
}

# lacks PATTERN FILE
lacks() {
    [ -s "$2" ] && ! grep -E -m 5 -- "$1" "$2"
}

is_installed() {
    DESTDIR=$mine/root cmake --install "$mine/b" && "$prefix/sbin/batond" --version && "$prefix/bin/baton" --version || return 1
    for file in guard.sh baton.h baton.pc libbaton.a libbaton.so libbaton.so.0; do
        find "$prefix" -name "$file" | grep . || return 1
    done
}

default_is_optimised() {
    cmake -B "$mine/default" && grep -q -- ' -O2 .*-D_FORTIFY_SOURCE=2' "$mine/default/compile_commands.json"
}

ctest_fails() {
    ! ctest --test-dir "$mine/b" >"$mine/ctest.log" 2>&1 && grep BATON_TESTS=ON "$mine/ctest.log"
}

old_library_is_refused() {
    ! PKG_CONFIG_PATH=$mine/old-curl cmake -B "$mine/old" >"$mine/old.log" 2>&1 && grep 'libcurl >= ' "$mine/old.log"
}

# A C++ project that has its own targets and symbols under names that baton uses too, and only libcurl and jansson.
write_parent() {
    mkdir "$mine/parent" "$mine/parent/pkgconfig" && ln -s "$PWD" "$mine/parent/baton" || return 1
    for module in jansson libcurl; do
        sed '/^Requires/d' "$(pkg-config --variable=pcfiledir "$module")/$module.pc" >"$mine/parent/pkgconfig/$module.pc"
    done
    cat >"$mine/parent/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 3.16)
project(app CXX)
set(CMAKE_CXX_STANDARD 17)
set(CMAKE_C_STANDARD 90)
add_compile_options(-Wconversion -Werror)
add_library(PkgConfig::CURL INTERFACE IMPORTED)
add_custom_target(baton)
add_subdirectory(baton)
add_executable(app app.cpp)
target_link_libraries(app PRIVATE baton::baton)
END
    cat >"$mine/parent/app.cpp" <<'END'
#include <baton.h>
#include <stdio.h>
#if !__has_include(<baton.hpp>) || !__has_include(<baton/themisdb.hpp>) || __has_include(<lib/call.h>) || defined BATON_VERSION
#error the headers or definitions differ from those of the installed package
#endif
extern "C" void retry_begin() {}
int main() { return puts(baton_version()) < 0; }
END
}

# parent_runs SHARED: prints the libraries that its program needs.
parent_runs() {
    PKG_CONFIG_LIBDIR=$mine/parent/pkgconfig cmake -S "$mine/parent" -B "$mine/parent/b" -G Ninja -DBUILD_SHARED_LIBS="$1" >&2 &&
        cmake --build "$mine/parent/b" >&2 && "$mine/parent/b/app" | grep -x '[0-9]*\.[0-9]*\.[0-9]*' >&2 && readelf -d "$mine/parent/b/app"
}

subproject_links() {
    write_parent && parent_runs OFF >"$mine/needed" && lacks libbaton "$mine/needed" && parent_runs ON | grep 'libbaton\.so\.0'
}

parent_is_unchanged() {
    lacks '^(CMAKE_BUILD_TYPE:STRING=.|CMAKE_INSTALL_[A-Z]*DIR|CMAKE_PROJECT_VERSION|CPACK_|BATON_|CURL_|JANSSON_)' "$mine/parent/b/CMakeCache.txt" &&
        ! find "$mine/parent/b" -name compile_commands.json -o -name 'CPack*' -o -name 'CTest*' | grep . &&
        DESTDIR=$mine/parent/root cmake --install "$mine/parent/b" && [ ! -e "$mine/parent/root" ]
}

check 'a release build with Makefiles and _FORTIFY_SOURCE=3' builds
check 'it has no warnings' lacks 'warning:' "$mine/build.log"
check 'it has no -Werror and no tests' lacks ' -Werror | -o tests/|"directory": ".*/b/tests' "$mine/b/compile_commands.json"
check 'ctest fails there, and says how to get the tests' ctest_fails
check 'it installs programs that run, and the library' is_installed
check 'a build without a build type is optimised and hardened' default_is_optimised
check 'a library that is too old is named' old_library_is_refused
check 'as a subproject it offers baton::baton, static or shared' subproject_links
check 'and leaves the settings of its parent alone' parent_is_unchanged
checks_end
