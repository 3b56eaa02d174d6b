#!/bin/sh
# Runs test_foreign_hosts.py with the archive's programs, and with a real slapd and nslcd. As root.
#
#   tests/e2e/ldap.sh [FOLDER]    an unpacked archive; by default, deploy/archive.sh makes one
#
# The LDAP packages are only unpacked, into build/tools/ldap. Installing them would start services and edit nsswitch.conf.
# slapd needs the libldap of its own version, and the installed one may be older.
set -eu
cd "$(dirname "$0")/../.."
packages=$PWD/build/tools/ldap

if [ ! -d "$packages" ]; then
    rm -rf "$packages.new" && mkdir -p "$packages.new"
    (cd "$packages.new" && apt-get -qq -o APT::Sandbox::User=root download slapd libldap-2.5-0 nslcd libnss-ldapd libltdl7 libwrap0)
    for package in "$packages.new"/*.deb; do
        dpkg-deb --extract "$package" "$packages.new"
    done
    mv "$packages.new" "$packages"
fi
if [ $# -eq 0 ]; then
    output=$(deploy/archive.sh)
    set -- "$(echo "$output" | tail -n 1)"
fi
BATON_ARCHIVE=$1 BATON_LDAP_PACKAGES=$packages exec tests/e2e/run.sh test_foreign_hosts test_a_real_ldap_directory
