#!/bin/sh
# Runs a cluster and agents from the amd64 and the arm64 archive of a release. The foreign one runs under qemu-user.
#
#   tests/deploy/arm64/run.sh [FOLDER]    FOLDER has both archives (default: the release that tests/deploy/release/downloads.sh has built)
#
# Unless the machine runs foreign programs already, qemu is registered only in a user namespace, which needs Linux 6.7.
# qemu has no kernel AIO, so the foreign node writes its log through the thread pool.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
dist=${1:-$root/build/downloads-test/clone/build/dist}
work=$root/build/arm64-test
native=$(dpkg --print-architecture)
foreign=arm64 cpu=aarch64
[ "$native" = amd64 ] || foreign=amd64 cpu=x86_64

rm -rf "$work"
for arch in amd64 arm64; do
    set -- "$dist"/baton-[0-9]*-linux-$arch.tar.gz
    [ -f "$1" ] || { echo "run.sh: $dist has no archive for $arch: run tests/full.sh release first" >&2 && exit 1; }
    mkdir -p "$work/$arch" && tar -C "$work/$arch" --strip-components=1 -xf "$1"
done
export BATON_PROGRAM="$work/$native/bin/baton" FOREIGN_ARCHIVE="$work/$foreign"
set -- /usr/bin/python3 -B "$here/main.py" "$work/$native/sbin/batond"
! "$FOREIGN_ARCHIVE/bin/baton" --version >/dev/null 2>&1 || exec "$@"

mount='mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc'
unshare --map-root-user --mount sh -c "$mount" || {
    echo "this needs Linux 6.7, or qemu-user-static registered with binfmt_misc"
    exit 77
}
exec unshare --map-root-user --mount sh -ec "$mount
    grep ^: /usr/lib/binfmt.d/qemu-$cpu.conf >/proc/sys/fs/binfmt_misc/register
    exec \"\$@\"" - "$@"
