#!/bin/bash
# The guide's sidecar, with TLS: a rollout during a round, a scale-down, and a pod that dies in its turn.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=sidecar
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

baton() {
    if [ "$1" = token ]; then command baton "$@"; else client "$@"; fi
}

# The database is a web server. A compaction lasts until it is let go, and fails if the database has stopped by then.
make_database() {
    mkdir bin
    printf '#!/bin/sh\ntrap exit INT\nbusybox httpd -p 8080 -h /bin\nsleep 86400 &\nwait\n' >bin/db
    printf '#!/bin/sh\nbusybox wget -q -O /dev/null http://127.0.0.1:8080/db\n' >bin/db-ready
    printf '#!/bin/sh\n: >/baton/started\nuntil [ -e /baton/go ]; do sleep 1; done\ndb-ready\n' >bin/db-compact
    make_image registry.example.org/db:1
    kubectl label namespace "$namespace" --overwrite pod-security.kubernetes.io/enforce=baseline
    kubectl apply -f - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 3
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: db, image: "registry.example.org/db:1", command: [db]}]
END
    kubectl rollout status statefulset/db
}

installed() {
    install_with_tls baton-agent 10.78.0.12
    kubectl create secret generic baton-agent --from-file=token --from-file=ca.crt --dry-run=client -o yaml | kubectl apply -f -
    make_database
    from_guide agent.yaml
    from_guide sidecar.yaml
    kubectl create configmap db-jobs --from-file=agent.yaml
    kubectl patch statefulset db --patch-file sidecar.yaml
    kubectl rollout status statefulset/db
    await is 'db-0:up:1 db-1:up:1 db-2:up:1' hosts
    for pod in db-0 db-1 db-2; do
        await client schedule get "compact@$pod"
    done
}

has_started() {
    kubectl exec "$1" -c baton -- sh -c 'test -e /baton/started'
}

let_go() {
    kubectl exec "$1" -c baton -- sh -c ': >/baton/go'
}

# succeeds POD OUTCOMES
succeeds() {
    let_go "$1" && is "$2" outcomes "compact@$1"
}

# A rollout begins with db-2. The other two get their turns while they are being replaced.
rollout_waits_for_the_turn() {
    client trigger compact@db-2
    await has_started db-2
    client trigger compact@db-1
    client trigger compact@db-0
    kubectl rollout restart statefulset/db
    await logs_have 'signal=SIGTERM running=1' db-2 -c baton
    let_go db-2
    await is succeeded outcomes compact@db-2
    await both_succeed succeeded
    kubectl rollout status statefulset/db
    await is 'db-0:up:1 db-1:up:1 db-2:up:1' hosts
    client status
}

both_succeed() {
    let_go db-0
    succeeds db-1 "$1" && is "$1" outcomes compact@db-0
}

is_halted() {
    [[ $(client status compact) == *halted* ]]
}

scaled_down_pod_is_removed() {
    kubectl scale statefulset/db --replicas=2
    await is 'db-0:up:1 db-1:up:1 db-2:stopped:1' hosts
    client trigger compact
    await is_halted
    baton host rm db-2
    await both_succeed 'succeeded succeeded'
    await client status
}

pod_that_died_in_its_turn_is_removed() {
    kubectl exec db-1 -c baton -- sh -c 'busybox rm /baton/go /baton/started'
    client trigger compact@db-1
    await has_started db-1
    kubectl scale statefulset/db --replicas=1
    kubectl delete pod db-1 --grace-period=1 --wait=false
    ctr tasks kill --all --signal KILL "$(field pod/db-1 '.status.containerStatuses[?(@.name=="baton")].containerID' | cut -d/ -f3)" || :
    await is 'succeeded succeeded expired' outcomes compact@db-1
    await client host rm db-1
    baton resume compact --halt
    client trigger compact --wait
    await client status
}

stage 'the sidecars are hosts' installed
stage 'a rollout waits for the turn with its database, and the round goes on' rollout_waits_for_the_turn
stage 'a scale-down halts the round until the host is removed' scaled_down_pod_is_removed
stage 'a pod that died in its turn is removed' pod_that_died_in_its_turn_is_removed
checks_end
