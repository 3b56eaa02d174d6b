#!/bin/bash
# Rolling upgrades with clients running, where DNS keeps the first addresses of two pods (see node.sh).
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=stale-dns
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

# with_clients COMMAND...: no request fails meanwhile, and a running job keeps its lock.
with_clients() {
    rm -f started finished
    client run long --ttl 2m -- sh -c 'touch started; until [ -e finished ]; do sleep 1; done' &
    local long=$!
    until [ -e finished ]; do
        client run short --ttl 2m --wait 3m --skip-exit-code 1 -- sleep 0.5
    done &
    local short=$!
    trap 'touch finished' EXIT
    await test -e started
    "$@"
    kubectl -n baton rollout status statefulset/baton
    touch finished
    wait "$long"
    wait "$short"
    settles_at 3
    lock_is_kept baton-0 baton-1 baton-2
}

from_last_release() {
    with_clients helm upgrade baton deploy/helm/baton --reuse-values
    sync_pod_is_ready true
}

new_image() {
    local VERSION=99.0.0
    helm upgrade baton deploy/helm/baton --namespace baton --reset-then-reuse-values --set image.tag="$VERSION"
}

to_new_image() {
    with_clients new_image
    is localhost/baton:99.0.0 field pod/baton-0 '.spec.containers[0].image'
}

dns_was_stale() {
    cached=$(kubectl exec baton-0 -- getent hosts baton-2.baton-peers.stale-dns.svc)
    [ "${cached%% *}" != "$(field pod/baton-2 .status.podIP)" ]
}

stage 'the chart of the last release is installed' install_last_release
stage 'it is upgraded to this chart, and no client notices' from_last_release
stage 'the image is upgraded, and no client notices' to_new_image
[ -n "$DNS_CACHE" ] || stage "the pods became ready while DNS had their old addresses" dns_was_stale
checks_end
