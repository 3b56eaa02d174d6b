#!/bin/sh
# Runs deploy/release.sh in a clone without tags, then uses each file as docs/operations/downloads.md says. Needs root.
#
#   tests/release/downloads.sh [FOLDER]    FOLDER: test this build/dist in place of building one
# shellcheck disable=SC2016 # expanded by other shells
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$root/build/downloads-test
. "$root/tests/checks.sh"
. "$root/tests/release/clone.sh"
[ "$(id -u)" -eq 0 ] || { echo "a release is built and tested as root only" && exit 77; }

if [ "${1:-}" != --inside ]; then
    if [ $# -eq 0 ]; then
        rm -rf "$work/clone" && plain_clone "$work/clone" && "$work/clone/deploy/release.sh" || exit 1
        set -- "$work/clone/build/dist"
    fi
    "$root/tests/kubernetes/run.sh" --install || exit 1
    exec unshare --mount --pid --fork --kill-child --mount-proc "$0" --inside "$(realpath "$1")"
fi

mine=$work/run scratch=$work/run debs=$2
. "$root/tests/packages/systems.sh"
version=$("$root/deploy/release.sh" --check) && mkdir -p "$mine" "$cache" && mount -t tmpfs tmpfs "$mine" &&
    cp -r "$debs" "$mine/downloads" && cd "$mine/downloads" || exit 1
PATH=$root/build/kubernetes/bin:$PATH
export BATON_CLIENT_CONFIG=/dev/null BATON_ENDPOINT=http://127.0.0.1:7420

checksums() {
    sha256sum --check --ignore-missing SHA256SUMS &&
        [ "$(awk '{ print $2 }' SHA256SUMS | sort)" = "$(printf '%s\n' * | grep -vx SHA256SUMS | sort)" ]
}

# packages SUITE
packages() {
    stock_system "$1" && in_system "$1" "cd /packages
        apt-get -q update
        apt-get -q install --no-install-recommends ./*.deb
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

image() {
    mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /dev/shm && touch "$mine/network" &&
        unshare --net="$mine/network" ip link set lo up || return 1
    docker load --input baton-image-*.tar &&
        docker inspect --format '{{index .Labels "org.opencontainers.image.revision"}}' localhost/baton | grep -xE '[0-9a-f]{40}' &&
        docker run --detach --name baton --pull never --network host --no-healthcheck --ulimit nofile=20000:20000 \
            --ulimit nproc=1000:1000 -e BATON_INSECURE=1 "localhost/baton:$version" --node n1 &&
        poll docker exec baton healthcheck.sh
}

# Its folder is the root directory, so there is no library to load.
static_program() {
    tar -xf baton-static-*.tar.gz && chroot baton-static-*/ /baton --version | grep -F "baton $version" &&
        beside_server baton-static-*/baton run static --ttl 1m -- touch ran && [ -f ran ] &&
        grep 'GNU LESSER GENERAL PUBLIC LICENSE' baton-static-*/NOTICES
}

library_sources() {
    tar -xf baton-library-sources-*.tar && grep '^bash=' baton-library-sources-*/image-sources.txt || return 1
    for name in glibc libmicrohttpd; do
        ls baton-library-sources-*/static/"${name}_$(sed -n "s/^    $name=//p" baton-static-*/NOTICES).dsc" || return 1
    done
    for file in baton-library-sources-*/debs/raft_*.dsc baton-library-sources-*/debs/libaio_*.dsc baton-library-sources-*/static/*.dsc; do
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
check 'the image loads and serves' image
check 'the static baton runs a job, and has its notices' static_program
check "the libraries' sources match the notices, and unpack" library_sources
check 'the wheel runs a job' wheel
check 'the npm package runs a job' npm_package
check 'the chart names the loaded image' chart
check 'the source archive builds and installs' source_archive
docker rm --all --force --time 0 >/dev/null
checks_end
