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
    PATH=$("$repository/deploy/toolchain.sh")
    exec unshare --mount --pid --net --uts --ipc --fork --kill-child -- "$here/sandbox.sh" --inside "$@"
fi
shift

# over FOLDER [PLACE]: shows FOLDER in $machine, at PLACE or at its own path, below a layer that takes all writes.
# A layer leaves out whatever is mounted below FOLDER.
over() {
    layer=$(mktemp -d "$layers/XXXXXX")
    mkdir -p "$layer/upper" "$layer/work" "$machine${2:-$1}"
    mount -t overlay overlay -o "lowerdir=$1,upperdir=$layer/upper,workdir=$layer/work" "$machine${2:-$1}"
}

# link_program FILE: puts one of the caller's programs on the sandbox's PATH. If the sandbox lacks the file, as with nvm in /root or
# a tool cache on another mount, the program's installation appears below /run, so that the home folder stays empty.
link_program() {
    name=${1##*/}
    file=$(readlink -f "$1")
    if [ ! -e "$machine$file" ]; then
        installation=${file%/*}
        installation=${installation%/bin}
        over "$installation" "/run/programs/$name"
        file=/run/programs/$name${file#"$installation"}
    fi
    [ "$file" = "/usr/local/bin/$name" ] || ln -sf "$file" "$machine/usr/local/bin/$name"
}

layers=/mnt
machine=/mnt/machine
mount -t tmpfs tmpfs "$layers"
over /
mount --rbind /dev "$machine/dev"
mount --rbind /sys "$machine/sys"
mount -t proc proc "$machine/proc"
for folder in /tmp /root /run /dev/shm; do
    mount -t tmpfs tmpfs "$machine$folder"
done
rm -f "$machine/etc/baton/client.env" # only in the overlay: it names the developer's own cluster
over "$repository" # it may be in one of those folders, or on a disk of its own
[ -e "$machine$repository/build/plain" ] || ln -s release "$machine$repository/build/plain" # the manual's build from source

for program in cc c++ gcc g++ cmake; do
    if found=$(command -v "$program"); then
        link_program "$found"
    fi
done

# tests/deps.sh installs no Node.js if the caller has one. Node.js is asked for its folder, because PATH may lead to a version
# manager's shim, which needs the caller's home.
node_folder=$(node -p 'path.dirname(process.execPath)' 2>/dev/null) || node_folder=
for program in node npm npx; do
    if found=$(PATH=${node_folder:+$node_folder:}$PATH && command -v "$program"); then
        link_program "$found"
    fi
done

# In a container, /etc/hosts is mounted over an empty file. The file is removed first, because a link could lead out of the sandbox.
rm -f "$machine/etc/hosts"
echo '127.0.0.1 localhost' >"$machine/etc/hosts"
chmod 644 "$machine/etc/hosts"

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
