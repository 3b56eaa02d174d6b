#!/bin/sh
# Makes packages of this checkout: build/packages/*.deb. Those made on Debian 12 also install on Debian 13.
#
#   deploy/packages.sh [deb]
#   deploy/packages.sh sources         then: the sources of the libraries in the batond package, in build/packages/sources
#   deploy/packages.sh rpm [FOLDER]    RPMs whose batond and baton need no library: those of deploy/archive.sh, or of its FOLDER
#   deploy/packages.sh rpm --native    RPMs that use this system's libraries; the default elsewhere than on Debian
#   deploy/packages.sh build           only compiles
#
# With DEB_HOST_ARCH (see target.sh) it cross-compiles in build/release-ARCH, and the packages are in build/packages-ARCH.
# As root or with sudo, unless what that needs is installed. The same checkout makes the same bytes.
set -eu
caller=$PWD
cd "$(dirname "$0")/.."
. deploy/target.sh
kind=${1:-deb}
archive=
[ "${2:---native}" = --native ] || archive=$(cd "$caller" && realpath -e "$2")
build=build/release$cross
out=$PWD/build/packages$cross
case $kind in
deb) generator=DEB tools='dpkg-dev patchelf' ;;
rpm) generator=RPM tools=rpm ;;
build) tools= ;;
sources)
    set -- "$out"/batond_*.deb
    [ -f "$1" ] || { echo 'packages.sh: there is no batond package yet: run deploy/packages.sh first' >&2 && exit 1; }
    dpkg-deb --fsys-tarfile "$1" | tar -xO ./usr/share/doc/batond/copyright | sed -n 's/^Debian source package: //p' |
        xargs deploy/packages/debian/sources.sh "$out/sources"
    exit
    ;;
*) echo "usage: deploy/packages.sh [deb | rpm [FOLDER | --native] | build | sources]" >&2 && exit 64 ;;
esac
# The debs, and the RPMs that contain the archive, need Debian's libraries. A system without apt can make the rest, once the equivalents of
# the packages in deploy/deps.sh are installed.
release=--release
[ "$kind" != build ] && [ "${2:-}" != --native ] || release=
if [ "$kind" = deb ] || [ -f /etc/debian_version ]; then
    # shellcheck disable=SC2086 # lists of words
    deploy/deps.sh $release scdoc file $tools ${cross:+qemu-user-static}
fi
PATH=$(deploy/toolchain.sh)
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
# The man pages are made from the programs' --help, hence the emulator.
# shellcheck disable=SC2086 # lists of options
cmake --preset release -B "$build" ${cross:+$cmake_cross -DBATON_TESTS=OFF -DCMAKE_CROSSCOMPILING_EMULATOR=$emulator \
    -DCPACK_DEBIAN_PACKAGE_ARCHITECTURE=$arch}
cmake --build "$build" --target packages
[ "$kind" != build ] || exit 0
if [ "$kind" = rpm ] && [ $# -eq 1 ] && [ -f /etc/debian_version ]; then
    deploy/static.sh
    archive=$(deploy/archive.sh "$build" "build/static$cross")
fi
rm -f "$out"/*."$kind"
(cd "$build" && cpack -G "$generator" -B "$out" -D CPACK_BATON_ARCHIVE="$archive")
rm -rf "$out/_CPack_Packages"
