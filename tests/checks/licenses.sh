#!/bin/sh
# Fails when docs/reference/licenses.md doesn't list exactly the libraries that the programs ask the loader for.
#
#   tests/checks/licenses.sh PROGRAM…
#   tests/checks/licenses.sh --archive FOLDER    the same for the source packages that an archive carries, and for its copyleft ones
set -eu
cd "$(dirname "$0")/../.."
if [ "$1" = --archive ]; then
    # compare WHAT LICENCE: the NAME=VERSION lines of standard input with the table's rows whose licence starts so.
    compare() {
        carried=$(cut -d = -f 1 | sort)
        # shellcheck disable=SC2016 # Markdown
        listed=$(sed -n '/^## The archive/,/^## /p' docs/reference/licenses.md | grep "^| $2" | grep -o '`[^`]*`' | tr -d '`' | sort)
        [ "$carried" = "$listed" ] || { printf 'docs/reference/licenses.md lists:\n%s\n%s:\n%s\n' "$listed" "$1" "$carried" && exit 1; }
    }
    sed -n '/^########* bin/q; s/^Debian source package: //p' "$2/share/doc/baton/NOTICES" | sort -u | compare 'the archive has notices of' ''
    compare 'the archive needs the sources of' LGPL <"$2.sources"
    exit
fi
linked=$(readelf -d "$@" | sed -n 's/.*(NEEDED).*\[\(lib[a-z0-9-]*\)\.so.*/\1/p' | sort -u)
listed=$(sed -n 's/^| \(lib[a-z0-9-]*\) |.*/\1/p' docs/reference/licenses.md | grep -vx library | sort)
if [ "$linked" != "$listed" ]; then
    printf 'docs/reference/licenses.md lists:\n%s\n%s are linked with:\n%s\n' "$listed" "$*" "$linked"
    exit 1
fi
grep -q 'Apache License' LICENSE
