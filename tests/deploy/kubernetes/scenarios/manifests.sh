#!/bin/bash
# The plain manifests, scaled with kubectl.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=manifests
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

apply() {
    kubectl kustomize deploy/kubernetes | sed -e "s/\.baton\.svc/.$namespace.svc/g" -e "s/namespace: baton\$/namespace: $namespace/" \
        -e 's/cpu: 100m/cpu: 1m/' |
        kubectl apply --selector app.kubernetes.io/instance=baton -f -
}

installed() {
    make_namespace
    tolerate_node
    make_secrets
    apply
    kubectl -n baton rollout status statefulset/baton
    take_lock
}

# A claim that is being deleted shows its deletion time.
claims() {
    kubectl get pvc -o 'jsonpath={.items[*].metadata.uid} {.items[*].metadata.deletionTimestamp}'
}

too_few_are_refused() {
    before=$(claims)
    kubectl scale statefulset/baton --replicas=1
    await_field statefulset/baton .spec.replicas 3
    await is '' field pod/baton-1 .metadata.deletionTimestamp
    await is '' field pod/baton-2 .metadata.deletionTimestamp
    settles_at 3
    lock_is_kept baton-0 baton-1 baton-2
    is "$before" claims
}

stopped_and_started() {
    before=$(claims)
    kubectl scale statefulset/baton --replicas=0
    await is '' kubectl get pods --selector app.kubernetes.io/name=baton -o name
    await_field statefulset/baton .status.replicas 0
    kubectl scale statefulset/baton --replicas=3
    settles_at 3
    lock_is_kept baton-0 baton-1 baton-2
    is "$before" claims
}

scaled_up() {
    kubectl -n baton scale statefulset/baton --replicas=7
    settles_at 7
}

# Three of seven are no majority, so this ends well only if members leave before their pods stop.
scaled_down() {
    kubectl -n baton scale statefulset/baton --replicas=3
    settles_at 3
    lock_is_kept baton-0
}

removed_volumes_are_reused() {
    before=$(claims)
    kubectl scale statefulset/baton --replicas=5
    settles_at 5
    lock_is_kept baton-3 baton-4
    is "$before" claims
}

dead_members_are_reported_and_removed() {
    kubectl delete rolebinding baton-membership
    sync_pod_is_ready false
    kubectl scale statefulset/baton --replicas=3
    await_field statefulset/baton .status.replicas 3
    await is '0 1 2 3? 4?' members
    sync_pod_is_ready false
    apply
    settles_at 3
    sync_pod_is_ready true
}

# A restarted pod adopts its data. Otherwise it would join again after every removal.
restarted_pod_adopts_its_data() {
    kubectl delete pod baton-4
    await field pod/baton-4 .metadata.uid
    await is "$(field pod/baton-4 .metadata.uid)" kubectl exec baton-4 -- cat /var/lib/baton/pod-uid
}

stage 'the manifests are applied' installed
stage 'scaling to one is undone, and no volume is lost' too_few_are_refused
stage 'scaling to zero and back keeps the volumes and the lock' stopped_and_started
stage 'kubectl scale adds four members' scaled_up
stage 'kubectl scale removes four at once' scaled_down
stage 'new pods join with the volumes of members that left' removed_volumes_are_reused
stage 'pods that could not leave are reported, and removed later' dead_members_are_reported_and_removed
stage 'new pods join with the volumes of members that were removed while down' removed_volumes_are_reused
stage 'a restarted pod adopts its data' restarted_pod_adopts_its_data
checks_end
