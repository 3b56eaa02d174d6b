#!/bin/sh
# Checks the GitHub workflows with actionlint. Debian lacks it, so micromamba installs it unless it is on the PATH.
set -eu
cd "$(dirname "$0")/../../.."
ACTIONLINT_VERSION=1.7.12
tools=$PWD/build/actionlint-$ACTIONLINT_VERSION
PATH=$tools/bin:$PATH

if ! command -v actionlint >/dev/null; then
    command -v micromamba >/dev/null || { echo "this needs actionlint or micromamba on the PATH" && exit 77; }
    micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge --no-deps "actionlint=$ACTIONLINT_VERSION"
fi
actionlint .github/workflows/*
