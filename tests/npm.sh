#!/bin/sh
# Installs what FOLDER/package-lock.json pins, with its checksums, below ENGINE, when it isn't there, or when that file has changed
# since. Scripts of packages don't run.
#
#   tests/npm.sh FOLDER ENGINE
set -eu
from=$1
engine=$2

cmp -s "$from/package-lock.json" "$engine/installed.json" && exit
mkdir -p "$engine"
cp "$from/package.json" "$from/package-lock.json" "$engine"
[ ! -f "$from/.npmrc" ] || cp "$from/.npmrc" "$engine"
(cd "$engine" && npm ci --ignore-scripts --no-audit --no-fund --loglevel error)
cp "$from/package-lock.json" "$engine/installed.json"
