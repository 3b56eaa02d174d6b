#!/bin/sh
# What watches baton: deploy/prometheus, deploy/grafana and docs/operations/monitoring.md. Ends with a line `N passed, N failed`, and with 0
# when none failed.
#
#   tests/deploy/monitoring/run.sh             the files by themselves, in some seconds
#   tests/deploy/monitoring/run.sh BATOND      a real Prometheus with these files, and three real nodes
#   tests/deploy/monitoring/run.sh --install   only see to it that what the first needs is there: Grafana's types, and a compiler for them
#
# These are packages of npm's registry at the versions, and with the checksums, of package-lock.json. They are installed below
# build/ when they aren't there, or when that file has changed since.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
engine=$(cd "$here/../../.." && pwd)/build/monitoring

case ${1:-} in
'' | --install) ;;
*) exec "$here/../../e2e/run.sh" "$1" test_monitoring ;;
esac

if ! cmp -s "$here/package-lock.json" "$engine/installed.json"; then
    mkdir -p "$engine"
    cp "$here/package.json" "$here/package-lock.json" "$engine"
    (cd "$engine" && npm ci --ignore-scripts --no-audit --no-fund --loglevel error)
    cp "$here/package-lock.json" "$engine/installed.json"
fi
[ "${1:-}" = --install ] || exec /usr/bin/python3 -B "$here/check.py" "$engine"
