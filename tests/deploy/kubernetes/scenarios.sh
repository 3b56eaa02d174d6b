#!/bin/bash
# Runs the commands of the Kubernetes pages on a real Kubernetes (cluster.sh). The scenarios run side by side, each in its own
# namespace. The last line is `N passed, N failed`.
#
#   tests/deploy/kubernetes/scenarios.sh [SCENARIO...]    names of files in scenarios/; unless given, the basic ones (tests/full.sh has the rest)
#
# It uses the image and the static baton that tests/deploy/containers/run.sh leaves in build/containers.
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
built=$root/build/containers
logs=$root/build/kubernetes/logs

if [ "${1:-}" != --inside ]; then
    [ "$(id -u)" -ne 0 ] || [ -f "$built/image.tar" ] || "$root/tests/deploy/containers/run.sh" --build || exit
    exec "$here/cluster.sh" "$here/scenarios.sh" --inside "$@"
fi
shift
[ $# -gt 0 ] || set -- install upgrade scale manifests recovery

# One image under every name that the charts and the pages use.
import_image() {
    local version released
    released=$(awk 'END { print $1 }' "$root/tests/upgrade/releases")
    ctr images import "$built/image.tar" || return
    for version in "$released" 99.0.0 "$(sed -n 's/^version: //p' "$root/deploy/helm/baton/Chart.yaml")"; do
        ctr images tag --force localhost/baton:latest "localhost/baton:$version" "registry.example.org/baton:$version" || return
    done
}

import_image >/dev/null || exit
install -D "$built/baton" "$HOME/bin/baton" || exit
PATH=$HOME/bin:$PATH
for scenario in "$@"; do
    "$here/scenarios/$scenario.sh" >"$logs/$scenario.out" 2>&1 </dev/null &
done
wait

passed=0
failed=0
for scenario in "$@"; do
    echo "$scenario"
    grep -Ev '^[0-9]+ passed, ' "$logs/$scenario.out" | sed 's/^/  /'
    read -r good _ bad _ < <(tail -n 1 "$logs/$scenario.out" | grep -E '^[0-9]+ passed, ' || echo '0 passed, 1 failed')
    passed=$((passed + good))
    failed=$((failed + bad))
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
