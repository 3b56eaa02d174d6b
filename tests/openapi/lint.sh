#!/bin/sh
# Lints openapi/baton.yaml with redocly's rules (redocly.yaml); fails on errors and on warnings.
# openapi/baton-client.yaml must have no error under Redocly's default rules.
#
#   tests/openapi/lint.sh [--install]    --install: only see to it that the linter is there
#
# The linter is a package of npm's registry, installed below build/.
set -eu
cd "$(dirname "$0")"
engine=$(cd ../.. && pwd)/build/openapi

../npm.sh . "$engine"
[ "${1:-}" != --install ] || exit 0
node lint.mjs "$engine" ../../openapi/baton.yaml
node lint.mjs "$engine" ../../openapi/baton-client.yaml --default-rules
