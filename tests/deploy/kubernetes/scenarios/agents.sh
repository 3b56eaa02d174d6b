#!/bin/bash
# The guide's DaemonSet, with TLS: edits, rollouts, a node that goes, a release without a server, and a job on the node itself.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=agents
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

upgrade() {
    helm upgrade baton deploy/helm/baton --reset-then-reuse-values "$@"
}

pod() {
    kubectl get pods --selector app.kubernetes.io/name=baton-agent -o name
}

installed() {
    install_with_tls baton-agent 10.78.0.11
    upgrade --set-json 'tolerations=[{"key": "dedicated", "operator": "Exists"}]' # a DaemonSet ignores the namespace's
    mkdir bin
    printf '#!/bin/sh\ntouch /tmp/started\nuntil [ -e /tmp/go ]; do sleep 1; done\n' >bin/clean-cache
    make_image registry.example.org/tools:1
    from_guide agent-values.yaml
    helm upgrade baton deploy/helm/baton --namespace baton --reset-then-reuse-values -f agent-values.yaml
    kubectl rollout status daemonset/baton-agent
    await is node:up:1 hosts
    await client schedule get clean@node
}

edit_is_reloaded() {
    before=$(pod)
    echo '    - {job: added, cron: "@manual", hosts: each, shell: "echo hello"}' | cat agent-values.yaml - >edited.yaml
    upgrade -f edited.yaml
    await client trigger added@node --wait
    is "$before" pod
    is 0 field "$before" '.status.containerStatuses[0].restartCount'
}

output_is_found() {
    BATON_HOLDER=laptop client logs added 2>advice || true
    cat advice
    eval "$(grep '^  kubectl ' advice)" >kept
    grep -x hello kept
}

# The old pod never sees this edit, and the new one has an empty state directory.
rollout_waits_for_the_turn() {
    before=$(pod)
    client trigger clean
    await kubectl exec "$before" -c agent -- sh -c 'test -e /tmp/started'
    upgrade -f agent-values.yaml --set agent.drainSeconds=3600
    await logs_have 'signal=SIGTERM running=1' "$before" -c agent
    kubectl exec "$before" -c agent -- sh -c ': >/tmp/go'
    kubectl rollout status daemonset/baton-agent
    [ "$(pod)" != "$before" ]
    is succeeded outcomes clean@node
    await is node:up:1 hosts
    await lists_only clean
    client status
}

lists_only() {
    client status --json | python3 -S -c 'import json, sys; print(*(job["id"] for job in json.load(sys.stdin)["jobs"]))' | grep -x "$1"
}

lost_node_is_removed() {
    upgrade --set agent.nodeSelector.disk=none
    await is node:stopped:1 hosts
    client host rm node
    is '' hosts
    upgrade --set agent.enabled=false
    await is '' pod
}

other_release_has_only_agents() {
    helm install other deploy/helm/baton --set server.enabled=false,agent.enabled=true \
        --set "agent.endpoint=$(cat endpoint),agent.caSecretName=baton-tls" --set-json 'agent.tolerations=[{"operator": "Exists"}]' \
        --set-json 'agent.jobs=[{"job": "visit", "cron": "@manual", "hosts": "each", "shell": "command -v nsenter"}]'
    kubectl rollout status daemonset/other-baton-agent
    await client schedule get visit@node
    client trigger visit --wait
    kubectl rollout restart daemonset/other-baton-agent
    kubectl rollout status daemonset/other-baton-agent
    await is node:up:1 hosts
    client trigger visit --wait
}

# The node is the first process of cluster.sh's namespaces, and /run is its own tmpfs.
job_reaches_the_node() {
    kubectl label --overwrite namespace "$namespace" pod-security.kubernetes.io/enforce=privileged
    helm upgrade other deploy/helm/baton --reset-then-reuse-values --set agent.host=true \
        --set-json 'agent.jobs=[{"job": "mark", "cron": "@manual", "hosts": "each", "shell": "nsenter -t 1 -a touch /run/marked"}]'
    kubectl rollout status daemonset/other-baton-agent
    await client schedule get mark@node
    await is node:up:1 hosts
    client trigger mark --wait
    [ -e /run/marked ]
    [ -n "$(ls /var/lib/other-baton-agent.agents)" ]
}

stage 'the agent runs in an image without a C library' installed
stage 'an edit of the jobs restarts no pod' edit_is_reloaded
stage 'baton logs prints the command that reads the output in the pod' output_is_found
stage 'a rollout waits for the turn, and leaves neither a host nor a removed job behind' rollout_waits_for_the_turn
stage 'a node that is gone is removed' lost_node_is_removed
stage "a release without a server runs jobs in baton's image" other_release_has_only_agents
stage 'with agent.host, a job reaches the node, which keeps the state' job_reaches_the_node
checks_end
