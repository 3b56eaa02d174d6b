#!/bin/sh
# Boots clean Debian systems under systemd, to try the packages of deploy/packages.sh by hand. Needs root and `tests/deps.sh packages`.
#
#   tests/deploy/packages/hosts.sh up [HOST=SUITE…]       by default n1, n2, n3, h1 and h2, bookworm and trixie in turn
#   tests/deploy/packages/hosts.sh on HOST [SCRIPT]       a root shell there
#   tests/deploy/packages/hosts.sh copy HOST:FILE HOST    into the second host's /root
#   tests/deploy/packages/hosts.sh down
#
# The hosts have the addresses 10.0.0.1, 10.0.0.2 and so on, and reach only each other. The packages are in /root, not installed;
# their dependencies, cron, curl, sudo and python3 are in apt's cache. All is in memory, and gone after `down`.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
scratch=$root/build/packages-test/hosts
debs=$root/build/packages
# shellcheck source=tests/deploy/packages/support.sh
. "$here/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$here/systems.sh"

fail() {
    echo "hosts.sh: $*" >&2
    exit 1
}

# The process that keeps the namespaces alive.
keeper() {
    pgrep -xf "sh $here/hosts.sh --keep"
}

prepare() {
    mount_scratch
    for suite in $(printf '%s\n' "$@" | cut -d = -f 2 | sort -u); do
        stock_system "$suite"
        download "$suite" cron curl sudo python3 >/dev/null
    done
}

boot_all() {
    trap halt_hosts EXIT
    make_network
    number=0
    for host in "$@"; do
        number=$((number + 1))
        boot "${host%=*}" "10.0.0.$number" "$scratch/${host#*=}" >/dev/null
        echo "${host%=*}  10.0.0.$number  ${host#*=}"
    done
    mkfifo "$scratch/down"
    setsid -f sh "$here/hosts.sh" --keep >/dev/null 2>&1 </dev/null
    within 10 keeper >/dev/null
    trap - EXIT
}

command=${1:-}
[ $# -eq 0 ] || shift
case $command in
up)
    ! keeper >/dev/null || fail 'the hosts are already up'
    ls "$debs"/batond_*.deb >/dev/null || fail 'run deploy/packages.sh first'
    [ $# -gt 0 ] || set -- n1=bookworm n2=trixie n3=bookworm h1=trixie h2=bookworm
    mkdir -p "$scratch"
    exec unshare --mount "$here/hosts.sh" --prepare "$@"
    ;;
on | copy | down)
    pid=$(keeper) || fail 'no hosts are up'
    exec nsenter -m -n -t "$pid" "$here/hosts.sh" "--$command" "$@"
    ;;
--prepare)
    prepare "$@"
    exec unshare --net "$here/hosts.sh" --boot "$@"
    ;;
--boot) boot_all "$@" ;;
--keep) read -r _ <"$scratch/down" ;;
--on) enter "$1" TERM="${TERM:-dumb}" bash ${2:+-c "$2"} ;;
--copy) copy "${1%%:*}" "${1#*:}" "$2" ;;
--down)
    halt_hosts || :
    echo >"$scratch/down"
    ;;
*) fail 'usage: hosts.sh up [HOST=SUITE…] | on HOST [SCRIPT] | copy HOST:FILE HOST | down' ;;
esac
