#!/bin/sh
# Runs deploy/release.sh in a clone without tags, then uses each file as docs/operations/downloads.md says. Needs root.
#
#   tests/deploy/release/downloads.sh [FOLDER]    FOLDER: test this build/dist in place of building one
# shellcheck disable=SC2016 # expanded by other shells
set -u
root=$(cd "$(dirname "$0")/../../.." && pwd)
work=$root/build/downloads-test
. "$root/tests/checks.sh"
. "$root/tests/deploy/release/clone.sh"
[ "$(id -u)" -eq 0 ] || { echo "a release is built and tested as root only" && exit 77; }

if [ "${1:-}" != --inside ]; then
    if [ $# -eq 0 ]; then
        rm -rf "$work/clone" && plain_clone "$work/clone" && "$work/clone/deploy/release.sh" || exit 1
        set -- "$work/clone/build/dist"
    fi
    "$root/tests/deploy/kubernetes/run.sh" --install || exit 1
    exec unshare --mount --pid --fork --kill-child --mount-proc "$0" --inside "$(realpath "$1")"
fi

mine=$work/run scratch=$work/run debs=$2
. "$root/tests/deploy/packages/systems.sh"
version=$("$root/deploy/release.sh" --check) && mkdir -p "$mine" "$cache" && mount -t tmpfs tmpfs "$mine" &&
    cp -r "$debs" "$mine/downloads" && cd "$mine/downloads" || exit 1
PATH=$root/build/kubernetes/bin:$("$root/deploy/toolchain.sh") || exit 1
native=$(dpkg --print-architecture)
foreign=$(printf '%s\n' amd64 arm64 | grep -vx "$native")
export BATON_CLIENT_CONFIG=/dev/null BATON_ENDPOINT=http://127.0.0.1:7420

checksums() {
    sha256sum --check --ignore-missing SHA256SUMS &&
        [ "$(awk '{ print $2 }' SHA256SUMS | sort)" = "$(printf '%s\n' * | grep -vx SHA256SUMS | sort)" ]
}

# cpu ARCH: its name in RPM and qemu.
cpu() {
    echo "$1" | sed 's/amd64/x86_64/; s/arm64/aarch64/'
}

# run_on ARCH ROOT PROGRAM ARGUMENT...: under qemu for the foreign architecture, without binfmt_misc.
run_on() (
    qemu=$(command -v "qemu-$(cpu "$1")-static") system=$2
    [ "$1" = "$native" ] && qemu= || cp "$qemu" "$system/qemu" || exit
    shift 2
    exec chroot "$system" ${qemu:+/qemu} "$@"
)

# programs FOLDER...: lists the programs and libraries in $mine/programs. -xdev: the archive's folder has a /proc.
programs() {
    find "$@" -xdev -type f -exec file {} + | sed -n 's/: *\(ELF\|current ar archive\).*//p' >"$mine/programs" && [ -s "$mine/programs" ]
}

# built_for ARCH FOLDER: all of its programs and libraries. Those for arm64 must also load with pages of 64 KiB, as RHEL can have.
built_for() {
    machine=X86-64 page=4096
    [ "$1" = amd64 ] || machine=AArch64 page=65536
    programs "$2" && ! xargs readelf -h <"$mine/programs" | grep Machine: | grep -v "$machine" || return 1
    while read -r program; do
        readelf -lW "$program" | awk '$1 == "LOAD" { print $2, $3, $NF }' | while read -r offset address alignment; do
            [ $((alignment % page + (address - offset) % page)) = 0 ] || { echo "$program needs smaller pages" && exit 1; }
        done || return 1
    done <"$mine/programs"
}

# needs_no_toolchain ARCH: a user has neither the compiler's folder nor its libraries. The RPMs have the archive's programs.
needs_no_toolchain() {
    set -- "debs-$1" baton-static-*-"$1" "baton-$version-linux-$1" "image-$1/usr/local"
    programs "$@" && xargs readelf -dW <"$mine/programs" >"$mine/dynamic" || return 1
    ! sed -n 's/.*(R\(UN\)\?PATH).*\[\(.*\)\]/\2/p' "$mine/dynamic" | grep -vxF -e '$ORIGIN' -e '$ORIGIN/../lib/baton:/usr/lib/baton' &&
        ! grep -E 'NEEDED.*lib(gcc_s|atomic|stdc)' "$mine/dynamic" &&
        ! find "$@" -xdev -type f -exec grep -lE 'toolchain/|-conda-linux-gnu' {} + | grep .
}

# needs_old_glibc ARCH: a new linker can also ask for features of the loader, with names such as GLIBC_ABI_DT_RELR.
# Only the debs use the host's glibc.
needs_old_glibc() {
    programs "debs-$1" && xargs readelf -VW <"$mine/programs" | sed -n 's/.*Name: GLIBC_\([^ ]*\).*/\1/p' | sort -uV >"$mine/versions" &&
        cat "$mine/versions" && [ "$(tail -n 1 "$mine/versions")" = 2.34 ]
}

# deb_files ARCH
deb_files() {
    for package in batond baton libbaton0 libbaton-dev; do
        [ "$(dpkg-deb --field "$package"_*_"$1".deb Architecture)" = "$1" ] && dpkg-deb -x "$package"_*_"$1".deb "debs-$1" || return 1
    done
    built_for "$1" "debs-$1" && dpkg-deb --field batond_*_"$1".deb Depends | grep libgnutls30 &&
        zgrep -F -e data-dir -e 'data\-dir' "debs-$1/usr/share/man/man8/batond.8.gz"
}

# With the libraries that deploy/release.sh has installed here.
foreign_debs() {
    diff -r debs-amd64/usr/share/man debs-arm64/usr/share/man && for program in sbin/batond bin/baton; do
        "qemu-$(cpu "$foreign")-static" "debs-$foreign/usr/$program" --version | grep -F "${program#*/} $version" || return 1
    done
}

# packages SUITE: the foreign ones are only resolved.
packages() {
    stock_system "$1" && in_system "$1" "cd /packages
        dpkg --add-architecture $foreign
        apt-get -q update
        apt-get -q install --no-install-recommends --simulate --no-remove ./*_$foreign.deb
        apt-get -q install --no-install-recommends ./*_$native.deb
        baton --version | grep -F 'baton $version'
        batond --version | grep -F 'batond $version'
        test -f /usr/include/baton.h"
}

# With a storage of its own, and a network namespace that the clients below share.
docker() {
    nsenter --net="$mine/network" podman --root "$mine/storage" --runroot /run/storage --storage-driver vfs --runtime runc \
        --cgroup-manager cgroupfs --events-backend none "$@"
}

beside_server() {
    nsenter --net="$mine/network" "$@"
}

own_network() {
    mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /dev/shm && touch "$mine/network" &&
        unshare --net="$mine/network" ip link set lo up
}

# image_files ARCH: loads the image, and copies its files to image-ARCH.
image_files() {
    (cd "$1" && docker load --input baton-image-*.tar) && [ "$(docker inspect --format '{{.Architecture}}' localhost/baton)" = "$1" ] &&
        docker inspect --format '{{index .Labels "org.opencontainers.image.revision"}}' localhost/baton | grep -xE '[0-9a-f]{40}' &&
        cp -a "$(docker image mount localhost/baton)" "image-$1" && docker image unmount localhost/baton &&
        built_for "$1" "image-$1/usr/local" && cmp "image-$1/usr/local/bin/baton" baton-static-*-"$1"/baton &&
        docker inspect --format '{{json .Config.Env}} {{.Config.User}} {{.Config.Entrypoint}}' localhost/baton >"image-$1.facts" || return 1
    (cd "image-$1" && dpkg-query --admindir=var/lib/dpkg -W -f '${db:Status-Status} ${Package}\n' && sort etc/passwd etc/group &&
        stat -c '%n %u:%g %a' var/lib/baton etc/shadow tmp && cksum etc/ssl/certs/ca-certificates.crt) >>"image-$1.facts"
}

foreign_image() {
    diff image-amd64.facts image-arm64.facts && run_on "$foreign" "image-$foreign" /bin/bash -n /usr/local/bin/healthcheck.sh &&
        run_on "$foreign" "image-$foreign" /usr/local/bin/baton --version && mount -t proc proc "image-$foreign/proc" &&
        mount --bind /dev "image-$foreign/dev" || return 1
    beside_server chroot --userspec 7420:7420 "image-$foreign" /qemu /usr/local/sbin/batond --node n1 --data-dir /var/lib/baton \
        --http 127.0.0.1:7430 --raft 127.0.0.1:7431 &
    poll beside_server chroot "image-$foreign" /qemu /usr/local/bin/baton acquire image --ttl 1m --endpoint http://127.0.0.1:7430
}

image() {
    docker run --detach --name baton --pull never --network host --no-healthcheck --ulimit nofile=20000:20000 \
        --ulimit nproc=1000:1000 -e BATON_INSECURE=1 "localhost/baton:$version" --node n1 && poll docker exec baton healthcheck.sh
}

# names_libgcc NOTICES: with its version and its licence.
names_libgcc() {
    grep -E '^libgcc is .* from .*[0-9]+\.[0-9]' "$1" && grep -x 'GCC RUNTIME LIBRARY EXCEPTION' "$1"
}

# static_files ARCH: its folder is the root directory, so there is no library to load.
static_files() {
    (cd "$1" && tar -xf baton-static-*.tar.gz -C ..) && built_for "$1" baton-static-*-"$1" &&
        run_on "$1" baton-static-*-"$1" /baton --version | grep -F "baton $version" &&
        grep 'GNU LESSER GENERAL PUBLIC LICENSE' baton-static-*-"$1"/NOTICES && names_libgcc baton-static-*-"$1"/NOTICES
}

static_program() {
    beside_server baton-static-*-"$native"/baton run static --ttl 1m -- touch ran && [ -f ran ]
}

# archive_files ARCH: tests/deploy/arm64 runs a cluster from both archives.
archive_files() {
    folder=baton-$version-linux-$1
    tar -xf "$folder.tar.gz" && built_for "$1" "$folder" && cmp "$folder/bin/baton" baton-static-*-"$1"/baton &&
        diff -r "$folder/share/man/man8" "debs-$1/usr/share/man/man8" && mount -t proc -o X-mount.mkdir proc "$folder/proc" &&
        run_on "$1" "$folder" /lib/baton/server/ld.so /lib/baton/server/batond --version | grep -F "batond $version"
}

# rpm_files ARCH
rpm_files() {
    folder=baton-$version-linux-$1
    mkdir "rpms-$1" && for package in batond baton; do
        set -- "$1" "$package-$version"-*."$(cpu "$1")".rpm
        [ "$(rpm -qp --qf '%{ARCH}' "$2")" = "$(cpu "$1")" ] && ! rpm -qp --requires "$2" | grep -F .so &&
            rpm2archive - <"$2" | tar -C "rpms-$1" -xz || return 1
    done
    for path in bin/baton sbin/batond lib/baton/server; do
        diff -r "$folder/$path" "rpms-$1/usr/$path" || return 1
    done
}

library_sources() {
    tar -xf baton-library-sources-*.tar && grep '^bash=' baton-library-sources-*/image-sources.txt || return 1
    for name in glibc libmicrohttpd gnutls28 gmp keyutils libaio libidn2 libtasn1-6 libunistring nettle rtmpdump; do
        for notices in baton-*-linux-*/share/doc/baton/NOTICES; do
            versions=$(sed -n "s/^    $name=\([0-9]*:\)\{0,1\}//p" "$notices") && [ -n "$versions" ] || return 1
            for number in $versions; do
                ls baton-library-sources-*/*/"${name}_$number.dsc" || return 1
            done
        done
    done
    for file in baton-library-sources-*/debs/raft_*.dsc baton-library-sources-*/static/*.dsc baton-library-sources-*/archive/*.dsc \
        baton-library-sources-*/debs/libaio_*.dsc; do
        dpkg-source --no-copy --extract "$file" unpacked && rm -r unpacked || return 1
    done
}

wheel() (
    /usr/bin/python3 -m venv venv || exit
    export PATH="$PWD/venv/bin:$PATH" PIP_NO_INDEX=1
    pip install ./baton_client-*.whl &&
        beside_server python -c 'import baton_client; assert baton_client.Client().lock("wheel")(lambda: 7)() == 7'
)

npm_package() {
    echo '{}' >package.json && npm_config_offline=true npm install ./baton-lock-*.tgz &&
        beside_server node -e 'new (require("baton-lock").Baton)().withLock("npm", {}, () => console.log("ran"))' | grep -x ran
}

chart() {
    helm template baton ./baton-chart-*.tgz --namespace baton | grep -F "image: localhost/baton:$version" &&
        tar -xOf baton-chart-*.tgz baton/files/alerts.yaml | grep BatonNoLeader
}

# release.sh has built the debs and the image from it, but below a git repository.
source_archive() (
    export GIT_CEILING_DIRECTORIES="$PWD"
    tar -xf "baton-$version.tar.gz" && cd "baton-$version" && cmake -B build/plain -G Ninja -DCMAKE_BUILD_TYPE=Debug &&
        cmake --build build/plain -j "$(nproc)" && DESTDIR=$PWD/root cmake --install build/plain &&
        root/usr/local/sbin/batond --version && beside_server root/usr/local/bin/baton runs static | grep succeeded
)

check 'SHA256SUMS covers every file' checksums
! grep -q '^12\.' /etc/debian_version || check 'the debs install on Debian 12' packages bookworm
check 'the debs install on Debian 13' packages trixie
own_network || exit 1
for arch in "$foreign" "$native"; do # the image that is loaded last keeps the name
    mkdir "$arch" && ln ./*-"$arch".tar* "$arch" # what a user of it downloads
    check "the debs for $arch have its programs, and their man pages" deb_files "$arch"
    check "the static baton for $arch runs, and has its notices" static_files "$arch"
    check "the archive for $arch runs in an empty root" archive_files "$arch"
    check "the RPMs for $arch have the archive's programs, and need no library" rpm_files "$arch"
    check "the image for $arch loads" image_files "$arch"
    check "no file for $arch needs or names the toolchain" needs_no_toolchain "$arch"
    ! grep -q '^12\.' /etc/debian_version || check "the debs for $arch need only glibc 2.34" needs_old_glibc "$arch"
done
check "the debs for $foreign run under qemu" foreign_debs
check "the image for $foreign has the same packages, user and CAs, and serves under qemu" foreign_image
check "the image for $native serves" image
check 'the static baton runs a job' static_program
check "the libraries' sources match the notices, and unpack" library_sources
check 'the wheel runs a job' wheel
check 'the npm package runs a job' npm_package
check 'the chart names the loaded image' chart
check 'the source archive builds and installs' source_archive
docker rm --all --force --time 0 >/dev/null
checks_end
