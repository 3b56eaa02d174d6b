#!/bin/sh
# Builds and installs as a user or a packager does: no preset, Makefiles, the distribution's flags, and no C++ compiler or cmocka.
# Ends with a line `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
PATH=$(deploy/toolchain.sh) || exit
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
    flags="$(dpkg-buildflags --get CFLAGS) $(dpkg-buildflags --get CPPFLAGS)"
    # Debug information would only take time.
    CFLAGS="$flags -g0" LDFLAGS=$(dpkg-buildflags --get LDFLAGS) CXX=false PKG_CONFIG_PATH=$mine/no-cmocka \
        cmake -B "$mine/b" -G 'Unix Makefiles' -DCMAKE_BUILD_TYPE=Release || return 1
    cmake --build "$mine/b" -j "$(nproc)" >"$mine/build.log" 2>&1 || {
        tail -n 40 "$mine/build.log"
        return 1
    }
}

is_installed() {
    DESTDIR=$mine/root cmake --install "$mine/b" && "$prefix/sbin/batond" --version && "$prefix/bin/baton" --version || return 1
    for file in guard.sh baton.h baton.pc libbaton.a libbaton.so libbaton.so.0; do
        find "$prefix" -name "$file" | grep . || return 1
    done
}

# hardening_is EXPECTED [OPTION…]: the options for optimisation and hardening with which one file of baton is compiled.
hardening_is() {
    expected=$1
    shift
    [ "$(uname -m)" = x86_64 ] || expected=$(echo "$expected" | sed 's/ -fcf-protection[=a-z]*//')
    cmake --fresh -B "$mine/flags" -DBATON_CLIENT_ONLY=ON "$@" || return 1
    grep -m 1 '"command"' "$mine/flags/compile_commands.json" | tr ' ' '\n' |
        grep -E -e '^-O|D_FORTIFY|clash|cf-protection|auto-var-init' | xargs | tee /dev/stderr | grep -qxF -e "$expected"
}

packager_wins() {
    flags='-D_FORTIFY_SOURCE=2 -fno-stack-clash-protection -ftrivial-auto-var-init=pattern'
    [ "$(uname -m)" != x86_64 ] || flags="$flags -fcf-protection=none"
    hardening_is "$flags -O3" -DCMAKE_BUILD_TYPE=Release -DCMAKE_C_FLAGS="$flags"
}

ctest_fails() {
    ! ctest --test-dir "$mine/b" >"$mine/ctest.log" 2>&1 && grep BATON_TESTS=ON "$mine/ctest.log"
}

old_library_is_refused() {
    ! PKG_CONFIG_PATH=$mine/old-curl cmake -B "$mine/old" >"$mine/old.log" 2>&1 && grep 'libcurl >= ' "$mine/old.log"
}

check 'a release build with Makefiles' builds
check 'it has no warnings' lacks 'warning:' "$mine/build.log"
check 'it has no -Werror and no tests' lacks ' -Werror | -o tests/|"directory": ".*/b/tests' "$mine/b/compile_commands.json"
check 'ctest fails there, and says how to get the tests' ctest_fails
check 'it installs programs that run, and the library' is_installed
hardened='-O2 -D_FORTIFY_SOURCE=3 -fstack-clash-protection -fcf-protection'
check 'a build without a build type is optimised and hardened' hardening_is "$hardened -ftrivial-auto-var-init=zero"
check 'a sanitized one does not zero variables' hardening_is "$hardened" -DBATON_SANITIZE=address
check "a packager's hardening options win" packager_wins
check 'a library that is too old is named' old_library_is_refused
checks_end
