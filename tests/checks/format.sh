#!/bin/sh
# Fails when a C or C++ file isn't as .clang-format says. `--fix` rewrites the files instead.
# Releases of clang-format differ in details, so only release 22 will do.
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

command -v clang-format-22 >/dev/null || {
    echo "format.sh: clang-format-22 isn't installed: tests/deps.sh analysis" >&2
    exit 1
}

if [ "${1:-}" = --fix ]; then
    set -- -i
else
    set -- --dry-run --Werror
fi
# Every folder of sources that there is.
for folder in server client tests deploy; do
    [ ! -d "$folder" ] || find "$folder" \( -name '*.[ch]' -o -name '*.[ch]pp' \) -print0
done | xargs -0 clang-format-22 "$@"
check_line_lengths
