#!/bin/sh
# Runs the client, API and conformance tests of the last release against today's programs, libbaton and packages.
#
#   tests/compat/run.sh [--jobs N] --all | NAME... [-NAME...]
#
#   --all        all of them, the long ones too
#   NAME, -NAME  of all of them, those whose names (test_MODULE.test_FUNCTION) contain one of NAME, and none of -NAME
#   --jobs N     as for tests/e2e/run.sh
#
# selection.toml says which tests these are, and expected_failures.toml which of them must fail. The last line is
# `N passed, N failed[, N skipped]`. Needs the built release preset and the repository's whole history.
set -eu
PATH=$("$(dirname "$0")/../../deploy/toolchain.sh") # tree.py compiles programs
exec /usr/bin/python3 -B "$(dirname "$0")/main.py" "$@"
