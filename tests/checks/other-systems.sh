#!/bin/sh
# On other systems than Debian 12 and 13, the quickstart, archive.sh and the test command say what to do instead, and change nothing. A
# mount namespace gives each system its /etc/os-release, and its package tools are mocks. Ends with a line `N passed, N failed`.
# shellcheck disable=SC2016 # expanded by other shells
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
unshare -rm true || { echo 'needs a mount namespace' && exit 77; }
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
. "$root/tests/checks.sh"
cd "$root" && mkdir "$mine/checkout" "$mine/bin" && cp --parents deploy/*.sh tests/*.sh "$mine/checkout" && cd "$mine/checkout" || exit 1
for tool in awk cat cut date dirname flock grep head id mkdir mktemp nproc rm sed sort tail tr uname; do
    ln -s "$(command -v "$tool")" "$mine/bin"
done
for tool in apt-get sudo cmake; do
    printf '#!/bin/sh\necho "$0" >>"%s"\n' "$mine/calls" >"$mine/bin/$tool" && chmod +x "$mine/bin/$tool"
done

# advises ID VERSION COMMAND
advises() {
    printf 'ID=%s\nVERSION_ID=%s\n' "$1" "$2" >"$mine/os-release"
    ! unshare -rm sh -c 'mount --bind "$0/os-release" /etc/os-release && PATH=$0/bin exec "$1"' "$mine" "$3" >"$mine/output" 2>&1 &&
        cat "$mine/output" && [ ! -e "$mine/calls" ] || return 1
    for text in "'$1 $2'" 'linux-ARCH.tar.gz' 'debian:13 deploy/archive.sh' 'docker run --rm -it' libjansson-dev; do
        grep -qF "$text" "$mine/output" || return 1
    done
}

for command in deploy/quickstart.sh deploy/archive.sh tests/run.sh; do
    rm -f "$mine/bin/dpkg-query"
    check "$command on RHEL" advises rhel 9.4 "$command"
    ln -s /bin/false "$mine/bin/dpkg-query"
    check "$command on Ubuntu" advises ubuntu 22.04 "$command"
done
checks_end
