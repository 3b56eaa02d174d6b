#!/bin/sh
# Fails when a C or C++ file isn't as .clang-format says. Releases of clang-format differ in details, and the files are written
# with 14, Debian 12's. Where there is no 14 (Debian 13 has 19) this says so and ends with 77: not checked. `--fix`
# rewrites the files instead.
#
# clang-format leaves comments as they are, since reflowing would break the diagrams. So this also fails for a line in server/ or
# client/ that is over the column limit, unless it holds only one string or one URL.
set -eu
cd "$(dirname "$0")/../.."

check_line_lengths() {
    limit=$(sed -n 's/^ColumnLimit: //p' .clang-format)
    long=$(LC_ALL=C.UTF-8 grep -rnE --include='*.[ch]' --include='*.[ch]pp' "^.{$limit}." server client |
        grep -vE ':[0-9]+: *"([^"\\]|\\.)*"[,;)} ]*$|:[0-9]+:[ /*]*https?://[^ ]*( \*/)?$' || true)
    [ -z "$long" ] || {
        printf '%s\nwrap these lines to %s columns\n' "$long" "$limit"
        exit 1
    }
}

formatter=
for name in clang-format-14 clang-format; do
    case $("$name" --version 2>/dev/null) in
    *"version 14."*) formatter=$name && break ;;
    esac
done
[ -n "$formatter" ] || {
    echo "the format is checked with clang-format 14 only, and here is: $(clang-format --version 2>&1)"
    exit 77
}

if [ "${1:-}" = --fix ]; then
    set -- -i
else
    set -- --dry-run --Werror
fi
# Every folder of sources that there is.
for folder in server client tests deploy; do
    [ ! -d "$folder" ] || find "$folder" \( -name '*.[ch]' -o -name '*.[ch]pp' \) -print0
done | xargs -0 "$formatter" "$@"
check_line_lengths
