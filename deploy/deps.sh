#!/bin/sh
# Installs every package that building and running need, as root or with sudo. It supports Debian 12 and later, Ubuntu 24.04 and later,
# and the systems that derive from them. It never removes a package. If everything is there, it needs neither root nor a network.
# The compiler and CMake are not among the packages: see toolchain.sh.
#
#   deploy/deps.sh [OPTION…] [PACKAGE…]    PACKAGE: more to install (tests/deps.sh gives those that only tests need)
#
#   --client     only what a build with -DBATON_CLIENT_ONLY=ON needs
#   --release    for the release files, which carry Debian's libraries: needs Debian, its libraft and its GnuTLS libcurl
#   --check      changes nothing, and exits with 0 if the system is supported or has everything already
#
# With DEB_HOST_ARCH (see target.sh) it installs Clang, and that architecture's binutils and libraries beside this machine's.
# A PACKAGE is this machine's unless it is written NAME:ARCH.
#
# libraft must be 0.22.1. Debian 12 has that version only in its backports, so the script adds that suite to apt's sources, and removes
# it after the installation. --release keeps the suite, so that apt can update the libraries that the release files carry.
# Where apt can't provide the version, the build downloads it: see server/replica/libraft/libraft.cmake.
# shellcheck disable=SC2016 # the fields of dpkg-query and apt-get are not the shell's variables
set -eu
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=deploy/target.sh
. "$here/target.sh"

raft_version=0.22.1
sources=/etc/apt/sources.list.d/baton-bookworm-backports.sources
qualifier=${cross:+:$arch}

say() {
    printf 'deps.sh: %s\n' "$*"
}

fail() {
    say "$@" >&2
    exit 1
}

# ---- the system ----

# os_release FIELD
os_release() (
    unset "$1"
    [ ! -r /etc/os-release ] || . /etc/os-release
    eval "printf %s \"\${$1:-}\""
)

# is_like ID: whether this is that distribution, or derives from it.
is_like() {
    case " $(os_release ID) $(os_release ID_LIKE) " in
    *" $1 "*) return 0 ;;
    esac
    return 1
}

# The old releases are listed, because the names of future ones are unknown. A derived system has its own version numbers, and names its
# base by a code name or in /etc/debian_version.
is_too_old() {
    for name in "$(os_release ID)-$(os_release VERSION_ID)" "debian-$(cat /etc/debian_version 2>/dev/null)" \
        "$(os_release VERSION_CODENAME)" "$(os_release UBUNTU_CODENAME)" "$(os_release DEBIAN_CODENAME)"; do
        case $name in
        debian-[89] | debian-[89].* | debian-1[01] | debian-1[01].* | jessie | stretch | buster | bullseye) return 0 ;;
        ubuntu-1?.* | ubuntu-2[0-3].* | trusty | xenial | bionic | focal | jammy) return 0 ;;
        esac
    done
    return 1
}

is_supported() {
    command -v dpkg-query >/dev/null && { is_like debian || is_like ubuntu; } && ! is_too_old
}

is_debian_12() {
    [ "$(os_release ID) $(os_release VERSION_CODENAME)" = 'debian bookworm' ]
}

system_name() {
    version=$(os_release VERSION_ID)
    name=$(os_release ID)
    printf %s "${name:-$(uname -s)}${version:+ $version}"
}

# ---- the packages ----

# libcurl has one development package for each TLS library, and they conflict. Prints the one that is installed, or else GnuTLS's.
libcurl_package() {
    for package in libcurl4-openssl-dev libcurl4-nss-dev libcurl4-gnutls-dev; do
        [ -n "$(missing "$package")" ] || break
    done
    echo "$package"
}

needed_packages() {
    packages="binutils make ninja-build tzdata ca-certificates" # micromamba needs the certificates
    libraries="libc6-dev $(libcurl_package) libgnutls28-dev libjansson-dev libyaml-dev libmicrohttpd-dev libxxhash-dev"
    if ! "$client_only"; then
        packages="$packages protobuf-c-compiler python3 python3-yaml" # python3 makes the page at /docs
        libraries="$libraries libuv1-dev libprotobuf-c-dev libaio-dev"
        [ -n "$cross" ] || packages="$packages curl libcmocka-dev" # for the quickstart and the tests
    fi
    if [ -n "$cross" ]; then
        packages="$packages clang-22 binutils-$(echo "$triplet" | tr _ -)"
        # Clang links the libgcc of this release's own GCC, such as libgcc-12-dev.
        libraries="$libraries $(dpkg-query -W -f='lib${source:Package}-dev' "libgcc-s1:$native")"
    fi
    for library in pkgconf $libraries; do
        packages="$packages $library$qualifier"
    done
    printf %s "$packages"
}

