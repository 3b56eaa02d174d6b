#!/bin/sh
# Remakes every screenshot in docs from the quickstart's five jobs. Takes a minute or two.
#
# Needs root, the release build, and what run.sh needs. The quickstart runs in the sandbox of the docs tests, so a cluster that
# is running on this machine is left alone.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)

if [ "${1:-}" = --inside ]; then
    # Turns of one second are too short to see in a timeline, or to catch while they run.
    sed -i 's/sleep 1 /sleep 8 /' deploy/quickstart-jobs.yaml
    deploy/quickstart.sh >&2
    node "$here/screenshots.mjs" /tmp/screenshots >&2
    exec tar -C /tmp/screenshots -c docs # the sandbox keeps no files
fi

[ "$(id -u)" -eq 0 ] || {
    echo "screenshots.sh: needs root" >&2
    exit 1
}
"$here/run.sh" --install
archive=$(mktemp)
trap 'rm -f "$archive"' EXIT
"$root/tests/docs/sandbox.sh" "$here/screenshots.sh" --inside >"$archive"
tar -C "$root" -xvf "$archive" --no-overwrite-dir | grep '\.png$'
