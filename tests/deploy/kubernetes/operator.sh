# shellcheck shell=bash
# What the scenarios share, to be sourced after setting `namespace`: a working directory, the installation, and probes.
# shellcheck disable=SC2094,SC2154,SC2238 # commands as the pages have them; the caller's variable
set -u -o pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
mine=$HOME/$namespace
. "$root/tests/checks.sh"
PATIENCE_SECONDS=240
LAST_RELEASE=$(awk 'END { print $2 }' "$root/tests/upgrade/releases")
mkdir "$mine" && cd "$mine" && ln -s "$root/deploy" deploy || exit

# The pages use the namespace `baton`. These two put the scenario's in its place, and limit each command's time.
kubectl() {
    [ "$1 $2" != '-n baton' ] || shift 2
    timeout "$PATIENCE_SECONDS" kubectl -n "$namespace" "$@"
}

helm() {
    timeout "$PATIENCE_SECONDS" helm "${@//.baton.svc/.$namespace.svc}" --namespace "$namespace"
}

# stage NAME FUNCTION: a check on which the later ones build. It ends at its first failing command.
stage() {
    check "$1" traced "$2"
    [ "$failed" -eq 0 ] && return
    kubectl get pods,pvc,jobs -o wide
    kubectl get events --field-selector type=Warning | tail -n 15
    kubectl logs --selector app.kubernetes.io/instance=baton --prefix --ignore-errors --tail 20 --max-log-requests 20
    checks_end
    exit
}

# In another shell, because `set -e` has no effect inside the condition of an `if`.
traced() {
    bash -e -u -o pipefail -c "$(declare -p root mine namespace PATIENCE_SECONDS LAST_RELEASE; declare -f)
        set -E; trap 'echo \"failed: \$BASH_COMMAND\" >&2' ERR; $1"
}

# await COMMAND...: like poll, at a rate that kubectl can afford. Shows the last output if the command never succeeds.
await() {
    local deadline=$((SECONDS + PATIENCE_SECONDS)) output
    until output=$("$@" 2>&1); do
        if [ "$SECONDS" -ge "$deadline" ]; then
            echo "not within $PATIENCE_SECONDS s: $*: $output"
            return 1
        fi
        sleep 1
    done
}

# is VALUE COMMAND...
is() {
    local wanted=$1 got
    shift
    got=$("$@") && [ "$got" = "$wanted" ] && return
    echo "$*: \"$got\", not \"$wanted\""
    return 1
}

field() {
    kubectl get "$1" -o "jsonpath={$2}"
}

# await_field OBJECT PATH VALUE: one watch costs much less than polling.
await_field() {
    kubectl wait "$1" --for="jsonpath={$2}=$3" --timeout "${PATIENCE_SECONDS}s"
}

# ---- installing ----

make_namespace() {
    sed "s/name: baton/name: $namespace/" deploy/kubernetes/namespace.yaml | kubectl apply -f -
}

# The node is tainted. After this, the namespace's pods need no toleration of their own.
tolerate_node() {
    kubectl annotate namespace "$namespace" 'scheduler.alpha.kubernetes.io/defaultTolerations=[{"key": "dedicated", "operator": "Exists"}]'
}

make_secrets() {
    umask 077
    head -c 32 /dev/urandom >cluster-key
    baton token new ops --role admin --file tokens >admin
    kubectl -n baton create secret generic baton-cluster-key --from-file=cluster-key
    kubectl -n baton create secret generic baton-tokens --from-file=tokens --from-file=admin
}

# install_chart CHART [OPTION...]: with small CPU requests, since all scenarios share one node.
install_chart() {
    make_secrets
    helm install baton "$@" --set resources.requests.cpu=1m
    kubectl -n baton rollout status statefulset/baton
    take_lock
}

# install_with_tls SECRET ADDRESS: one node, also at that address of a Service, and a token of the role lock in that Secret.
install_with_tls() {
    make_namespace
    tolerate_node
    deploy/make-certs.sh certs "baton-0,baton-0.baton-peers.$namespace.svc,baton.$namespace.svc,$2"
    cp certs/ca.pem ca.crt
    kubectl create secret generic baton-tls --from-file=tls.crt=certs/baton-0.pem --from-file=tls.key=certs/baton-0.key --from-file=ca.crt
    baton token new jobs --role lock --file tokens >token
    kubectl create secret generic "$1" --from-file=token
    make_secrets
    helm install baton deploy/helm/baton --set founders=1,replicas=1,tls.secretName=baton-tls,resources.requests.cpu=1m
    kubectl rollout status statefulset/baton
    kubectl expose service baton --name outside --cluster-ip "$2"
    echo "https://$2:7420" >endpoint
    await client hosts
}

