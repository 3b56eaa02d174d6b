#!/bin/sh
# Builds the image of deploy/Dockerfile, and runs the recipe for three hosts and deploy/compose.yaml with it: a race, a killed node, one that is
# cut off, restarts. Ends with a line `N passed, N failed`, and with 0 when none failed.
#
#   tests/deploy/containers/run.sh [SCRIPT]    SCRIPT: another test for the image, in place of cluster.sh; called as that one is
#   tests/deploy/containers/run.sh --build     only builds
#   tests/deploy/containers/run.sh --archive   builds the release archive in a container, in place of the image: archive.sh
#
# For other tests and deploy/release.sh, it leaves in build/containers: image.tar, labelled with $REVISION; the image's static baton
# and NOTICES; and image-sources.txt, which names the source of each Debian package in the image.
# With DEB_HOST_ARCH (see deploy/target.sh), --build cross-compiles and leaves them in build/containers-ARCH.
# PREBUILT names a folder of deploy/static.sh, whose baton is then not compiled again.
#
# Wants root and micromamba. The base images are made here instead of pulled; that, the packages and the compiler need the
# network. Images are kept below build/containers. Everything else is gone at the end, however it ends: it happens in
# namespaces of its own (processes, mounts, network), with a storage of its own, so that it meets neither the machine's
# containers nor its ports, and leaves no rules in its firewall.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
. "$root/deploy/target.sh"
work=$root/build/containers
image=localhost/baton
from=docker.io/library/$(sed -n 's/^FROM \(.*\) AS runtime$/\1/p' "$root/deploy/Dockerfile")
builder=$("$here/micromamba.sh" --name)
runtime=localhost/baton-runtime$cross
transient=/run/baton-containers # short, because sockets are in it
KEPT_MIB=4096       # older layers of the build's cache are dropped beyond this
DEADLINE_SECONDS=${DEADLINE_SECONDS:-900} # the build included

fail() {
    printf 'FAILED %s\n0 passed, 1 failed\n' "$*"
    exit 1
}

[ "$(id -u)" -eq 0 ] || {
    echo "containers are tested as root only"
    exit 77
}
command -v micromamba >/dev/null || { echo 'the compiler comes from conda-forge, which needs micromamba on the PATH' && exit 77; }

if [ "${1:-}" != --inside ]; then
    case ${1:-} in
    --build) script=$1 ;;
    --archive) script=$1 DEADLINE_SECONDS=$((DEADLINE_SECONDS * 2)) ;;
    *) script=$(realpath "${1:-$here/cluster.sh}") ;;
    esac
    [ -z "$cross" ] || [ "$script" = --build ] || fail "an image for $arch can only be built here: use --build"
    mkdir -p "$transient"
    exec timeout -k 5 "$DEADLINE_SECONDS" \
        unshare --mount --pid --fork --kill-child --mount-proc "$here/run.sh" --inside "$script"
fi
script=$2

# What only this run needs is on a tmpfs that nobody else sees: podman finds the state of a machine that has just booted.
mount -t tmpfs tmpfs "$transient"
mkdir -p "$work" "$work$cross"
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

# Makes the images that the Dockerfile's stages begin FROM.
bases() {
    # shellcheck disable=SC2046 # no mirror, or one
    [ -f "$work/debian.tar" ] || TMPDIR=$transient "$here/debian.sh" base "$work/debian.tar" $(mirror) || return 1
    podman image exists "$from" || podman import "$work/debian.tar" "$from" || return 1
    podman image exists "$builder" || "$here/micromamba.sh" buildah bud --isolation chroot --format docker --pull-never
}

# foreign_runtime NAME: makes what the Dockerfile's stage `runtime` would, which needs binfmt_misc for another architecture.
foreign_runtime() {
    packages=$(sed -n '/^ARG PACKAGES=/,/"$/p' "$root/deploy/Dockerfile" | tr -d '\\\n' | cut -d '"' -f 2)
    container=$(buildah from --pull-never "$from") || return 1
    # shellcheck disable=SC2046 # no mirror, or one
    buildah run --isolation chroot -v "$here:/scripts:ro" -v "$transient:/out" -v "$(realpath "$(command -v "$emulator")"):/emulator:ro" \
        --env ARCH="$arch" --env PACKAGES="$packages" "$container" /scripts/debian.sh runtime /out/runtime.tar $(mirror) &&
        buildah rm "$container" && podman import --arch "$arch" "$transient/runtime.tar" "$1" && rm "$transient/runtime.tar"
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
# than half a minute, so it is off unless BUILDAH_LAYERS=true. Buildah 1.28 would apply --platform to the build stage too.
docker() {
    shift
    buildah bud --isolation chroot --format docker --pull-never --build-arg REVISION="${REVISION:-unknown}" \
        ${PREBUILT:+-v "$PREBUILT:/prebuilt:ro"} \
        ${cross:+--build-arg TARGETARCH="$arch" --build-context "runtime=docker-image://$runtime"} "$@"
}

build() {
    # What another run left that was killed.
    podman pod rm --all --force --time 0 && podman rm --all --force --time 0 && podman volume prune --force && buildah rm --all || return 1
    bases || return 1
    [ "$script" = --build ] || monitor || return 1
    [ -z "$cross" ] || foreign_runtime "$runtime" || return 1
    (cd "$root" && docker build -f deploy/Dockerfile -t localhost/baton .) && export_image
}

export_image() {
    out=$work$cross
    rm -f "$out/image.tar"
    versioned=$image:$(sed -n 's/^ARG VERSION=//p' "$root/deploy/Dockerfile")
    podman tag "$image" "$versioned" && podman save --quiet --output "$out/image.tar" "$image" "$versioned" &&
        files=$(podman image mount "$image") &&
        cp "$files/usr/local/bin/baton" "$files/usr/local/share/doc/baton/NOTICES" "$out" || return 1
    # shellcheck disable=SC2016 # dpkg-query's fields
    dpkg-query --admindir="$files/var/lib/dpkg" -W -f '${source:Package}=${source:Version}\n' | sort -u >"$out/image-sources.txt"
    podman image unmount "$image"
}

if [ -d "$work/storage" ] && [ "$(du -sm "$work/storage" 2>/dev/null | cut -f 1)" -gt "$KEPT_MIB" ]; then
    rm -rf "$work/storage"
fi
if [ "$script" = --archive ]; then
    bases >"$work/build.log" 2>&1 || fail "the base images are made ($work/build.log)"
    exec "$here/archive.sh" "$transient/test"
fi
build >"$work/build.log" 2>&1 </dev/null || {
    tail -n 40 "$work/build.log"
    fail "the image is built from the checkout ($work/build.log)"
}
echo "ok     the image is built from the checkout"
[ "$script" != --build ] || exit 0
exec unshare --net "$script" "$image" "$transient/test"
