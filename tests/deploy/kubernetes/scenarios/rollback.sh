#!/bin/bash
# A rollback to a revision of the last release's chart without the membership Deployment: the surplus pods must leave by themselves.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=rollback
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

installed() {
    install_last_release --set syncMembership=false
}

upgraded_and_scaled_up() {
    helm upgrade baton deploy/helm/baton --reset-then-reuse-values --set replicas=5,syncMembership=true
    kubectl -n baton rollout status statefulset/baton
    settles_at 5
}

rolled_back() {
    helm rollback baton 1
    settles_at 3
    lock_is_kept baton-0
}

stage 'the chart of the last release is installed' installed
stage 'one upgrade brings this chart and two more members' upgraded_and_scaled_up
stage 'a rollback to the last release removes them' rolled_back
checks_end
