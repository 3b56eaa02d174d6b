#!/bin/sh
# Runs the quickstart or the tests in a Debian container. Both scripts hand over to this one on a system that deps.sh or toolchain.sh
# cannot serve. It must work on macOS, so it uses only POSIX tools, and Docker or Podman.
#
#   deploy/container.sh --available            succeeds if Docker or Podman is installed
#   deploy/container.sh quickstart [--stop]    the container stays up, and publishes the nodes' ports on this machine's loopback
#   deploy/container.sh tests [ARGUMENT...]    the container is removed at the end
#   deploy/container.sh --remove               removes the containers, the images with the packages, and this checkout's build
#
# The container sees the checkout read-only at /baton, so its root user leaves no files there. /baton/build is a volume, which the
# quickstart and the tests share. It also holds the compiler and CMake. Logs are copied from it to the checkout's build/.
set -eu
cd "$(dirname "$0")/.."
base=docker.io/mambaorg/micromamba:2.9.0-debian13-slim # in full, or Podman may ask for the registry
images=localhost/baton-dev
image=$images:${base##*:} # an image that was made from another base is not reused
volume=baton-build-$(pwd -P | cksum | cut -d ' ' -f 1) # one for each checkout: ninja would mistake another's objects for current ones
demo=baton-quickstart

say() {
    printf '%s\n' "$@" >&2
}

fail() {
    say "$@"
    exit 1
}

# Sets $engines to the installed engines that work, and $engine to the first of them.
find_engines() {
    engines='' errors=''
    for candidate in docker podman; do
        command -v "$candidate" >/dev/null || continue
        if error=$("$candidate" ps 2>&1 >/dev/null); then
            engines="$engines $candidate"
            engine=${engine:-$candidate}
        else
            errors="$errors$candidate ps: $error
"
        fi
    done
    [ -n "$engines" ] || fail "On this system baton is built in a container, but neither Docker nor Podman works:" "$errors" \
        "Start Docker, or on macOS run 'podman machine start'. If Docker denies permission, join the group docker and log in again."
}

remove_container() {
    "$engine" rm --force "$container" >/dev/null 2>&1 || :
}

# start IMAGE [OPTION...]. label=disable lets the container read the checkout under SELinux, without relabelling the files.
start() {
    from=$1
    shift
    "$engine" run --detach --init --name "$container" --user root --security-opt label=disable \
        --volume "$PWD:/baton:ro" --volume "$volume:/baton/build" --workdir /baton "$@" "$from" sleep infinity >/dev/null
}

# In the background, because a shell runs no trap until a foreground command has ended.
inside() {
    "$engine" exec "$container" "$@" &
    wait $!
}

# The packages go into an image, so that only the first run installs them. nano is for the tutorial.
make_image() {
    say "Installing the packages into the image $image. Later runs reuse it."
    start "$base"
    inside sh -c 'tests/deps.sh unit ordinary && deploy/deps.sh nano && apt-get clean' >&2
    "$engine" commit "$container" "$image" >/dev/null
    remove_container
}

# prepare NAME: from here on, every exit removes the container of that name.
prepare() {
    container=$1
    say "This system lacks packages or tools that baton needs, so the work is done in a Debian container, with $engine. The checkout is /baton there."
    trap 'trap "" HUP INT TERM; remove_container' EXIT
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 143' TERM
    mkdir -p build # the volume's mount point
    give_back
    remove_container
    "$engine" image inspect "$image" >/dev/null 2>&1 || make_image
}

# Under sudo, the files that this script writes would belong to root.
give_back() {
    # shellcheck disable=SC2012 # stat has other options on macOS
    [ "$(id -u)" -ne 0 ] || chown -R "$(ls -dn . | awk '{ print $3 ":" $4 }')" build
}

# run_with_logs PATTERN COMMAND...: afterwards copies the files that match PATTERN from the volume to build/.
run_with_logs() {
    pattern=$1 status=0
    shift
    inside "$@" || status=$?
    "$engine" exec "$container" sh -c "cd build && tar -cf - $pattern" 2>/dev/null | tar -xf - -C build || :
    give_back
    return "$status"
}

engine=
case $* in
--available)
    { command -v docker || command -v podman; } >/dev/null
    ;;
quickstart)
    find_engines
    prepare "$demo"
    start "$image" --env "QUICKSTART_SHELL=$engine exec -it $demo bash" \
        --publish 127.0.0.1:7420:7420 --publish 127.0.0.1:7422:7422 --publish 127.0.0.1:7424:7424 ||
        fail "The container did not start. If port 7420, 7422 or 7424 is taken, stop what uses it, such as another baton demo."
    run_with_logs quickstart-build.log deploy/quickstart.sh
    trap - EXIT
    ;;
'quickstart --stop')
    find_engines
    container=$demo
    result="found no container $demo in$engines. If you started the demo with sudo, stop it with sudo."
    for engine in $engines; do
        "$engine" container inspect "$demo" >/dev/null 2>&1 || continue
        inside deploy/quickstart.sh --stop >/dev/null 2>&1 || : # deletes the nodes' data from the volume
        remove_container
        [ -z "$("$engine" ps --quiet --filter "name=^$demo\$")" ] || fail "$engine could not remove the container $demo."
        result="stopped the cluster and removed the container $demo; deploy/container.sh --remove also deletes the build"
    done
    echo "$result"
    ;;
tests | 'tests '*)
    shift
    find_engines
    prepare "baton-tests-$$"
    start "$image" --env BATON_WERROR --env BATON_CLUSTER_SEED --env BATON_FLIPS_SEED
    run_with_logs 'tests/*.log' tests/run.sh "$@"
    ;;
--remove)
    find_engines
    for engine in $engines; do
        for container in $("$engine" ps --all --quiet --filter "volume=$volume"); do
            remove_container
        done
        ! "$engine" volume inspect "$volume" >/dev/null 2>&1 || "$engine" volume rm "$volume"
        for name in $("$engine" images --format '{{.Repository}}:{{.Tag}}' | grep "^$images:"); do
            "$engine" image rm "$name"
        done
    done
    ;;
*)
    say "usage: deploy/container.sh --available | quickstart [--stop] | tests [ARGUMENT...] | --remove"
    exit 64
    ;;
esac
