#!/bin/sh
# Installs every package that building and running need, on Debian 12 (bookworm) and 13 (trixie). As root, or with sudo.
# Does nothing, in a moment and without root or network, when everything is there.
#
#   deploy/deps.sh [PACKAGE…]             PACKAGE: more to install (tests/deps.sh gives those that only tests need)
#   deploy/deps.sh --client [PACKAGE…]    only what a build with -DBATON_CLIENT_ONLY=ON needs
#
# With DEB_HOST_ARCH (see target.sh) it installs a cross compiler, and that architecture's libraries beside this machine's.
# A PACKAGE is this machine's unless it is written NAME:ARCH. No package is ever removed for that.
#
# libraft must be 0.22.1. Debian 12 itself has 0.15.0, which diverges after a failed disk write; its backports have 0.22.1,
# so that suite is added to the system's sources (as a file of its own), and libraft alone is installed from it.
set -eu
# shellcheck source=deploy/target.sh
. "$(dirname "$0")/target.sh"

raft_version=0.22.1
sources=/etc/apt/sources.list.d/baton-bookworm-backports.sources

packages="cmake make ninja-build tzdata"
libraries="libc6-dev libcurl4-gnutls-dev libgnutls28-dev libjansson-dev libyaml-dev libmicrohttpd-dev libxxhash-dev"
if [ "${1:-}" = --client ]; then
    mode=$1
    shift
else
    mode=
    packages="$packages protobuf-c-compiler python3 python3-yaml" # python3 makes the page at /docs
    libraries="$libraries libuv1-dev libprotobuf-c-dev libaio-dev"
    [ -n "$cross" ] || packages="$packages curl g++ libcmocka-dev" # for the quickstart and the tests
fi
qualifier=${cross:+:$arch}
if [ -n "$cross" ]; then
    packages="$packages gcc-$(echo "$triplet" | tr _ -) pkgconf:$arch"
else
    packages="$packages gcc pkg-config"
fi
for library in $libraries; do
    packages="$packages $library$qualifier"
done

fail() {
    printf 'deps.sh: %s\n' "$*" >&2
    exit 1
}

# The names among "$@" of packages that aren't installed, on one line; nothing when all are.
missing() {
    # shellcheck disable=SC2016 # dpkg-query's fields, not the shell's
    present=$(dpkg-query -W -f='${db:Status-Status} ${Package}:${Architecture}\n' "$@" 2>/dev/null || :)
    absent=
    for package in "$@"; do
        printf '%s\n' "$present" | grep -qxF -e "installed $package" -e "installed $package:$native" -e "installed $package:all" ||
            absent="$absent $package"
    done
    printf '%s' "${absent# }"
}

raft_is_satisfied() {
    [ "$mode" != --client ] || return 0
    # shellcheck disable=SC2016
    case $(dpkg-query -W -f='${db:Status-Status} ${Version}' "libraft-dev:$arch" 2>/dev/null || :) in
    "installed $raft_version"[-+~]*) return 0 ;;
    esac
    return 1
}

# The packaged version of libraft that apt can install and that is the right one; empty when there is none.
raft_candidate() {
    apt-cache madison "libraft-dev$qualifier" 2>/dev/null |
        awk -F ' *[|] *' -v wanted="$raft_version" 'index($2, wanted "-") == 1 { print $2; exit }'
}

as_root() {
    if [ "$(id -u)" -eq 0 ]; then
        "$@"
    else
        sudo "$@"
    fi
}

apt_get() {
    as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 "$@"
}

# From the mirror that the system already uses for bookworm.
add_backports() {
    # shellcheck disable=SC2016
    uri=$(apt-get indextargets --format '$(RELEASE) $(REPO_URI)' 2>/dev/null | awk '$1 == "bookworm" { print $2; exit }')
    printf 'Types: deb\nURIs: %s\nSuites: bookworm-backports\nComponents: main\nSigned-By: %s\n' \
        "${uri:-http://deb.debian.org/debian}" /usr/share/keyrings/debian-archive-keyring.gpg |
        as_root tee "$sources" >/dev/null
    printf 'deps.sh: added %s\n' "$sources"
}

release=$([ ! -r /etc/os-release ] || { . /etc/os-release && printf '%s %s' "${ID:-}" "${VERSION_CODENAME:-${VERSION_ID:-}}"; })
unsupported() {
    mount="-v '$(cd "$(dirname "$0")/.." && pwd):/baton:z' -w /baton"
    fail "this script installs packages only on Debian 12 and 13, and this system is '${release:-unknown}'. Nothing was changed.
To try baton here, build the image and run one node: see README.md.
To install baton here, use the release archive baton-VERSION-linux-ARCH.tar.gz: see docs/operations/install.md.
Docker or Podman builds it into build/archive:
  docker run --rm $mount debian:13 deploy/archive.sh
To run the quickstart or the tests, use a Debian container, and repeat the command in it:
  docker run --rm -it $mount debian:13
To build here, install libraft $raft_version and the equivalents of these packages, and follow \"Build from source\" on that page:
  $(printf '%s' "$*" | tr -s ' \n' ' ')"
}

command -v dpkg-query >/dev/null || unsupported "$packages" "$@"
# shellcheck disable=SC2086 # a list of words
wanted=$(missing $packages "$@")
if raft_is_satisfied; then
    [ -n "$wanted" ] || exit 0
else
    wanted="$wanted libraft-dev$qualifier"
fi

case $release in
"debian bookworm" | "debian trixie") ;;
*) unsupported "$wanted" ;;
esac
[ "$(id -u)" -eq 0 ] || { command -v sudo >/dev/null && sudo true; } ||
    fail "these packages are missing, and installing them needs root:$(printf '\n  %s\nAs root, run:\n  %s' "$wanted" \
        "${cross:+DEB_HOST_ARCH=$arch }$(cd "$(dirname "$0")" && pwd)/deps.sh ${mode:+$mode }$wanted" |
        sed "\$s/ libraft-dev$qualifier\$//")"

printf 'deps.sh: installing %s\n' "$wanted"
[ -z "$cross" ] || as_root dpkg --add-architecture "$arch"
apt_get update
if ! raft_is_satisfied; then
    version=$(raft_candidate)
    if [ -z "$version" ] && [ "$release" = "debian bookworm" ]; then
        add_backports
        apt_get update
        version=$(raft_candidate)
    fi
    [ -n "$version" ] || fail "apt cannot find libraft-dev $raft_version: does the mirror carry this release's main suite" \
        "(and bookworm-backports on Debian 12)?"
    # The library goes with its headers, or apt would take its version from the stable suite.
    wanted="$wanted=$version libraft0$qualifier=$version"
fi
# shellcheck disable=SC2086
apt_get install --no-install-recommends ${cross:+--no-remove} $wanted
# shellcheck disable=SC2086
left=$(missing $packages "$@")
[ -z "$left" ] || fail "still missing after the installation: $left"
raft_is_satisfied || fail "libraft-dev isn't $raft_version after the installation"
