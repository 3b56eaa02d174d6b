#!/bin/sh
# A machine for one page, which forgets everything: this one's files below a layer that is thrown away, networks, processes and a
# host name of its own. baton is installed there as docs/operations/install.md says, and the command runs in the repository.
#
#   sandbox.sh COMMAND…
#
# BATON_DOCS_SANDBOX=off only runs the command. That is for a container, which is thrown away too and may create no namespaces.
set -eu
[ "${BATON_DOCS_SANDBOX:-}" != off ] || exec "$@"
here=$(cd "$(dirname "$0")" && pwd)
repository=$(cd "$here/../.." && pwd)

if [ "${1:-}" != --inside ]; then
    exec unshare --mount --pid --net --uts --ipc --fork --kill-child -- "$here/sandbox.sh" --inside "$@"
fi
shift

# over FOLDER: puts a layer over it, below $machine. The repository may be on a disk of its own.
over() {
    layer=$(mktemp -d "$layers/XXXXXX")
    mkdir "$layer/upper" "$layer/work"
    mount -t overlay overlay -o "lowerdir=$1,upperdir=$layer/upper,workdir=$layer/work" "$machine$1"
}

layers=/mnt
machine=/mnt/machine
mount -t tmpfs tmpfs "$layers"
mkdir "$machine"
over /
mount --rbind /dev "$machine/dev"
mount --rbind /sys "$machine/sys"
mount -t proc proc "$machine/proc"
for folder in /tmp /root /run /dev/shm; do
    mount -t tmpfs tmpfs "$machine$folder"
done
rm -f "$machine/etc/baton/client.env" # only in the overlay: it names the developer's own cluster
mkdir -p "$machine$repository" # it may be in one of those folders
over "$repository"
install -D "$repository/tests/e2e/bin/sendmail" "$machine/usr/local/sbin/sendmail"
ip link set lo up
ip address add 10.0.0.1/24 dev lo # the hosts of the examples
hostname host-a

# With another BATON_WERROR than the build's, the quickstart would compile everything again.
werror=$(sed -n 's/^BATON_WERROR:BOOL=//p' "$repository/build/release/CMakeCache.txt")
# shellcheck disable=SC2016 # the inner shell's
exec chroot "$machine" /usr/bin/env -i HOME=/root USER=root TERM=dumb LANG=C.UTF-8 ${werror:+"BATON_WERROR=$werror"} \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    sh -c 'cd "$1" && shift && cmake --install build/release --prefix /usr/local >/dev/null && ldconfig && exec "$@"' \
    sh "$repository" "$@"
