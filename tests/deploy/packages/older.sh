#!/bin/sh
# Assembles batond and baton packages from the programs, units, conffile and maintainer scripts of 0.4.0, and copies the libraries
# that only they depend on. That release's own deploy/packages.sh would compile everything once more.
#
#   older.sh DIR
set -eu
root=$(cd "$(dirname "$0")/../../.." && pwd)
programs=$(dirname "$("$root/tests/upgrade/build.sh" 0.4.0)")
mkdir -p "$1" && cd "$1"
git -C "$root" archive "$(basename "$programs"):deploy/packages" | tar -x

# assemble PACKAGE PROGRAM_DIR UNIT
assemble() {
    install -D -t "$1/$2" "$programs/$1"
    install -D -m 644 -t "$1/usr/lib/systemd/system" "$3.service"
    install -D -m 644 "$3.sysusers" "$1/usr/lib/sysusers.d/$3.conf"
    for script in postinst prerm postrm; do
        install -D "debian/$1.$script" "$1/DEBIAN/$script"
    done
    printf '%s\n' "Package: $1" 'Version: 0.4.0-0' "Architecture: $(dpkg --print-architecture)" 'Maintainer: tests' \
        'Description: baton 0.4.0' >"$1/DEBIAN/control"
    dpkg-deb -Znone -b "$1" .
}

install -D -t batond/usr/lib/baton batond-configured
install -D -m 644 -t batond/etc/baton batond.env
echo /etc/baton/batond.env | install -D -m 644 /dev/stdin batond/DEBIAN/conffiles
# This machine's copies stand in for the packages libraft0 and libaio1.
for library in $(ldd "$programs/batond" | awk '/libraft|libaio/ { print $3 }'); do
    install -D -m 644 -t libraries "$library"
done
assemble batond usr/sbin batond
assemble baton usr/bin baton-agent
