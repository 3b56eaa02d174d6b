#!/bin/sh
# Prints the source version and the copyright file of installed Debian packages, and each licence text that those refer to.
#
#   notices.sh PACKAGE[:ARCHITECTURE]...
# shellcheck disable=SC2016 # dpkg-query's fields
set -eu
licenses=
for package in "$@"; do
    copyright=/usr/share/doc/${package%:*}/copyright
    dpkg-query -W -f '\n======== ${Package} ========\n\nDebian source package: ${source:Package}=${source:Version}\n\n' "$package"
    sed '/^Format:/d' "$copyright"
    licenses="$licenses $(grep -o '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' "$copyright" || :)"
done
# The LGPL 3 consists of additions to the GPL 3.
# shellcheck disable=SC2086 # a list of paths
for license in $(realpath -qe /usr/share/common-licenses/GPL-3 $licenses | LC_ALL=C sort -u); do
    printf '\n======== %s ========\n\n' "$license"
    cat "$license"
done
