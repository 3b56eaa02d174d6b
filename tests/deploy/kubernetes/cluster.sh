#!/bin/bash
# Runs a command beside a real one-node Kubernetes, which ends with the command. Needs root.
#
#   tests/deploy/kubernetes/cluster.sh COMMAND...    for example: bash
#
# The cluster has its own process, mount and network namespaces, without a default route, and keeps its state in memory. It
# changes nothing on the machine. node.sh starts its programs; their logs are in build/kubernetes/logs.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cgroups=()

[ "$(id -u)" -eq 0 ] || {
    echo "Kubernetes is tested as root only"
    exit 77
}
"$here/tools.sh"

# Below the caller's own cgroup in each hierarchy, so that the caller's limits also hold for the pods. With cgroup v2 alone a
# cgroup that has processes cannot pass on controllers, so there it is at the top.
make_cgroups() {
    local controllers path cgroup
    while IFS=: read -r _ controllers path; do
        controllers=${controllers#name=}
        cgroup=/sys/fs/cgroup/${controllers:-unified}${path%/}/baton-kubernetes-$$
        [ ! -e /sys/fs/cgroup/cgroup.controllers ] || cgroup=/sys/fs/cgroup/baton-kubernetes-$$
        [ -d "${cgroup%/*}" ] || continue
        mkdir "$cgroup"
        cgroups+=("$cgroup")
        # As a cgroup, a hundred processes would otherwise get the CPU share of one.
        [ ! -e "$cgroup/cpu.shares" ] || echo 8192 >"$cgroup/cpu.shares"
        [ ! -e "$cgroup/cpu.weight" ] || echo 800 >"$cgroup/cpu.weight"
        if [ "$controllers" = cpuset ]; then
            cat "$cgroup/../cpuset.cpus" >"$cgroup/cpuset.cpus"
            cat "$cgroup/../cpuset.mems" >"$cgroup/cpuset.mems"
        fi
    done </proc/self/cgroup
}

# The end of unshare kills the namespace's first process, and that all others. A cgroup can be removed once they are gone.
# shellcheck disable=SC2317 # the trap calls it
finish() {
    [ -z "${node:-}" ] || kill -KILL "$node" 2>/dev/null || :
    for _ in $(seq 300); do
        find "${cgroups[@]}" -depth -type d -delete 2>/dev/null || :
        [ -n "$(find "${cgroups[@]}" -maxdepth 0 2>/dev/null)" ] || return 0
        sleep 0.1
    done
    echo "cannot remove the cgroups ${cgroups[*]}" >&2
}

trap '[ "${#cgroups[@]}" -eq 0 ] || finish' EXIT
trap 'exit 1' HUP INT TERM
make_cgroups
(
    for cgroup in "${cgroups[@]}"; do
        echo "$BASHPID" >"$cgroup/cgroup.procs"
    done
    exec unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc \
        env -i TERM="${TERM:-dumb}" DNS_CACHE="${DNS_CACHE:-}" "$here/node.sh" "$@"
) <&0 &
node=$!
status=0
wait "$node" || status=$?
node=
exit "$status"
