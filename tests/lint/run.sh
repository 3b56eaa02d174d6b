#!/bin/sh
# Lints the Python, JavaScript and Go files that exempt.txt does not list; lint.py says which tool checks what.
#
#   tests/lint/run.sh              check the repository
#   tests/lint/run.sh --self-test  show that each tool rejects a bad file
#   tests/lint/run.sh --install    only install ESLint, tsc and ruff below build/lint
#
# mypy and Go come from Debian (tests/deps.sh lint). Debian 12 has no ruff: micromamba installs it from conda-forge, unless it
# is on the PATH already.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
tools=$(cd "$here/../.." && pwd)/build/lint
RUFF_VERSION=0.16.9

"$here/../npm.sh" "$here" "$tools"
PATH=$tools/node_modules/.bin:$tools/ruff/bin:$PATH
if ! command -v ruff >/dev/null && command -v micromamba >/dev/null; then
    micromamba create --yes --quiet --prefix "$tools/ruff" --channel conda-forge --no-deps "ruff=$RUFF_VERSION"
fi

case ${1:-} in
'') exec /usr/bin/python3 -B "$here/lint.py" ;;
--self-test) exec /usr/bin/python3 -B "$here/test_lint.py" ;;
--install) ;;
*)
    echo "usage: tests/lint/run.sh [--self-test | --install]" >&2
    exit 64
    ;;
esac
