#!/bin/sh
# Makes build/archive/baton-VERSION-linux-ARCH.tar.gz: batond and baton for any Linux, with units and manuals. On Debian 12 or 13.
#
#   deploy/archive.sh                 builds the release preset and the static baton, and packs them
#   deploy/archive.sh BUILD STATIC    packs a build tree that has its target `packages`, and the baton and NOTICES in STATIC
#
# DEB_HOST_ARCH (see target.sh) chooses ARCH. The same inputs make the same bytes. The last line of output is the archive's
# folder, which stays unpacked. FOLDER.sources lists the Debian source packages that must be offered with the archive.
# shellcheck disable=SC2016 # dpkg-query's fields, and the loader's $ORIGIN
set -eu
umask 022
export LC_ALL=C
root=$(cd "$(dirname "$0")/.." && pwd)
. "$root/deploy/target.sh"

# The source packages whose libraries need only a notice. Any other counts as copyleft.
PERMISSIVE='brotli curl cyrus-sasl2 e2fsprogs jansson krb5 libffi libpsl libssh2 libuv1 libzstd lz4 nghttp2 openldap openssl p11-kit
    protobuf-c xxhash zlib'

fail() {
    printf 'archive.sh: %s\n' "$*" >&2
    exit 1
}

# The files of the debs, for the prefix /usr/local.
install_files() {
    for component in batond baton; do
        DESTDIR=$work cmake --install "$build" --component "$component" --prefix /usr >/dev/null
    done
    mv "$work/usr" "$tree"
    mv "$work/etc/baton/batond.env" "$tree/share/doc/batond/examples"
    rm -r "$tree/share/lintian" "$tree"/share/doc/*/changelog.Debian.gz "$tree"/share/doc/*/copyright "$tree/share/doc/batond/changelog.gz"
    gunzip "$tree"/share/man/*/*
    sed -Ei 's#/usr/(s?bin|lib|share/doc)/baton#/usr/local/\1/baton#g' "$tree"/lib/systemd/system/* "$tree"/share/doc/*/examples/* \
        "$tree"/share/man/*/*
    gzip -9n "$tree"/share/man/*/*
    install -m 755 "$static/baton" "$tree/bin"
    install -m 644 "$root/LICENSE" "$tree/share/doc/baton"
    install -m 644 "$root/deploy/archive/README" "$tree"
    ln -s bin/baton sbin/batond "$tree"
}

# carry FILE NAME: copies a file of a Debian package, and notes the package.
carry() {
    file=$(realpath -e "$1") || fail "batond needs $1: run deploy/deps.sh"
    # dpkg knows some files only by their path without /usr.
    owner=$(dpkg-query --search "$file" 2>/dev/null || dpkg-query --search "${file#/usr}") ||
        fail "$file is from no Debian package, so its licence and source are unknown"
    echo "${owner%%: *}" >>"$work/packages"
    install -m 644 "$file" "$server/$2"
}

# carry_needed FILE: the libraries that it needs, and theirs. They are read and not run, so the architecture may be foreign.
carry_needed() (
    for library in $(patchelf --print-needed "$1"); do
        { [ "$library" != "$loader" ] && [ ! -e "$server/$library" ]; } || continue
        carry "/lib/$triplet/$library" "$library"
        carry_needed "$server/$library"
    done
)

# ignore_path FILE PATH: a carried file looks for PATH below /sys, where it can't exist. The host's file there is meant for the
# host's libraries, and may load code or disable what batond needs.
ignore_path() {
    grep -qaF "$2" "$server/$1" || fail "$1 no longer contains $2: update ignore_path in deploy/archive.sh"
    sed -i "s#$2#/sys${2#/???}#g" "$server/$1"
    echo "    $1: $2" >>"$work/changes"
}

# The real batond is not executable: started directly, it would get the host's loader.
install_server() {
    mkdir "$server"
    "${tool_prefix}strip" -o "$server/batond" "$tree/sbin/batond" || fail "$build is not a build for $arch"
    chmod 644 "$server/batond"
    loader=$(basename "$(patchelf --print-interpreter "$server/batond")")
    carry "/lib/$triplet/$loader" ld.so
    chmod 755 "$server/ld.so"
    carry_needed "$server/batond"
    # Unlike a RUNPATH, an RPATH also serves indirect dependencies and comes before LD_LIBRARY_PATH.
    patchelf --force-rpath --set-rpath '$ORIGIN' "$server/batond"
    ignore_path ld.so /etc/ld.so.preload
    ignore_path libgnutls.so.30 /etc/gnutls/config
    ignore_path libcrypto.so.3 /usr/lib/ssl
    # shellcheck disable=SC2086 # lists of options
    ${CC:-cc} ${LDFLAGS:-} -std=gnu23 -D_GNU_SOURCE -Os -Wall -Wextra $hardening \
        -fPIE -static-pie -s -Wl,--gc-sections,-z,now -o "$tree/sbin/batond" "$root/deploy/archive/launcher.c"
}

carried_sources() {
    xargs dpkg-query -W -f '${source:Package}=${source:Version}\n' <"$work/packages" | sort -u
}

notices() {
    cat <<END
baton is under the Apache License 2.0. This file has two parts: for batond, and for baton.

################ sbin/batond and lib/baton/server ################

batond comes with libraries from these source packages of Debian $(cat /etc/debian_version), which
\`apt-get source NAME=VERSION\` and https://snapshot.debian.org/ provide:

$(carried_sources | sed 's/^/    /')

Some of them, and their use, are covered by the GNU Lesser General Public License. Their sources come with each release of
baton. You may replace any library in lib/baton/server, and reverse engineer batond to debug such modifications.
sbin/batond contains code from glibc and from libgcc; deploy/archive.sh in baton's source relinks it.

The libraries are Debian's builds. deploy/archive.sh has made one change: these paths start with /sys instead.

$(cat "$work/changes")
END
    sort -u "$work/packages" | xargs "$root/deploy/notices.sh" --libgcc
    printf '\n################ bin/baton ################\n\n'
    cat "$static/NOTICES"
}

copyleft_sources() {
    # shellcheck disable=SC2086 # a list of words
    carried_sources | grep -v "$(printf '^%s=\n' $PERMISSIVE)"
}

case $#:${1:-} in
0: | 2:[!-]*) ;;
*) echo 'usage: deploy/archive.sh [BUILD STATIC]' >&2 && exit 64 ;;
esac
"$root/deploy/deps.sh" --release patchelf >&2
PATH=$("$root/deploy/toolchain.sh")
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
if [ $# -eq 0 ]; then
    "$root/deploy/packages.sh" build
    "$root/deploy/static.sh"
    echo "archive.sh: the linker's warnings about 'statically linked applications' are harmless: baton loads no modules of glibc" >&2
    set -- "$root/build/release$cross" "$root/build/static$cross"
fi
build=$1 static=$2
name=baton-$(sed -n 's/^project(baton VERSION \([^ ]*\) .*/\1/p' "$root/CMakeLists.txt")-linux-$arch
out=$root/build/archive
mkdir -p "$out"
work=$(mktemp -d "$out/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
tree=$work/$name
server=$tree/lib/baton/server

install_files
install_server
[ "$(readelf -h "$tree/bin/baton" | grep Machine)" = "$(readelf -h "$server/batond" | grep Machine)" ] ||
    fail "$static/baton is not a program for $arch"
notices >"$tree/share/doc/baton/NOTICES"
copyleft_sources >"$tree.sources"
tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=go-w,a-s --mtime="@$SOURCE_DATE_EPOCH" -I 'gzip -n' \
    -cf "$tree.tar.gz" "$name"
rm -rf "${out:?}/$name"
mv "$tree" "$tree.sources" "$tree.tar.gz" "$out"
echo "archive.sh: made $out/$name.tar.gz from this folder:" >&2
echo "$out/$name"
