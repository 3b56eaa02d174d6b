#!/bin/bash
# A lost volume, a backup, and both ways back from a lost quorum, by the documented commands.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=recovery
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

installed() {
    make_namespace
    tolerate_node
    install_chart deploy/helm/baton
}

volume_is_replaced() {
    before=$(field pvc/data-baton-2 .spec.volumeName)
    kubectl -n baton delete pvc data-baton-2 --wait=false
    kubectl -n baton delete pod baton-2
    kubectl -n baton wait --for=create pod/baton-2 --timeout=5m
    kubectl -n baton wait --for=condition=Ready pod/baton-2 --timeout=5m
    [ "$(field pvc/data-baton-2 .spec.volumeName)" != "$before" ]
    settles_at 3
    lock_is_kept baton-2
}

backup_is_taken() {
    trap 'kill $(pgrep -P "$!")' EXIT
    kubectl -n baton port-forward service/baton 7420 &
    sed 's/^/Authorization: Bearer /' admin | curl --fail --retry 10 --retry-connrefused -H @- -o baton.backup http://127.0.0.1:7420/cluster/backup
}

# Once for both ways, which end alike: one node that is a cluster of its own, and two that join it.
quorum_is_recovered() {
    helm upgrade baton deploy/helm/baton --namespace baton --reset-then-reuse-values --set maintenance=true
    kubectl -n baton delete pod baton-0 baton-1 baton-2
    kubectl -n baton wait --for=jsonpath='{.status.updatedReplicas}'=3 statefulset/baton --timeout=5m
    kubectl -n baton wait --for=condition=Ready pod/baton-0 pod/baton-1 pod/baton-2 --timeout=5m
    kubectl -n baton exec baton-0 -- batond inspect /var/lib/baton/data
    kubectl -n baton exec baton-0 -- batond recover
    kubectl -n baton exec baton-0 -- rm -rf /var/lib/baton/data
    kubectl -n baton exec -i baton-0 -- sh -c 'batond restore --from - --cluster "$BATON_NODE=$BATON_NODE.$DOMAIN"' <baton.backup
    kubectl -n baton exec baton-1 -- rm -rf /var/lib/baton/data
    kubectl -n baton exec baton-2 -- rm -rf /var/lib/baton/data
    helm upgrade baton deploy/helm/baton --namespace baton --reset-then-reuse-values --set maintenance=false --set settings.BATON_JOIN=http://baton.baton.svc:7420
    kubectl -n baton delete pod baton-0 baton-1 baton-2
    kubectl -n baton rollout status statefulset/baton
    kubectl -n baton exec baton-0 -- baton unfreeze '*'
    settles_at 3
    lock_is_kept baton-0 baton-1 baton-2
}

stage 'the chart is installed' installed
stage 'a lost volume is replaced' volume_is_replaced
stage 'a backup is taken' backup_is_taken
stage 'the cluster is recovered, and restored from the backup' quorum_is_recovered
checks_end
