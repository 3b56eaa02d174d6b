#!/bin/sh
# The command of docs/operations/install.md that builds the archive without Debian, in a fresh clone. Run by `run.sh --archive`.
#
#   archive.sh FOLDER    FOLDER: for what the test itself writes
set -u
mine=$1
root=$(cd "$(dirname "$0")/../../.." && pwd)
clone=$root/build/containers/clone

. "$root/tests/checks.sh"
. "$root/tests/deploy/release/clone.sh"

# apt and micromamba need the machine's network, and a bridge would leave rules in its firewall.
docker() {
    shift
    podman run --network host --pull never "$@"
}

is_built() {
    rm -rf "$clone" && plain_clone "$clone" && cd "$clone" &&
        docker run --rm --user root -v "$PWD:/baton:z" -v /baton/build/release -e BATON_TOOLCHAIN=/opt/toolchain -w /baton \
            docker.io/mambaorg/micromamba:2.9.0-debian13-slim deploy/archive.sh
}

installs() {
    tar -C "$mine" -xzf "$clone"/build/archive/baton-*-linux-*.tar.gz && cd "$mine"/baton-*-linux-*/ &&
        ./baton init "$mine/cluster" n1=127.0.0.1 --notify-command cat &&
        unshare --net sh -c 'ip link set lo up && exec "$@"' sh ./batond setup "$mine/cluster/n1.bundle" --root "$mine/node" &&
        "$mine/node/usr/local/sbin/batond" --version && "$mine/node/usr/local/bin/baton" --version
}

mkdir -p "$mine" || exit 1
check 'the archive is built in a container' is_built
check 'its programs install and run outside it' installs
checks_end
