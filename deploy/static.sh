#!/bin/sh
# Builds one statically linked `baton` that runs in any Linux image. On Debian 12 or 13.
#
#   deploy/static.sh                build/static/baton, and build/static/NOTICES to distribute with it
#   deploy/static.sh --libraries    only the libraries, which are cached in build/static/libraries
#   deploy/static.sh --sources      the program, and the sources of the Debian libraries that it contains in build/static/sources
#
# With DEB_HOST_ARCH (see target.sh) it cross-compiles, in build/static-ARCH.
# libcurl is compiled from Debian's source package, with HTTP and HTTPS only. The other libraries are Debian's static ones.
# Missing packages are installed by deploy/deps.sh, which needs root; nothing else does. deploy/toolchain.sh provides the compiler.
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
. "$root/deploy/target.sh"
work=$root/build/static$cross
libraries=$work/libraries

case $* in
'' | --libraries | --sources) ;;
*)
    echo 'usage: deploy/static.sh [--libraries | --sources]' >&2
    exit 64
    ;;
esac

# apt_sources apt-get|apt-cache ARGUMENT...: with the source packages of the system's Debian mirrors, and with lists of its own.
apt_sources() {
    tool=$1
    shift
    "$tool" -qq -o Dir::Etc::SourceList="$work/apt/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$work/apt/lists" \
        -o Dir::Cache="$work/apt" -o APT::Sandbox::User="$(id -un)" "$@"
}

update_sources() {
    mkdir -p "$work/apt/lists/partial"
    # shellcheck disable=SC2016 # apt's fields
    apt-get indextargets --format 'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(REPO_URI) $(RELEASE) main' \
        'Origin: Debian' | sort -u >"$work/apt/sources.list"
    [ -s "$work/apt/sources.list" ] || {
        echo 'static.sh: apt knows no Debian mirror: run apt-get update' >&2
        exit 1
    }
    apt_sources apt-get update --error-on=any
}

# The newest version, from any suite that lists it: a mirror may list a security update in the main suite before it has the files.
unpack_curl() {
    suites=$(apt_sources apt-cache madison curl | awk '$NF == "Sources" { sub("/.*", "", $6); print $3, $6 }' | sort -rV |
        awk 'NR == 1 { newest = $1 } $1 == newest { print $2 }')
    for suite in $suites; do
        ! apt_sources apt-get source "curl/$suite" >/dev/null || return 0
    done
    echo "static.sh: can't download the source package curl" >&2
    exit 1
}

build_curl() (
    update_sources
    mkdir "$libraries/curl" && cd "$libraries/curl"
    unpack_curl
    # shellcheck disable=SC2046,SC2086 # lists of options
    cmake -S curl-*/ -B build -G Ninja $cmake_cross --log-level=WARNING -Wno-unused-cli -Wno-author \
        -DCMAKE_INSTALL_PREFIX="$libraries" -DCMAKE_INSTALL_LIBDIR=lib -DCMAKE_INSTALL_MESSAGE=NEVER -DCMAKE_UNITY_BUILD="$(unity)" \
        -DCMAKE_C_FLAGS="-Os -fPIE -ffunction-sections -fdata-sections $hardening" \
        -DCMAKE_BUILD_TYPE=MinSizeRel -DCMAKE_C_FLAGS_MINSIZEREL='-DNDEBUG -DOPENSSL_init_ssl=defer_tls' \
        -DHTTP_ONLY=ON -DCURL_USE_OPENSSL=ON -DCURL_CA_BUNDLE=none -DCURL_CA_PATH=none \
        $(printf -- '-DCURL_DISABLE_%s=ON ' ALTSVC AWS COOKIES DOH GETOPTIONS HSTS NETRC NTLM PROGRESS_METER \
            SHUFFLE_DNS SRP WEBSOCKETS) \
        $(printf -- '-D%s=OFF ' BUILD_SHARED_LIBS BUILD_CURL_EXE BUILD_TESTING BUILD_EXAMPLES BUILD_LIBCURL_DOCS BUILD_MISC_DOCS \
            ENABLE_MANUAL ENABLE_CURL_MANUAL PICKY_COMPILER CURL_ZLIB CURL_BROTLI CURL_ZSTD CURL_USE_LIBPSL CURL_USE_LIBSSH2 \
            USE_LIBIDN2 USE_NGHTTP2 ENABLE_UNIX_SOCKETS)
    cmake --build build --target install >build.log || {
        tail -n 40 build.log
        exit 1
    }
    # curl 7 names OpenSSL's shared libraries there.
    sed -i -e '/^Requires/d' -e 's/ -lcurl.*/ -lcurl -ldefer_tls/' -e 's/^Libs.private:.*/Requires.private: openssl/' \
        "$libraries/lib/pkgconfig/libcurl.pc"
    cp curl-*/debian/copyright "$libraries/curl.copyright"
    dpkg-parsechangelog -l curl-*/debian/changelog -S Version >"$libraries/curl.version"
    cd .. && rm -rf curl "$work/apt"
)

# Compiling all files as one takes half the time, and works from curl 8.1 on.
unity() {
    grep -q CMAKE_UNITY_BUILD curl-*/CMakeLists.txt && echo ON || echo OFF
}

# archive NAME: compiles standard input into libNAME.a.
archive() {
    ${CC:-cc} -Os -fPIE -c -x c -o "$libraries/$1.o" - && "${tool_prefix}ar" rcs "$libraries/lib/lib$1.a" "$libraries/$1.o"
}

