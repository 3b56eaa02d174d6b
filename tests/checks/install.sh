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
    for file in baton.h baton.pc libbaton.a libbaton.so libbaton.so.0; do
        find "$prefix" -name "$file" | grep . || return 1
    done
}

default_is_optimised() {
    cmake -B "$mine/default" && grep -q -- ' -O2 .*-D_FORTIFY_SOURCE=2' "$mine/default/compile_commands.json"
}

old_library_is_refused() {
    ! PKG_CONFIG_PATH=$mine/old-curl cmake -B "$mine/old" >"$mine/old.log" 2>&1 && grep 'libcurl >= ' "$mine/old.log"
}

check 'a release build with Makefiles and _FORTIFY_SOURCE=3' builds
check 'it has no warnings' lacks 'warning:' "$mine/build.log"
check 'it has no -Werror and no tests' lacks ' -Werror | -o tests/|"directory": ".*/b/tests' "$mine/b/compile_commands.json"
check 'it installs programs that run, and the library' is_installed
check 'a build without a build type is optimised and hardened' default_is_optimised
check 'a library that is too old is named' old_library_is_refused
checks_end