# from_guide FILE: saves that block of the guide.
from_guide() {
    awk -v note="<!-- saved as $1 -->" '$0 == note { getline; found = 1; next } found && /^```/ { exit } found' "$root/docs/guides/kubernetes.md" |
        sed "s/\.baton\.svc/.$namespace.svc/" >"$1"
    [ -s "$1" ]
}

# make_image NAME: BusyBox with the scripts in ./bin, and with SIGINT as its stop signal, as PostgreSQL's image has.
make_image() {
    chmod 755 bin bin/*
    cp "$HOME/image/layer.tar" .
    tar -rf layer.tar ./bin
    sed -e 's/"User"/"StopSignal": "SIGINT", &/' -e "s/sha256:[0-9a-f]*/sha256:$(sha256sum <layer.tar | cut -c -64)/" "$HOME/image/config.json" >config.json
    sed "s|docker.io/library/busybox:1|$1|" "$HOME/image/manifest.json" >manifest.json
    tar -c config.json manifest.json layer.tar | ctr images import -
}

# install_last_release [OPTION...]
install_last_release() {
    make_namespace
    tolerate_node
    mkdir released
    git -c safe.directory="$root" -C "$root" archive "$LAST_RELEASE" deploy | tar -x -C released
    install_chart released/deploy/helm/baton "$@"
}

# ---- the service ----

# client ARGUMENT...: baton through the Service, as an admin.
client() {
    [ -s endpoint ] || field service/baton .spec.clusterIP >endpoint
    [ ! -e ca.crt ] || local -x BATON_CA_FILE=ca.crt
    BATON_ENDPOINT=$(cat endpoint) BATON_TOKEN_FILE=admin BATON_TIMEOUT=2m command baton "$@"
}

# Prints each host with its state and its number of agents.
hosts() {
    client hosts --json | python3 -S -c '
import json, sys
print(*("{name}:{state}:{0}".format(len(host["agents"]), **host) for host in json.load(sys.stdin)["hosts"]))'
}

# outcomes SCHEDULE: of its runs, oldest first.
outcomes() {
    client runs "$1" --json | python3 -S -c '
import json, sys
print(*(run["outcome"] for run in reversed(json.load(sys.stdin)["runs"]) if run["outcome"] != "abandoned"))'
}

# logs_have TEXT POD...
logs_have() {
    [[ $(kubectl logs "${@:2}") == *"$1"* ]]
}

# A lock that every later stage must still find.
take_lock() {
    client acquire kept --ttl 5h
    client show kept --json | grep -o '"token": *[0-9]*' >kept
}

# lock_is_kept POD...
lock_is_kept() {
    local pod
    for pod in "$@"; do
        baton show kept --json --endpoint "$(field "pod/$pod" .status.podIP)" --token-file admin --timeout 2m | grep -F -f kept || return
    done
}

# Prints the ordinals of the members, each with "?" unless it is a reachable voter, and "changing" during a change.
members() {
    sed 's/^/Authorization: Bearer /' admin | curl -sSf -m 10 -H @- "http://$(cat endpoint):7420/cluster" | python3 -S -c '
import json, sys
cluster = json.load(sys.stdin)
names = [node["name"].removeprefix("baton-") + "?" * (node["role"] != "voter" or not node["reachable"]) for node in cluster["nodes"]]
print(*sorted(names), *["changing"] * bool(cluster["change"]))'
}

# settles_at COUNT: exactly that many pods are ready, and they are the members.
settles_at() {
    await_field statefulset/baton .status.replicas "$1"
    await_field statefulset/baton .status.readyReplicas "$1"
    await is "$(seq -s ' ' 0 $(($1 - 1)))" members
}

sync_pod_is_ready() {
    kubectl wait --for="condition=Ready=$1" pod --selector app.kubernetes.io/name=baton-membership --timeout "${PATIENCE_SECONDS}s"
}