# libcurl initialises all of OpenSSL at startup, which takes longer than a whole plain HTTP request. It calls this in place of
# OPENSSL_init_ssl, and OpenSSL does the rest on first use. openssl.cnf is never read, since it may name modules of the image.
# TLS needs neither the table of legacy cipher names nor a cleanup at exit, which every job start would pay for.
defer_tls() {
    archive defer_tls <<END
#include <openssl/crypto.h>
int defer_tls(uint64_t options, const OPENSSL_INIT_SETTINGS *settings)
{
    return OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ADD_ALL_CIPHERS | OPENSSL_INIT_NO_ATEXIT, settings);
}
END
}

# Debian's libmicrohttpd.a refers to GnuTLS, which Debian cannot link statically. The agent's monitoring page is plain HTTP, so
# only GnuTLS's initialisation is ever called. This replaces the dependency; compiling the library without it takes a minute.
detach_gnutls() {
    "${tool_prefix}nm" --undefined-only --quiet "$("${tool_prefix}pkg-config" --variable=libdir libmicrohttpd)/libmicrohttpd.a" |
        awk '$2 ~ /^gnutls_/ { print $2 }' | sort -u | while read -r name; do
        case $name in
        gnutls_global_init | gnutls_global_deinit) echo "int $name(void) { return 0; }" ;;
        *) echo "void $name(void) { __builtin_abort(); }" ;;
        esac
    done | archive no_gnutls
    sed -e '/^Requires.private:/d' -e "s|^Libs.private:.*|Libs.private: -L$libraries/lib -lno_gnutls -pthread|" \
        "$("${tool_prefix}pkg-config" --variable=pcfiledir libmicrohttpd)/libmicrohttpd.pc" \
        >"$libraries/lib/pkgconfig/libmicrohttpd.pc"
}

# The cache is stale when this script, the compiler, a library's package or the available curl has changed.
build_libraries() {
    key=$({ echo "$libraries $hardening" && cat "$root/deploy/static.sh" && ${CC:-cc} --version &&
        dpkg-query -W "libssl-dev:$arch" "libmicrohttpd-dev:$arch" && apt-cache madison curl; } | cksum)
    [ "$(cat "$libraries/key" 2>/dev/null)" != "$key" ] || return 0
    rm -rf "$libraries" "$work/cmake" && mkdir -p "$libraries"
    build_curl
    defer_tls
    detach_gnutls
    echo "$key" >"$libraries/key"
}

build_program() {
    # shellcheck disable=SC2086 # a list of options
    PKG_CONFIG_PATH=${PKG_CONFIG_PATH:+$PKG_CONFIG_PATH:}$libraries/lib/pkgconfig \
        cmake --fresh -S "$root" -B "$work/cmake" -G Ninja --log-level=WARNING -DBATON_STATIC=ON -DCMAKE_BUILD_TYPE=Release \
        -DCMAKE_C_FLAGS_RELEASE='-O2 -DNDEBUG' $cmake_cross
    rm -f "$work/cmake/bin/baton" # ninja doesn't notice a replaced library such as libc.a
    cmake --build "$work/cmake" --target baton
    "${tool_prefix}strip" -o "$work/baton" "$work/cmake/bin/baton"
}

# The Debian packages whose archives the linker took code from, as NAME or NAME:ARCH. libgcc has a notice of its own.
linked_packages() {
    sed -n 's|^\(/usr/[^ ]*\.a\)(.*|\1|p; s|^\(/lib/[^ ]*\.a\)(.*|\1|p' "$work/cmake/baton.map" | sort -u | xargs realpath |
        grep -v -e "^$work/" -e '^/usr/local/' -e '/libgcc[^/]*$' | xargs dpkg-query --search | sed 's/: .*//' | sort -u
}

# SOURCE=VERSION of each library in the program.
linked_sources() {
    echo "curl=$(cat "$libraries/curl.version")"
    # shellcheck disable=SC2016 # dpkg-query's fields
    linked_packages | xargs dpkg-query -W -f '${source:Package}=${source:Version}\n' | sort -u
}

notices() {
    cat <<END
baton is under the Apache License 2.0. This program also contains code from libgcc, and from these source packages of Debian
$(cat /etc/debian_version), which \`apt-get source NAME=VERSION\` and https://snapshot.debian.org/ provide:

$(linked_sources | sed 's/^/    /')

glibc and libmicrohttpd are under the GNU Lesser General Public License 2.1 or later. You may modify them, and reverse engineer
this program to debug such modifications. To relink, install your builds of libc6-dev or libmicrohttpd-dev and run
deploy/static.sh in baton's source.
END
    printf '\n======== curl ========\n\n'
    cat "$libraries/curl.copyright"
    linked_packages | xargs "$root/deploy/notices.sh" --libgcc
}

download_sources() (
    update_sources
    rm -rf "$work/sources" && mkdir "$work/sources" && cd "$work/sources"
    missing=
    for source in $(linked_sources); do
        apt_sources apt-get source --download-only --only-source "$source" >/dev/null || missing="$missing $source"
    done
    [ -z "$missing" ] || {
        echo "static.sh: build/static$cross/sources is incomplete: the mirror did not provide$missing." >&2
        echo "Get the missing ones from https://snapshot.debian.org/, or run this again after:" >&2
        echo "    apt-get update && apt-get install --only-upgrade $(linked_packages | xargs)" >&2
        exit 1
    }
)

# Debian 13's libcrypto.a needs zlib and zstd.
"$root/deploy/deps.sh" --client --release "libssl-dev:$arch" "zlib1g-dev:$arch" "libzstd-dev:$arch" dpkg-dev
PATH=$("$root/deploy/toolchain.sh")
build_libraries
[ "$*" != --libraries ] || exit 0
build_program
notices >"$work/NOTICES"
[ "$*" != --sources ] || download_sources
echo "$work/baton"
