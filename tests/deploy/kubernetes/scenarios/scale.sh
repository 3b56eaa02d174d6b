#!/bin/bash
# Scaling with Helm, on a tainted node where only pods with the chart's tolerations run.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=scale
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

installed() {
    make_namespace
    install_chart deploy/helm/baton --set-json 'tolerations=[{"key": "dedicated", "operator": "Exists"}]' --set nodeSelector.disk=ssd
    sync_pod_is_ready true
}

scaled_up() {
    helm upgrade baton deploy/helm/baton --namespace baton --reset-then-reuse-values --set replicas=5
    settles_at 5
    lock_is_kept baton-4
}

rolled_back() {
    helm rollback baton
    settles_at 3
}

# evict POD: as a drain does.
evict() {
    echo "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}" |
        kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f -
}

# The finalizer keeps the evicted pod from being replaced.
one_eviction_is_survived() {
    kubectl patch pod baton-1 --patch '{"metadata": {"finalizers": ["example.org/hold"]}}'
    await evict baton-1
    await_field pod/baton-1 .status.phase Succeeded
    client run after-eviction --ttl 1m --skip-exit-code 1 -- true
    { evict baton-2 2>&1 || :; } | grep 'disruption budget'
    kubectl patch pod baton-1 --patch '{"metadata": {"finalizers": null}}'
    await is '' field pod/baton-1 .metadata.deletionTimestamp
    settles_at 3
}

scaled_down() {
    helm upgrade baton deploy/helm/baton --namespace baton --reset-then-reuse-values --set replicas=3
    kubectl get events --field-selector involvedObject.name=baton-scale-down,reason=Completed | grep Completed
    settles_at 3
    lock_is_kept baton-0 baton-1 baton-2
}

stage 'the chart is installed with tolerations' installed
stage 'helm upgrade adds two members' scaled_up
stage 'helm rollback removes them' rolled_back
stage 'the service survives an eviction, and a second one is refused' one_eviction_is_survived
stage 'helm upgrade adds them again' scaled_up
stage 'helm upgrade removes them' scaled_down
checks_end
