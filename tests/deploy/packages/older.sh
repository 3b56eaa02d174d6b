#!/bin/sh
# Assembles batond and baton packages from the programs, units, conffile and maintainer scripts of the last release, and copies the libraries
# that batond carries. That release's own deploy/packages.sh would compile everything once more.
#
#   older.sh DIR
set -eu
root=$(cd "$(dirname "$0")/../../.." && pwd)
version=$(awk 'END { print $1 }' "$root/tests/upgrade/releases")
programs=$(dirname "$("$root/tests/upgrade/build.sh" "$version")")
mkdir -p "$1" && cd "$1"
git -C "$root" archive "$(basename "$programs"):deploy/packages" | tar -x

# assemble PACKAGE PROGRAM_DIR USER...: each user has a unit of the same name.
assemble() {
    package=$1
    install -D -t "$package/$2" "$programs/$package"
    shift 2
    for user; do
        install -D -m 644 -t "$package/usr/lib/systemd/system" "$user.service"
        install -D -m 644 "$user.sysusers" "$package/usr/lib/sysusers.d/$user.conf"
    done
    for script in postinst prerm postrm; do
        install -D "debian/$package.$script" "$package/DEBIAN/$script"
    done
    printf '%s\n' "Package: $package" "Version: $version-0" "Architecture: $(dpkg --print-architecture)" 'Maintainer: tests' \
        "Description: baton $version" >"$package/DEBIAN/control"
    dpkg-deb -Znone -b "$package" .
}

install -D -t batond/usr/lib/baton batond-configured
install -D -m 644 -t batond/etc/baton batond.env
echo /etc/baton/batond.env | install -D -m 644 /dev/stdin batond/DEBIAN/conffiles
# The released batond looks for these in /usr/lib/baton, but this one has no RPATH.
for library in $(ldd "$programs/batond" | awk '/libraft|libaio/ { print $3 }'); do
    install -D -m 644 -t libraries "$library"
done
assemble batond usr/sbin batond
install -D -t baton/usr/lib/baton baton-agent-stop
install -D -m 644 -t baton/usr/lib/systemd/system baton-agent-sandbox.service
assemble baton usr/bin baton-agent baton-notify
