#!/bin/sh
# Gives the package batond its own copies of this system's libraft and libaio, with their notices. Debian 12 has no libraft 0.22.1,
# and libaio has another soname on Debian 13. Only batond looks in /usr/lib/baton, so Debian's own packages are not affected.
#
#   private-libraries.sh ROOT    the folder that becomes the package
# shellcheck disable=SC2016 # dpkg-query's fields, and the loader's $ORIGIN
set -eu
# shellcheck source=deploy/target.sh
. "$(dirname "$0")/../../target.sh"
cd "$1/usr"
notices=share/doc/batond/copyright

cat >"$notices" <<'END'
baton is copyright 2026 the authors of baton, and under the Apache License 2.0
(/usr/share/common-licenses/Apache-2.0).

batond uses the libraries libraft and libaio. They and their use are covered by
the GNU Lesser General Public License: version 3 with a linking exception for
libraft, and version 2.1 or later for libaio. The licence texts are in
/usr/share/doc/batond/NOTICES.gz and in /usr/share/common-licenses.

The files in /usr/lib/baton are unmodified copies of Debian's builds. You may
replace them with modified versions, and reverse engineer batond to debug those.
The source packages named below come with each release of baton, and are also
at https://snapshot.debian.org/.
END
for name in libraft libaio; do
    library=/usr/lib/$triplet/$(patchelf --print-needed sbin/batond | grep "^$name\.so")
    package=$(dpkg-query --search "$(realpath "$library")" | cut -d : -f 1)
    [ -n "$package" ] || {
        echo "private-libraries.sh: batond must be linked with Debian's $name: run deploy/deps.sh" >&2
        exit 1
    }
    install -m 644 "$library" lib/baton
    {
        printf '\n======== /usr/lib/baton/%s ========\n\n' "${library##*/}"
        dpkg-query -W -f 'Debian source package: ${source:Package}=${source:Version}\n\n' "$package:$arch"
        sed '/^Format:/d' "/usr/share/doc/$package/copyright"
    } >>"$notices"
done
licenses=/usr/share/common-licenses
cat "$notices" "$licenses/LGPL-3" "$licenses/GPL-3" "$licenses/LGPL-2.1" | gzip -9n | install -m 644 /dev/stdin share/doc/batond/NOTICES.gz

# $ORIGIN serves a package that is only unpacked, and needs /proc.
patchelf --set-rpath '$ORIGIN/../lib/baton:/usr/lib/baton' sbin/batond
