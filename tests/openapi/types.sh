#!/bin/sh
# Generates TypeScript types from openapi/baton.yaml with openapi-typescript's default options, and type-checks the minimal
# requests of requests.ts against them. Both tools are installed below build/.
set -eu
cd "$(dirname "$0")"
engine=$(cd ../.. && pwd)/build/openapi

../npm.sh . "$engine"
cp requests.ts "$engine"
contract=$(cd ../../openapi && pwd)/baton.yaml
cd "$engine"
node_modules/.bin/openapi-typescript "$contract" --output baton.d.ts
node_modules/.bin/tsc --strict --noEmit --lib es2024 requests.ts # the newest of TypeScript 5, which openapi-typescript needs
echo "requests.ts: all minimal requests type-check"