# The names among "$@" of packages that aren't installed, on one line; nothing when all are.
missing() {
    present=$(dpkg-query -W -f='${db:Status-Status} ${Package}:${Architecture}\n' "$@" 2>/dev/null || :)
    absent=
    for package in "$@"; do
        printf '%s\n' "$present" | grep -qxF -e "installed $package" -e "installed $package:$native" -e "installed $package:all" ||
            absent="$absent $package"
    done
    printf '%s' "${absent# }"
}

can_be_root() {
    [ "$(id -u)" -eq 0 ] || { command -v sudo >/dev/null && sudo true; }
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

# A source that is broken may have nothing to do with our packages. If it does, their installation fails.
apt_update() {
    apt_get update || say "apt could not read all of its sources, and goes on with the others"
}

apt_install() {
    apt_get install --no-install-recommends --no-remove "$@"
}

# ---- libraft ----

raft_is_missing() {
    ! "$client_only" || return 1
    case $(dpkg-query -W -f='${db:Status-Status} ${Version}' "libraft-dev:$arch" 2>/dev/null || :) in
    "installed $raft_version"[-+~]*) return 1 ;;
    esac
}

# The packaged version of libraft that apt can install and that is the right one; empty when there is none.
raft_candidate() {
    apt-cache madison "libraft-dev$qualifier" 2>/dev/null |
        awk -F ' *[|] *' -v wanted="$raft_version" 'index($2, wanted "-") == 1 { print $2; exit }'
}

# Debian has the package even if apt's lists don't show it yet. Once the build has libraft's source, only the release files are worth
# asking for root and the network again.
raft_is_worth_trying() {
    raft_is_missing || return 1
    "$for_release" || [ ! -e "$here/../build/release/raft_$raft_version.orig.tar.gz" ] || return 1
    [ "$(os_release ID)" = debian ] || [ -n "$(raft_candidate)" ]
}

# The library goes with its headers, or apt would take its version from the stable suite.
install_raft() {
    version=$(raft_candidate)
    [ -n "$version" ] && apt_install "libraft-dev$qualifier=$version" "libraft0$qualifier=$version"
}

# ---- Debian 12's backports ----

# mirror_of SUITE [OPTION]: where apt gets the packages of that suite. Empty if apt has not downloaded their list, unless the option is
# --no-release-info.
mirror_of() {
    suite=$1
    shift
    apt-get indextargets "$@" --format '$(RELEASE) $(COMPONENT) $(IDENTIFIER) $(REPO_URI)' 2>/dev/null |
        awk -v suite="$suite" '$1 == suite && $2 == "main" && $3 == "Packages" { print $4; exit }'
}

lacks_backports() {
    is_debian_12 && [ ! -e "$sources" ] && [ -z "$(mirror_of bookworm-backports --no-release-info)" ]
}

remove_backports() {
    as_root rm -f "$sources" || fail "could not remove $sources: remove it as root"
    say "removed $sources"
}

# Uses the mirror that the system has for bookworm. Once Debian retires the suite, a file left behind would break every `apt update`.
use_backports() {
    uri=$(mirror_of bookworm --no-release-info)
    trap remove_backports EXIT
    trap 'exit 1' HUP INT QUIT PIPE TERM
    printf 'Types: deb\nURIs: %s\nSuites: bookworm-backports\nComponents: main\nSigned-By: %s\n' \
        "${uri:-http://deb.debian.org/debian}" /usr/share/keyrings/debian-archive-keyring.gpg |
        as_root tee "$sources" >/dev/null
    say "added $sources"
    apt_update
    ! raft_is_missing || install_raft || :
    if "$for_release" && ! raft_is_missing && [ -n "$(mirror_of bookworm-backports)" ]; then
        say "keeping $sources, for the libraries of the release files. Remove it when you no longer build them"
    else
        remove_backports
    fi
    trap - EXIT HUP INT QUIT PIPE TERM
}

