#!/bin/sh
# Starts a Docker engine, and runs a test with it. Needs root, micromamba, a Debian mirror and conda-forge.
#
#   tests/deploy/docker/run.sh [SCRIPT]    SCRIPT: another test, in place of readme.sh
#
# The engine is Debian 13's, unpacked below build/docker. It runs with the test in process, mount and network namespaces of their
# own, so neither meets this machine's containers, ports or firewall. Only DNS, the mirror and conda-forge have a route, so no image can be
# pulled: the base images are made here. The members of group $DOCKER_GROUP may use the engine.
# Its images and volumes are deleted at the end.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
work=$root/build/docker
debian=$root/build/containers/debian.tar # shared with tests/deploy/containers
transient=/run/baton-docker # short, because sockets are in it
PACKAGES='docker.io docker-cli docker-buildx docker-compose containerd tini' # Debian 13's runc doesn't run on Debian 12
GATEWAY=10.0.2.2 RESOLVER=10.0.2.3 # slirp4netns's
DEADLINE_SECONDS=${DEADLINE_SECONDS:-5400}
export DOCKER_GROUP=54321
. "$root/tests/checks.sh"

# Prints the mirror that this machine's packages come from.
mirror() {
    # shellcheck disable=SC2016 # apt's fields
    apt-get indextargets --format '$(REPO_URI) $(LABEL)' | awk '$2 == "Debian" && NF == 2 { print $1; exit }'
}

# Prints where micromamba finds conda-forge unless it is configured otherwise, as in a container.
conda_forge() {
    micromamba info --no-rc --no-env | sed -n 's/^ *channels : //p'
}

# addresses_of URL...
addresses_of() {
    printf '%s\n' "$@" | sed 's|.*//\([^/:]*\).*|\1|' | xargs getent ahostsv4 | awk '{ print $1 }' | sort -u
}

trixie_apt() {
    apt-get -qq -o APT::Sandbox::User=root -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=- \
        -o Dir::State::Lists="$PWD/lists" -o Dir::State::Status=/dev/null -o Dir::Cache="$PWD" "$@"
}

unpack_engine() (
    rm -rf "$work/download" && mkdir -p "$work/download/lists/partial" && cd "$work/download"
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(mirror) trixie main" >sources.list
    trixie_apt update
    # shellcheck disable=SC2086 # a list of words
    trixie_apt download $PACKAGES
    for package in *.deb; do
        dpkg-deb --extract "$package" engine
    done
    mv engine "$work" && rm -r "$work/download"
)

# Control groups belong to no namespace, and can be removed only once their processes have ended.
# Their name must not begin with baton-, or tests in a container take theirs for that of a job.
remove_cgroups() {
    find /sys/fs/cgroup -depth -type d -regex ".*/docker-test-$$\(/.*\)?" -delete 2>/dev/null
}

clean_up() {
    kill -9 "$namespaces" "$uplink" 2>/dev/null || :
    poll remove_cgroups
    rm -rf "$work/data"
}

has_own_network() {
    [ "$(readlink "/proc/$1/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

outside() {
    [ "$(id -u)" -eq 0 ] || { echo 'Docker is tested as root only' && exit 77; }
    command -v micromamba >/dev/null || { echo 'the compiler comes from conda-forge, which needs micromamba on the PATH' && exit 77; }
    mkdir -p "$work" "${debian%/*}"
    [ -f "$debian" ] || "$here/../containers/debian.sh" base "$debian" "$(mirror)"
    [ -d "$work/engine" ] || unpack_engine
    addresses=$(addresses_of "$(mirror)" "$(conda_forge)")
    rm -rf "$work/data"
    uplink=
    # shellcheck disable=SC2086 # a list of addresses
    unshare --mount --net --pid --fork --kill-child --mount-proc "$work/engine/usr/bin/docker-init" -- \
        timeout "$DEADLINE_SECONDS" "$here/run.sh" --inside "$1" "docker-test-$$" $addresses &
    namespaces=$!
    trap clean_up EXIT
    trap 'exit 1' HUP INT TERM
    poll has_own_network "$namespaces"
    slirp4netns --configure --disable-host-loopback "$namespaces" tap0 >"$work/slirp4netns.log" 2>&1 &
    uplink=$!
    wait "$namespaces"
}

# inside SCRIPT CGROUP ADDRESS...
inside() {
    script=$1 cgroup=$2
    shift 2
    poll ip route delete default 2>/dev/null
    for address in "$@"; do
        ip route replace "$address" via "$GATEWAY"
    done

    # An ordinary user can reach these paths wherever the checkout is.
    mount -t tmpfs -o mode=755 tmpfs /run
    mkdir -p "$transient/engine" "$transient/data" "$transient/client" "$work/data"
    mount --bind "$work/engine" "$transient/engine"
    mount --bind "$work/data" "$transient/data"
    ln -s "$transient/engine/usr/libexec/docker/cli-plugins" "$transient/client"
    export PATH="$transient/engine/usr/sbin:$transient/engine/usr/bin:$PATH" DOCKER_HOST="unix://$transient/socket" DOCKER_CONFIG="$transient/client"
    unset DOCKER_CONTEXT

    echo '{}' >"$transient/daemon.json"
    # containerd writes to /opt.
    unshare --mount sh -c 'mount -t tmpfs tmpfs /opt && exec "$@"' sh \
        dockerd --config-file="$transient/daemon.json" --host="$DOCKER_HOST" --group="$DOCKER_GROUP" --data-root="$transient/data" \
        --exec-opt=native.cgroupdriver=cgroupfs --cgroup-parent="/$cgroup" --dns="$RESOLVER" --default-ulimit=nofile=20000:20000 \
        >"$work/dockerd.log" 2>&1 &
    poll docker info >/dev/null 2>&1 || { tail "$work/dockerd.log" && exit 1; }
    docker import "$debian" debian:trixie-slim >/dev/null
    "$here/../containers/micromamba.sh" docker build --quiet >/dev/null
    exec "$script" "$transient/test"
}

if [ "${1:-}" = --inside ]; then
    shift
    inside "$@"
else
    outside "$(realpath "${1:-$here/readme.sh}")"
fi
