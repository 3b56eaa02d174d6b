#!/bin/sh
# Generates TypeScript clients from openapi/baton-client.yaml, compiles all their code strictly, and runs scenario.py with each.
#
#   tests/openapi/clients/run.sh BATOND GENERATOR...    GENERATOR: openapi-fetch, hey-api or orval
#
# A generator's folder has its scenario.ts, and a package.json with the versions and the command. It is installed below build/.
set -u
[ $# -ge 2 ] || { echo "usage: $0 BATOND GENERATOR..." >&2 && exit 64; }
batond=$(realpath "$1")
shift
here=$(cd "$(dirname "$0")" && pwd)
repository=$(cd "$here/../../.." && pwd)

check() (
    engine=$repository/build/openapi-clients/$1
    "$repository/tests/npm.sh" "$here/$1" "$engine" &&
        cd "$engine" &&
        rm -rf baton baton.ts out && # what an earlier run generated
        cp "$here/$1"/* "$here/tsconfig.json" "$repository/openapi/baton-client.yaml" . &&
        npm run --silent generate &&
        node_modules/.bin/tsc &&
        "$here/scenario.py" "$batond" node out/scenario.js &&
        if [ -f job.ts ]; then "$here/job.py" "$batond" node out/job.js; fi
)

failed=0
for generator in "$@"; do
    if output=$(check "$generator" 2>&1); then
        echo "ok      $generator"
    else
        failed=$((failed + 1))
        printf 'FAILED  %s\n%s\n' "$generator" "$output"
    fi
done
echo "$(($# - failed)) passed, $failed failed"
[ "$failed" -eq 0 ]
