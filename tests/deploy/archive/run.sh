#!/bin/sh
# Uses the archive and its RPMs where none of their libraries is installed: the archive in an empty root (empty_root.sh), and the
# RPMs in Debian 11 (rpms.sh). Needs root.
#
#   tests/deploy/archive/run.sh [BUILD STATIC]    as for deploy/archive.sh
#
# The last line is `N passed, N failed`. The tests run in namespaces of their own, so nothing is left behind.
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
scratch=$root/build/archive-test
debs=$root/build/packages
DEADLINE_SECONDS=1800

[ "$(id -u)" -eq 0 ] || { echo "the archive is tested as root only" && exit 77; }
if [ "${1:-}" != --inside ]; then
    mkdir -p "$scratch" "$root/build/packages-test"
    exec timeout -k 5 "$DEADLINE_SECONDS" unshare --mount --pid --fork --kill-child --mount-proc "$here/run.sh" --inside "$@"
fi
shift
# shellcheck source=tests/deploy/packages/support.sh
. "$root/tests/deploy/packages/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$root/tests/deploy/packages/systems.sh"
mount_scratch || exit 1

is_made() {
    "$root/deploy/archive.sh" "$@" >"$scratch/made" 2>"$scratch/messages" && folder=$(tail -n 1 "$scratch/made") &&
        grep -qF "$folder.tar.gz" "$scratch/messages"
    status=$?
    cat "$scratch/made" "$scratch/messages" && return "$status"
}

is_reproducible() {
    cp "$folder.tar.gz" "$scratch/first.tar.gz" &&
        (umask 077 && TZ=Asia/Tokyo "$root/deploy/archive.sh" "${1:-$root/build/release}" "${2:-$root/build/static}") &&
        cmp "$folder.tar.gz" "$scratch/first.tar.gz"
}

system_with_rpm() {
    mkdir -p "$debs" && stock_system bullseye && in_system bullseye 'apt-get -q install --no-install-recommends rpm'
}

# part NAME: runs that script in a network of its own, and adds its checks to ours.
part() {
    mkdir "$scratch/$1"
    unshare --net "$here/$1.sh" "$scratch/$1" "$folder" >"$scratch/$1.log" 2>&1
    status=$?
    grep -v '^[0-9]* passed, ' "$scratch/$1.log"
    passed=$((passed + $(grep -c '^ok ' "$scratch/$1.log")))
    failures=$(grep -c '^FAILED ' "$scratch/$1.log")
    [ "$status" = 0 ] || failed=$((failed + (failures > 0 ? failures : 1)))
}

check 'the archive is made' is_made "$@"
[ "$failed" = 0 ] || { summary; exit; }
check 'the same inputs make the same archive' is_reproducible "$@"
check 'the manual has the licence of each carried library' "$root/tests/checks/licenses.sh" --archive "$folder"
part empty_root
step 'a Debian 11 with rpm is made' system_with_rpm
step 'the RPMs are made' "$root/deploy/packages.sh" rpm "$folder"
[ "$failed" -gt 0 ] || part rpms
summary
