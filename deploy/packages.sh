#!/bin/sh
# Makes packages of this checkout, for the release of Debian that this is: build/packages/*.deb.
#
#   deploy/packages.sh [deb|rpm]
#
# As root or with sudo, unless what that needs is installed. The same checkout makes the same bytes.
set -eu
cd "$(dirname "$0")/.."
kind=${1:-deb}
out=$PWD/build/packages
case $kind in
deb) generator=DEB tools=dpkg-dev ;;
rpm) generator=RPM tools=rpm ;;
*) echo "usage: deploy/packages.sh [deb|rpm]" >&2 && exit 64 ;;
esac
# RPMs are made on the distribution that will use them, where what deploy/deps.sh lists is installed by hand.
[ ! -f /etc/debian_version ] || deploy/deps.sh scdoc file "$tools"
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
cmake --preset release
cmake --build --preset release --target packages
rm -f "$out"/*."$kind"
(cd build/release && cpack -G "$generator" -B "$out")
rm -rf "$out/_CPack_Packages"
