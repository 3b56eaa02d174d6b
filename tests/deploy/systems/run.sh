#!/bin/sh
# Runs the README's two commands as a new user would: in a clean copy of the checkout, on a fresh system, as an ordinary user with sudo.
# The system has micromamba, but no compiler. Needs root, micromamba and a network. Ends with a line `N passed, N failed`.
#
#   tests/deploy/systems/run.sh SYSTEM            SYSTEM: debian-13 (see habits.sh), or ubuntu-stand-in (see ubuntu.sh)
#   tests/deploy/systems/run.sh SYSTEM COMMAND    runs a shell command as that user, in the system that a failed run has left
#
# The system is the folder build/systems/SYSTEM, which is removed if all checks pass. Processes, mounts and ports belong to
# namespaces that end with this script.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
work=$root/build/systems

if [ "${1:-}" != --inside ]; then
    case ${1:-} in
    debian-13 | ubuntu-stand-in) ;;
    *) echo 'usage: tests/deploy/systems/run.sh debian-13|ubuntu-stand-in [COMMAND]' >&2 && exit 64 ;;
    esac
    [ "$(id -u)" -eq 0 ] || { echo 'other systems are tested as root only' && exit 77; }
    command -v micromamba >/dev/null || { echo 'the compiler comes from conda-forge, which needs micromamba' && exit 77; }
    exec setpriv --pdeathsig KILL unshare --mount --pid --fork --kill-child --mount-proc "$here/run.sh" --inside "$@"
fi
name=$2
system=$work/$name
mine=$work/transient
checkout=/home/user/baton
user_settings='export LANG=C.UTF-8'
command_settings=true # only for the README's two commands
USER_ID=1000

. "$root/tests/checks.sh"
. "$root/tests/deploy/systems/system.sh"
. "$root/tests/deploy/systems/readme.sh"
. "$root/tests/deploy/systems/habits.sh"
. "$root/tests/deploy/systems/ubuntu.sh"
[ "$name" != debian-13 ] || use_habits

umask 022
install -d -m 700 "$work" "$mine" # the system has setuid programs
mount -t tmpfs tmpfs "$mine"
start_network

if [ $# -gt 2 ]; then
    mount_system
    as_user "$3"
    exit
fi

check 'a minimal Debian 13 has micromamba, a user with sudo and a copy of the checkout' make_system
[ "$failed" -eq 0 ] || checks_end
if [ "$name" = debian-13 ]; then
    check 'the user gets a German locale, a private checkout, and an apt that ignores http_proxy' install_habits
    check "the user's bash prints German" bash_prints_german
else
    check 'it becomes a stand-in for Ubuntu' make_ubuntu
fi
[ "$failed" -eq 0 ] || checks_end
check_readme
if [ "$name" = debian-13 ]; then
    check "batond uses Debian's libraft" uses_packaged_raft
    check_toolchain
else
    check_ubuntu
fi

if [ "$failed" -eq 0 ]; then
    remove_system
else
    echo "note: to look into the system: tests/deploy/systems/run.sh $name bash"
fi
checks_end
