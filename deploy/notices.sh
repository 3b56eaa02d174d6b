#!/bin/sh
# Prints the source version and the copyright file of installed Debian packages, and each licence text that those refer to.
#
#   notices.sh [--libgcc] PACKAGE[:ARCHITECTURE]...
#
# --libgcc adds a notice for the libgcc that $CC links into a static program.
# shellcheck disable=SC2016 # dpkg-query's fields
set -eu

# Clang links Debian's libgcc. A GCC brings its own, which dpkg may not know.
libgcc_origin() {
    if owner=$(dpkg-query --search "$(realpath "$(${CC:-cc} -print-libgcc-file-name)")" 2>/dev/null); then
        dpkg-query -W -f "Debian's source package "'${source:Package}=${source:Version}' "${owner%%: *}"
    else
        ${CC:-cc} --version | sed -n '1s/^[^ ]*/GCC/p'
    fi
}

# Every Debian has the package libgcc-s1, and so the text of the exception. Its own folder is a link, which a slim image may lack.
libgcc_notice() {
    cat <<END

======== libgcc ========

libgcc is the runtime library of GCC (https://gcc.gnu.org/). This copy is from $(libgcc_origin).
It is copyright the Free Software Foundation, Inc., and under the GNU General Public License 3 or later, with this exception:

END
    sed -n '/^GCC RUNTIME LIBRARY EXCEPTION/,/^requirements of the license of GCC/p' \
        "/usr/share/doc/$(dpkg-query -W -f '${source:Package}' "libgcc-s1:$(dpkg --print-architecture)")-base/copyright"
}

if [ "${1:-}" = --libgcc ]; then
    libgcc_notice
    shift
fi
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
