#!/bin/sh
# Builds the image of deploy/Dockerfile and runs deploy/compose.yaml with it: real containers, a race, a killed node, one that is
# cut off, restarts. Ends with a line `N passed, N failed`, and with 0 when none failed.
#
#   tests/containers/run.sh [SCRIPT]    SCRIPT: another test for the image, in place of cluster.sh; called as that one is
#   tests/containers/run.sh --build     only builds
#
# For other tests and deploy/release.sh, it leaves in build/containers: image.tar, labelled with $REVISION; the image's static baton,
# NOTICES and sources.list; and image-sources.txt, which names the source of each Debian package in the image.
#
# Wants root. Debian's base image is made here by mmdebstrap instead of pulled; that and the image's packages need the
# network. Images are kept below build/containers. Everything else is gone at the end, however it ends: it happens in
# namespaces of its own (processes, mounts, network), with a storage of its own, so that it meets neither the machine's
# containers nor its ports, and leaves no rules in its firewall.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
work=$root/build/containers
image=localhost/baton
transient=/run/baton-containers # short, because sockets are in it
KEPT_MIB=4096       # older layers of the build's cache are dropped beyond this
DEADLINE_SECONDS=${DEADLINE_SECONDS:-540} # the build included

fail() {
    printf 'FAILED %s\n0 passed, 1 failed\n' "$*"
    exit 1
}

[ "$(id -u)" -eq 0 ] || {
    echo "containers are tested as root only"
    exit 77
}

if [ "${1:-}" != --inside ]; then
    script=--build
    [ "${1:-}" = --build ] || script=$(realpath "${1:-$here/cluster.sh}")
    mkdir -p "$transient"
    exec timeout -k 5 "$DEADLINE_SECONDS" \
        unshare --mount --pid --fork --kill-child --mount-proc "$here/run.sh" --inside "$script"
fi
script=$2

# What only this run needs is on a tmpfs that nobody else sees: podman finds the state of a machine that has just booted.
mount -t tmpfs tmpfs "$transient"
mkdir -p "$work"
cat >"$work/storage.conf" <<END
[storage]
driver = "overlay"
graphroot = "$work/storage"
runroot = "$transient/storage"
[storage.options.overlay]
skip_mount_home = "true"
END
# Without systemd in charge nobody would run the health checks' timers; the test runs the checks itself.
cat >"$work/containers.conf" <<END
[containers]
default_ulimits = ["nofile=20000:20000", "nproc=1000:1000"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
tmp_dir = "$transient/libpod"
env = ["DISABLE_HC_SYSTEMD=true"]
[network]
network_backend = "netavark"
network_config_dir = "$transient/networks"
END
export CONTAINERS_CONF="$work/containers.conf" CONTAINERS_STORAGE_CONF="$work/storage.conf"

# Prints the mirror that this machine's packages come from, unless it is Debian's own: mmdebstrap knows that one, and the
# suites beside it.
mirror() {
    # shellcheck disable=SC2016 # apt's fields
    apt-get indextargets --format '$(REPO_URI) $(LABEL)' 2>/dev/null |
        awk '$2 == "Debian" && NF == 2 { print $1; exit }' | grep -v '//deb\.debian\.org/'
}

# base NAME: makes the image that the Dockerfile begins FROM. Like the one of that name it has no manuals and the like, and a
# dpkg that doesn't wait for the disk after each file. They are removed at the end, since filtering each package takes longer.
base() {
    suite=${1##*:}
    archive=$work/$suite.tar
    if [ ! -f "$archive" ]; then
        cat >"$transient/slim" <<END
force-unsafe-io
path-exclude=/usr/share/man/*
path-exclude=/usr/share/locale/*
path-exclude=/usr/share/doc/*
path-include=/usr/share/doc/*/copyright
END
        # shellcheck disable=SC2016,SC2046 # the hook's $1; no mirror, or one
        TMPDIR=$transient mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io \
            --customize-hook="copy-in $transient/slim /etc/dpkg/dpkg.cfg.d" \
            --customize-hook='rm -rf "$1"/usr/share/man/* "$1"/usr/share/locale/*' \
            --customize-hook='find "$1/usr/share/doc" ! -type d ! -name copyright -delete' \
            --customize-hook='truncate --size 0 "$1/etc/hostname" "$1/etc/resolv.conf"' \
            "${suite%-slim}" "$work/part.tar" $(mirror) &&
            mv "$work/part.tar" "$archive"
    fi && podman import "$archive" "$1"
}

# Prometheus as Debian packages it, under the name and with the paths of the image that compose.yaml wants.
monitor() {
    name=$(sed -n 's/^ *image: \(.*prometheus.*\)/\1/p' "$root/deploy/compose.yaml")
    podman image exists "$name" && return
    container=$(buildah from --pull-never "$from") && buildah copy "$container" "$(command -v prometheus)" /bin/prometheus &&
        buildah run --isolation chroot "$container" install -d -o nobody -g nogroup /prometheus &&
        buildah config --user nobody --entrypoint '["/bin/prometheus"]' --volume /prometheus "$container" &&
        buildah commit --rm "$container" "$name"
}

# As buildah does it without a daemon, and without a container for each step. Caching the build stage's layers costs more
# than half a minute, so it is off unless BUILDAH_LAYERS=true.
docker() {
    shift
    buildah bud --isolation chroot --format docker --build-arg REVISION="${REVISION:-unknown}" "$@"
}

build() {
    # What another run left that was killed.
    podman pod rm --all --force --time 0 && podman rm --all --force --time 0 && podman volume prune --force && buildah rm --all || return 1
    from=docker.io/library/$(sed -n 's/^FROM \([^ ]*\).*/\1/p' "$root/deploy/Dockerfile" | sort -u)
    podman image exists "$from" || base "$from" || return 1
    [ "$script" = --build ] || monitor || return 1
    (cd "$root" && docker build -f deploy/Dockerfile -t localhost/baton .) && export_image
}

export_image() {
    rm -f "$work/image.tar"
    versioned=$image:$(sed -n 's/^ARG VERSION=//p' "$root/deploy/Dockerfile")
    podman tag "$image" "$versioned" && podman save --quiet --output "$work/image.tar" "$image" "$versioned" &&
        files=$(podman image mount "$image") &&
        cp "$files/usr/local/bin/baton" "$files/usr/local/share/doc/baton/NOTICES" "$files/etc/apt/sources.list" "$work" || return 1
    # shellcheck disable=SC2016 # dpkg-query's fields
    dpkg-query --admindir="$files/var/lib/dpkg" -W -f '${source:Package}=${source:Version}\n' | sort -u >"$work/image-sources.txt"
    podman image unmount "$image"
}

if [ -d "$work/storage" ] && [ "$(du -sm "$work/storage" 2>/dev/null | cut -f 1)" -gt "$KEPT_MIB" ]; then
    rm -rf "$work/storage"
fi
build >"$work/build.log" 2>&1 </dev/null || {
    tail -n 40 "$work/build.log"
    fail "the image is built from the checkout ($work/build.log)"
}
echo "ok     the image is built from the checkout"
[ "$script" != --build ] || exit 0
exec unshare --net "$script" "$image" "$transient/test"
