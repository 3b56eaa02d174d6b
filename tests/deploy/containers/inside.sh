# shellcheck shell=sh
# What run.sh's scripts share, to be sourced: the network, and an end that leaves nothing. `mine` is for what a test itself writes.

# Also when interrupted. Whatever this doesn't reach ends with the namespaces.
finish() {
    podman pod rm --all --force --time 0
    podman rm --all --force --time 0
    podman volume prune --force
    podman network prune --force
} >/dev/null 2>&1

# shellcheck disable=SC2154 # the caller's
mkdir -p "$mine" || exit 1
trap finish EXIT
trap 'exit 1' INT TERM
ip link set lo up
