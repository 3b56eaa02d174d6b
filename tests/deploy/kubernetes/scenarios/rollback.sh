#!/bin/bash
# A rollback to a revision of the 0.3.0 chart, which has no Deployment: the surplus pods must leave by themselves.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=rollback
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

upgraded_and_scaled_up() {
    helm upgrade baton deploy/helm/baton --reset-then-reuse-values --set replicas=5
    kubectl -n baton rollout status statefulset/baton
    settles_at 5
}

rolled_back() {
    helm rollback baton 1
    settles_at 3
    lock_is_kept baton-0
}

stage 'the chart of 0.3.0 is installed' install_0_3_0
stage 'one upgrade brings this chart and two more members' upgraded_and_scaled_up
stage 'a rollback to 0.3.0 removes them' rolled_back
checks_end
