#!/bin/sh
# Installs a recent Node.js from conda-forge into build/tools/node. The test that needs it is skipped when it is missing.
set -eu

version=26
prefix=$(cd "$(dirname "$0")/../.." && pwd)/build/tools/node

[ ! -e "$prefix/bin/node" ] || exit 0
if ! command -v micromamba >/dev/null ||
    ! micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "nodejs=$version"; then
    echo "newer.sh: micromamba is missing or failed, so the test with Node.js $version will be skipped" >&2
fi
