#!/bin/sh
# The README on a system that deploy/deps.sh cannot serve, with the Docker engine of run.sh. An ordinary user runs the commands in a
# fresh clone. The system calls itself Fedora, and the user's PATH has only programs that macOS has too.
#
#   readme.sh FOLDER    FOLDER: for what the test itself writes
set -u
mine=$1
root=$(cd "$(dirname "$0")/../../.." && pwd)
clone="$mine/my checkout"
user=$DOCKER_GROUP
. "$root/tests/checks.sh"
. "$root/tests/deploy/release/clone.sh"

make_system() {
    mkdir -p "$mine/bin" "$mine/home" && plain_clone "$clone" && chown -R "$user:$user" "$clone" "$mine/home" "$DOCKER_CONFIG" || return 1
    for tool in awk cat cksum curl cut dirname docker grep head id ls mkdir readlink sed sh tar timeout tr uname; do
        ln -s "$(command -v "$tool")" "$mine/bin" || return 1
    done
    printf 'ID=fedora\nVERSION_ID=43\n' >"$mine/os-release" && mount --bind "$mine/os-release" /etc/os-release
}

# exec_as_user COMMAND...: in a process group of its own, as in an interactive shell.
exec_as_user() {
    exec setsid setpriv --reuid "$user" --regid "$user" --clear-groups env -i --default-signal=INT \
        PATH="$mine/bin" HOME="$mine/home" DOCKER_HOST="$DOCKER_HOST" DOCKER_CONFIG="$DOCKER_CONFIG" "$@"
}

as_user() (
    exec_as_user "$@"
)

# exits STATUS COMMAND...: the user runs it, and its output is kept in $mine/output.
exits() {
    expected=$1
    shift
    as_user "$@" >"$mine/output" 2>&1
    status=$?
    cat "$mine/output"
    [ "$status" -eq "$expected" ]
}

# timed COMMAND...: the user runs it, and the step prints how long that took.
timed() {
    began=$(date +%s)
    exits 0 "$@" && echo "note: $* took $(($(date +%s) - began)) s" >>"$mine/notes"
}

# printed TEXT...: each is in exactly one line of the last output.
printed() {
    for text in "$@"; do
        [ "$(grep -cF -- "$text" "$mine/output")" -eq 1 ] || { echo "expected once: $text" && return 1; }
    done
}

# readme_commands PATTERN: the commands in the README's console blocks that begin with PATTERN.
readme_commands() {
    sed -n "s/^\\$ \\($1.*\\)/\\1/p" README.md
}

requests_work() {
    exits 0 sh -c "$(readme_commands 'curl .*\/locks\/')" && printed '"code":"lock_held"' 'peer host-a' &&
        exits 0 sh -c "$(readme_commands 'curl .*7420\/[hm]')" && printed '"status":"ok"' 'baton_raft_has_leader 1'
}

no_container_is_left() {
    ! docker ps --all --format '{{.Names}}' | grep .
}

remove_leaves_nothing() {
    exits 0 deploy/container.sh --remove && ! docker volume ls --quiet | grep baton-build && ! docker images | grep baton-dev
}

make_system && cd "$clone" || exit 1
docker tag debian:trixie-slim localhost/baton-dev || exit 1 # left by baton 1.2.0, and without micromamba
. "$root/tests/deploy/docker/hand-over.sh"
. "$root/tests/deploy/docker/compose.sh"
check '--remove deletes the volume and the images' remove_leaves_nothing
cat "$mine/notes"
checks_end
