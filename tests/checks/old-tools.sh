#!/bin/sh
# Debian's own gcc and cmake stand for the tools of another project. They must build libbaton as a subproject, and get a clear
# message from the full build. Ends with a line `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
new_tools=$(deploy/toolchain.sh) || exit
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
trap 'exit 1' HUP INT TERM
. tests/checks.sh
PATH=/usr/bin:/bin
unset CC CXX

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
#include <baton.hpp>
#include <baton/themisdb.hpp>
#include <stdio.h>
#if __has_include(<lib/call.h>) || defined BATON_VERSION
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

# is_refused TEXT PATH [OPTION…]: with one error. CMake wraps its messages.
is_refused() {
    text=$1 path=$2
    shift 2
    ! PATH=$path cmake --fresh -B "$mine/refused" "$@" 2>"$mine/error" && cat "$mine/error" &&
        [ "$(grep -c '^CMake Error at' "$mine/error")" -eq 1 ] && tr -s '\n ' ' ' <"$mine/error" | grep -q "but found $text.*toolchain.sh"
}

check 'as a subproject it offers baton::baton, static or shared' subproject_links
check 'and leaves the settings of its parent alone' parent_is_unchanged
check 'the full build refuses the old CMake' is_refused CMake "$PATH"
check 'and the old C compiler' is_refused /usr/bin/gcc "$new_tools" -DCMAKE_C_COMPILER=/usr/bin/gcc
check 'and the old C++ compiler' is_refused /usr/bin/g++ "$new_tools" -DBATON_TESTS=ON -DCMAKE_CXX_COMPILER=/usr/bin/g++
checks_end
