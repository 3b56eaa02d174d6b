#!/bin/sh
# Builds the client without the server's dependencies: with the oldest supported libcurl, and with musl.
# Ends with a line `N passed, N failed`.
#
#   tests/checks/client-only.sh BATOND
set -u
batond=$(realpath "$1") || exit 1
cd "$(dirname "$0")/../.." || exit 1
PATH=$(deploy/toolchain.sh) || exit
old_curl=$PWD/build/tools/libcurl-oldest
[ -e "$old_curl/lib/libcurl.so.4" ] || {
    echo 'needs tests/e2e/libcurl.sh oldest'
    exit 77
}
mine=$(mktemp -d) || exit 1
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; }; rm -rf "$mine"' EXIT
trap 'exit 1' HUP INT TERM
. tests/checks.sh
baton=$mine/glibc/bin/baton

# configure NAME MODULE [OPTION...]: pkg-config knows only the client's libraries, with MODULE as the one for TLS.
configure() {
    build=$mine/$1
    mkdir "$build" "$build/pkgconfig" || return 1
    for module in jansson yaml-0.1 libmicrohttpd libxxhash "$2"; do
        sed '/^Requires.private:/d; /^Cflags:/d' "$(pkg-config --variable=pcfiledir "$module")/$module.pc" >"$build/pkgconfig/$module.pc"
    done
    cp "$old_curl/lib/pkgconfig/libcurl.pc" "$build/pkgconfig" || return 1
    shift 2
    PKG_CONFIG_LIBDIR=$build/pkgconfig cmake -B "$build" -G Ninja -DBATON_CLIENT_ONLY=ON -DBATON_WERROR=ON -DCMAKE_C_FLAGS=-O0 "$@"
}

builds_with_old_curl() {
    configure glibc gnutls && cmake --build "$build" && ldd "$baton" | grep "$old_curl/lib/libcurl.so.4" &&
        grep -q "$old_curl/include" "$build/compile_commands.json"
}

# needs FILE LIBRARY...: exactly these, in alphabetical order.
needs() {
    found=$(readelf -d "$1" | sed -n 's/.*(NEEDED).*\[\(lib[a-z0-9-]*\)\.so.*/\1/p' | LC_ALL=C sort | xargs)
    shift
    echo "needs $found"
    [ "$found" = "$*" ]
}

installs_only_the_client() {
    DESTDIR=$mine/root cmake --install "$mine/glibc" && [ -x "$mine/root/usr/local/bin/baton" ] &&
        find "$mine/root" -name libbaton.so.0 | grep . && ! find "$mine/root" -name 'batond*' | grep .
}

free_port() {
    /usr/bin/python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'
}

runs_a_job_over_https() {
    deploy/make-certs.sh "$mine/tls" n1,localhost,127.0.0.1 || return 1
    port=$(free_port)
    "$batond" --node n1 --data-dir "$mine/data" --http "127.0.0.1:$port" --raft "127.0.0.1:$(free_port)" \
        --tls-cert "$mine/tls/n1.pem" --tls-key "$mine/tls/n1.key" --tls-ca "$mine/tls/ca.pem" 2>"$mine/server.log" &
    server=$!
    export BATON_ENDPOINT="https://localhost:$port" BATON_CA_FILE="$mine/tls/ca.pem"
    poll "$baton" health && "$baton" run job --ttl 1m --occurrence once -- echo ran | grep -x ran &&
        "$baton" run job --ttl 1m --occurrence once -- false
}

# Debian has no libraries for musl. Those for glibc serve to link with, which proves that musl has each function that the client
# calls; the result cannot run.
builds_with_musl() {
    architecture=/usr/include/$(cc -print-multiarch)
    mkdir "$mine/include" || return 1
    cp -rs /usr/include/jansson*.h /usr/include/yaml.h /usr/include/xxh*.h /usr/include/microhttpd.h /usr/include/openssl \
        /usr/include/linux /usr/include/asm-generic "$mine/include" &&
        cp -rs "$architecture/asm" "$architecture/openssl" "$mine/include" || return 1
    export REALGCC=gcc # musl-gcc would call Debian's own
    configure musl libcrypto -DCMAKE_C_COMPILER=musl-gcc -DCMAKE_C_FLAGS="-O0 -idirafter $mine/include" \
        -DCMAKE_EXE_LINKER_FLAGS=-Wl,--allow-shlib-undefined -DCMAKE_SHARED_LINKER_FLAGS=-Wl,--no-undefined &&
        cmake --build "$build" && readelf -l "$build/bin/baton" | grep ld-musl
}

check 'the client builds alone, with libcurl 7.76' builds_with_old_curl
check 'baton links only what it needs' needs "$baton" libc libcurl libgnutls libjansson libmicrohttpd libyaml-0
check 'so does libbaton' needs "$mine/glibc/client/lib/libbaton.so" libc libcurl libjansson
check 'it installs no server' installs_only_the_client
check 'it runs a job once, over HTTPS' runs_a_job_over_https
check 'the client builds with musl, and with OpenSSL in place of GnuTLS' builds_with_musl
checks_end