# ---- refusals ----

archive_in_container="Docker or Podman builds the release archive into build/archive:
  docker run --rm --user root -v '${here%/*}:/baton:z' -v /baton/build/release -e BATON_TOOLCHAIN=/opt/toolchain -w /baton \\
    docker.io/mambaorg/micromamba:2.9.0-debian13-slim deploy/archive.sh"

refuse_system() {
    fail "this script installs packages only on Debian 12 and later, on Ubuntu 24.04 and later, and on systems that derive from them.
This system is '$(system_name)'. Nothing was changed.
To run deploy/quickstart.sh or tests/run.sh here, install Docker or Podman and repeat the command: it then uses a Debian container.
To install baton on Linux, use the release archive baton-VERSION-linux-ARCH.tar.gz: see docs/operations/install.md.
$archive_in_container
To build here, install the equivalents of these packages, and follow \"Build from source\" in docs/operations/downloads.md:
  $*"
}

require_debian_libraries() {
    { is_supported && ! is_like ubuntu; } ||
        fail "the release files carry Debian's libraries, so they are built on Debian 12 or 13. This system is '$(system_name)'.
Nothing was changed. $archive_in_container"
    "$client_only" || [ "$(libcurl_package)" = libcurl4-gnutls-dev ] ||
        fail "the release files need Debian's libcurl4-gnutls-dev, which would replace your $(libcurl_package). Nothing was changed.
To replace it, run 'apt-get install libcurl4-gnutls-dev' as root, and delete build/release.
Otherwise, use a container. $archive_in_container"
}

# ---- main ----

client_only=false
for_release=false
only_check=false
options=
while [ $# -gt 0 ]; do
    case $1 in
    --client) client_only=true ;;
    --release) for_release=true ;;
    --check) only_check=true ;;
    -*) echo 'usage: deploy/deps.sh [--client] [--release] [--check] [PACKAGE…]' >&2 && exit 64 ;;
    *) break ;;
    esac
    options="$options $1"
    shift
done

# shellcheck disable=SC2046 # a list of words
set -- $(needed_packages) "$@"
wanted=$(missing "$@")

# On an unsupported system, a packaged libraft 0.22.1 is the sign that the other libraries are recent enough too.
if ! is_supported && { [ -n "$wanted" ] || raft_is_missing; }; then
    ! "$only_check" || exit 1
    "$for_release" || refuse_system "${wanted:-$*}"
fi
! "$only_check" || exit 0
! "$for_release" || require_debian_libraries

if [ -n "$wanted" ] || raft_is_worth_trying; then
    if can_be_root; then
        say "installing ${wanted:-libraft-dev$qualifier}"
        [ -z "$cross" ] || as_root dpkg --add-architecture "$arch"
        apt_update
        # shellcheck disable=SC2086 # a list of words
        [ -z "$wanted" ] || apt_install $wanted ||
            fail "apt could not install the packages, and says why above. If it would have to remove a package, decide that yourself:
  apt-get install --no-install-recommends $wanted"
        ! raft_is_missing || install_raft || :
        if { raft_is_missing || "$for_release"; } && lacks_backports; then
            use_backports
        fi
    elif [ -n "$wanted" ]; then
        fail "these packages are missing, and installing them needs root:
  $wanted
As root, run:
  ${cross:+DEB_HOST_ARCH=$arch }'$here/deps.sh'$options $wanted
Without root, Docker or Podman can run the README's commands: 'deploy/container.sh quickstart [--stop]' and 'deploy/container.sh tests'."
    fi
    left=$(missing "$@")
    [ -z "$left" ] || fail "still missing after the installation: $left"
    ! raft_is_missing || "$for_release" || say "libraft $raft_version was not installed, so the build will download and compile it"
elif "$for_release" && lacks_backports && can_be_root; then
    use_backports
fi
if "$for_release" && raft_is_missing; then
    fail "the release files need Debian's libraft-dev $raft_version, which could not be installed. That takes root, and a mirror that
carries this release's main suite, or bookworm-backports on Debian 12."
fi
