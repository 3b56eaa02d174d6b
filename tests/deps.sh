#!/bin/sh
# Installs what the tests need, and what the build needs. As root or with sudo, unless nothing is missing; see deploy/deps.sh.
#
#   tests/deps.sh [--check] [GROUP...]    all groups unless given; tests/run.sh and tests/full.sh name the groups of their steps
#
# --check changes nothing, and succeeds if deploy/deps.sh supports the system or the packages are installed.
# Node.js is not installed: a group that needs it fails without a recent one. The groups of a plain tests/run.sh don't need it.
# Steps install their npm packages themselves, below build/. Packages for tests that need root are installed only for root.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
ALL='unit ordinary e2e languages generator compat web clients node analysis lint fuzz old-tools install client-only bench monitoring packages systems image containers docker release kubernetes docs'
NODE_VERSION=26

for_root() {
    [ "$(id -u)" -ne 0 ] || echo "$@"
}

# Debian's Node.js is too old, and developers have their own ways to install one.
require_node() {
    found=$(node --version 2>/dev/null) || found=
    major=${found%%.*}
    [ -n "$found" ] && [ "${major#v}" -ge "$NODE_VERSION" ] && command -v npm >/dev/null && return
    echo "deps.sh: these steps need Node.js $NODE_VERSION or later with npm, and the PATH has ${found:-none}. Nothing was changed.
Install it from https://nodejs.org, or run:
  micromamba create --prefix ~/node --channel conda-forge nodejs=$NODE_VERSION && PATH=~/node/bin:\$PATH" >&2
    exit 1
}

# Prints the Debian packages of a group.
packages() {
    case $1 in
    unit) echo openssl ;;
    node) echo Node.js ;; # not a package: see require_node
    harness) echo python3-jsonschema openssl ca-certificates ;;
    releases) echo git ;; # tests/upgrade/build.sh and tests/compat take the last release from the history
    ordinary) echo strace faketime xz-utils "$(packages harness)" ;;
    e2e) # prometheus: promtool. Java: openapi/examples.
        echo prometheus golang-go nginx haproxy exim4-daemon-light bsd-mailx apprise etcd-server etcd-client openssh-client \
            "$(packages ordinary)" "$(packages releases)" "$(packages node)"
        command -v javac >/dev/null || echo default-jdk-headless
        for_root mount e2fsprogs btrfs-progs xfsprogs iproute2 iptables cron
        ;;
    python) echo python3-pip python3-venv python3-apscheduler python3-celery python3-django python3-redis python3-gevent python3-eventlet ;;
    languages)
        echo faketime golang-go golang-github-robfig-cron-dev redis-server "$(packages releases)" "$(packages python)" \
            "$(packages harness)" "$(packages node)"
        ;;
    generator) # for the clients of OpenAPI Generator, which is not installed
        echo libjackson2-databind-java libjsr305-java libgeronimo-annotation-1.3-spec-java "$(packages harness)"
        command -v javac >/dev/null || echo default-jdk-headless
        ;;
    compat) echo "$(packages e2e)" "$(packages languages)" ;;
    web) echo chromium fonts-dejavu-core nginx haproxy "$(packages releases)" "$(packages harness)" "$(packages node)" ;;
    clients) echo "$(packages harness)" "$(packages node)" ;;
    analysis) echo clang-format-22 clang-tidy-22 shellcheck codespell ;;
    lint) echo mypy golang-go golang-github-robfig-cron-dev "$(packages node)" ;;
    fuzz) echo clang-22 libclang-rt-22-dev llvm-22 ;; # llvm: names the functions in a report
    old-tools) echo gcc g++ cmake ;;
    install)
        echo dpkg-dev
        [ "$(uname -m)" != x86_64 ] || echo libc6-dev-i386
        ;;
    client-only) echo musl-tools libssl-dev openssl ;;
    bench) echo valgrind libnghttp2-dev procps "$(packages harness)" ;;
    monitoring) echo prometheus "$(packages harness)" "$(packages node)" ;;
    packages)
        for_root scdoc mandoc lintian dpkg-dev file rpm systemd systemd-container bash-completion procps mmdebstrap iproute2 \
            patchelf openssl "$(packages harness)"
        ;;
    systems) for_root mmdebstrap slirp4netns procps git ;;
    image) for_root buildah podman runc netavark iptables mmdebstrap ca-certificates ;;
    containers) for_root "$(packages image)" catatonit podman-compose aardvark-dns iproute2 procps prometheus "$(packages harness)" ;;
    docker) for_root runc iptables iproute2 slirp4netns mmdebstrap ca-certificates git procps ;; # the engine: tests/deploy/docker/run.sh
    release) echo git python3-venv qemu-user-static "$(packages packages)" "$(packages image)" "$(packages node)" ;;
    kubernetes) for_root runc iptables iproute2 openssl curl git procps python3 ;; # the rest: tests/deploy/kubernetes/tools.sh
    docs) for_root ansible-core sqlite3 systemd procps "$(packages python)" "$(packages e2e)" ;;
    *)
        echo "deps.sh: unknown group '$1'; the groups are: $ALL" >&2
        exit 64
        ;;
    esac
}

only_check=false
[ "${1:-}" != --check ] || { only_check=true && shift; }
# shellcheck disable=SC2086 # a list of words
[ $# -gt 0 ] || set -- $ALL
wanted=
for group in "$@"; do
    names=$(packages "$group")
    for name in $names; do
        case $name in
        Node.js) require_node ;;
        *) wanted="$wanted $name" ;;
        esac
    done
done
# shellcheck disable=SC2086 # a list of words
! "$only_check" || exec "$here/../deploy/deps.sh" --check $wanted

# Debian's packages of Prometheus, etcd, nginx, haproxy, Redis, Exim and cron start a service when they are installed. The tests run their own,
# so a service that this script brought is disabled.
PATH=$PATH:/usr/sbin
is_installed() {
    command -v "$1" >/dev/null
}
absent=
for service in prometheus etcd nginx haproxy redis-server exim4 cron; do
    is_installed "$service" || absent="$absent $service"
done

# shellcheck disable=SC2046,SC2086 # a list of words
"$here/../deploy/deps.sh" $(printf '%s\n' $wanted | sort -u)

sudo=
[ "$(id -u)" -eq 0 ] || sudo=sudo
for service in $absent; do
    if is_installed "$service" && [ -d /run/systemd/system ]; then
        $sudo systemctl disable --now "$service.service"
    fi
done

case " $* " in
*" e2e "* | *" compat "*) "$here/e2e/libcurl.sh" ;;
esac
case " $* " in
*" client-only "*) "$here/e2e/libcurl.sh" oldest ;;
esac
