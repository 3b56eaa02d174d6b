#!/bin/sh
# The part of run.sh that happens in a network of its own: the image's properties, a single node, its static baton, the recipe for three hosts,
# then the cluster of compose.yaml.
#
#   cluster.sh IMAGE FOLDER    FOLDER: for what the test itself writes, on the tmpfs of run.sh
set -u
image=$1
mine=$2
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
nodes="n1 n2 n3"
urls="http://127.0.0.1:7420 http://127.0.0.1:7421 http://127.0.0.1:7422"
LARGEST_IMAGE_BYTES=120000000

. "$root/tests/checks.sh"
passed=1 # the build, which brought us here

# Podman takes docker's commands. Unlike that one it adds a tmpfs to --read-only: here is to be nothing to write to but the volume.
docker() {
    case $1 in
    run)
        shift
        podman run --read-only-tmpfs=false "$@"
        ;;
    *) podman "$@" ;;
    esac
}

# podman-compose 1.3.0 crashes on a relative path.
compose() {
    podman-compose -p baton-test -f "$PWD/deploy/compose.yaml" "$@"
}

# As podman-compose names them; asking podman each time would take half of the test.
container() {
    echo "baton-test_$1_1"
}

url_of() {
    echo "http://127.0.0.1:742$((${1#n} - 1))"
}

inspect() {
    podman inspect --format "$2" "$(container "$1")"
}

# ---- the image ----

image_is_small() {
    bytes=$(podman image inspect --format '{{.Size}}' "$image")
    echo "$bytes bytes, at most $LARGEST_IMAGE_BYTES"
    [ "$bytes" -lt "$LARGEST_IMAGE_BYTES" ]
}

labels_are_true() {
    version=$(podman run --rm --network none "$image" --version | sed -n 's/^batond \([^ ]*\).*/\1/p')
    podman image inspect --format '{{json .Labels}}' "$image" >"$mine/labels" && cat "$mine/labels"
    for label in "version\":\"$version" 'licenses":"Apache-2.0' 'title":"baton'; do
        grep -qF "org.opencontainers.image.$label\"" "$mine/labels" || return 1
    done
}

# In a shell of the image: everything in it that only the build needed, or that must not be in it.
image_has_nothing_else() {
    podman run --rm --network none --entrypoint /bin/sh "$image" -c \
        'for name in gcc cmake micromamba curl wget python3; do ! command -v $name || exit 1; done
         ! find / -xdev \( -name "*cluster-key*" -o -name "*.c" -o -name "*conda*" -o -path "/var/lib/apt/lists/*" \) -print | grep . || exit 1
         test -s /usr/local/share/doc/baton/LICENSE'
}

# conda-forge's GCC adds an RPATH of its own, unless deploy/toolchain.sh prevents that.
batond_has_no_rpath() {
    podman run --rm --network none --entrypoint cat "$image" /usr/local/sbin/batond >"$mine/batond" &&
        readelf --dynamic "$mine/batond" | tee "$mine/dynamic" && grep -q NEEDED "$mine/dynamic" && ! grep -E 'RPATH|RUNPATH' "$mine/dynamic"
}

# As on OpenShift.
one_node_runs_as_any_user() {
    docker run -d --name baton --user 1000680000:0 --read-only --cap-drop all -v baton-any:/var/lib/baton -e BATON_INSECURE=1 localhost/baton --node n1 &&
        poll podman healthcheck run baton &&
        docker exec baton baton run demo --ttl 1m -- true
    status=$?
    podman logs baton
    podman rm --force --volumes --time 0 baton
    return "$status"
}

one_node_runs_read_only() {
    docker run -d --name baton --read-only --cap-drop all -p 127.0.0.1:7430:7420 -v baton:/var/lib/baton -e BATON_INSECURE=1 localhost/baton --node n1 &&
        poll podman healthcheck run baton &&
        docker exec baton baton acquire demo --ttl 1m &&
        curl -s http://127.0.0.1:7430/locks/demo | grep '"held":true'
    status=$?
    podman logs baton
    podman rm --force --volumes --time 0 baton
    return "$status"
}

# The health check finds the port wherever it was given.
port_may_be_a_flag() {
    podman run --detach --name elsewhere --env BATON_INSECURE=1 "$image" --node n1 --http :8080 &&
        poll podman healthcheck run elsewhere
    status=$?
    podman logs elsewhere
    podman rm --force --volumes --time 0 elsewhere
    return "$status"
}

refuses_to_serve_everybody_unasked() {
    podman run --rm "$image" --node n1
    [ $? -eq 64 ]
}

# ---- the cluster ----

node_is_ok() {
    curl -s -m 5 "$(url_of "$1")/health" | grep -q '"status": *"ok"' && podman healthcheck run "$(container "$1")"
}

# diagnose URL: shows the state of this node and of the route to it, and fails.
diagnose() {
    name=n$((${1##*742} + 1))
    podman logs --tail 30 "$(container "$name")"
    curl -sS -m 5 "$1/health"
    inspect "$name" '{{.State.Status}}, {{.RestartCount}} restarts, at {{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}'
    iptables -t nat -S | grep -e "--dport ${1##*:} -j DNAT"
    ip neighbour
    return 1
}

# Each is healthy by its own health check, and misses nobody.
all_are_ok() {
    for node in $nodes; do
        poll node_is_ok "$node" || diagnose "$(url_of "$node")" || return 1
    done
}

# A container gets a new address after a stop or a reconnect. For 120 s by default, conntrack keeps the old one for a connection attempt
# that got no reply, and a later connection from the same source port fails with "No route to host". The setting is per network namespace.
forget_unanswered_connections() {
    echo 1 >/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_syn_sent
}

cluster_comes_up() {
    compose up -d || return 1
    forget_unanswered_connections || return 1
    all_are_ok && curl -s http://127.0.0.1:7420/health
}

# As compose.yaml says: not root, no capability, no way to get one, nothing to write to but the volume.
is_confined() {
    podman exec "$(container "$1")" /bin/sh -c \
        'cat /proc/1/status
         grep -q "^Uid:.7420.7420.7420.7420$" /proc/1/status && grep -q "^NoNewPrivs:.1$" /proc/1/status &&
         ! grep "^Cap[A-Z][a-z]*:" /proc/1/status | grep -v "0000000000000000$" &&
         grep " / " /proc/mounts | tee /dev/stderr | grep -q " / [^ ]* ro," && touch /var/lib/baton/x && rm /var/lib/baton/x'
}

leader() {
    for url in $urls; do
        name=$(curl -s -m 5 "$url/health" | sed -n 's/.*"leader": *"\([^"]*\)".*/\1/p')
        if [ -n "$name" ]; then
            echo "$name"
            return 0
        fi
    done
    return 1
}

ran_at_least() {
    [ "$(wc -l <"$mine/ran")" -ge "$1" ]
}

# Five agents fire the same twenty jobs, each through all nodes; the leader's container is killed in the middle.
race() {
    occurrence=$(date -u +%Y-%m-%dT%H:%M:%SZ)
    : >"$mine/ran"
    agents=
    for agent in 1 2 3 4 5; do
        # shellcheck disable=SC2086 # a list of addresses
        "$root/deploy/quickstart-agent.sh" "agent-$agent" "0.$agent" "$occurrence" "$mine/ran" $urls &
        agents="$agents $!"
        urls="${urls#* } ${urls%% *}"
    done
    poll ran_at_least 8 || return 1
    killed=$(leader) && podman kill "$(container "$killed")" || return 1
    echo "killed $killed after $(wc -l <"$mine/ran") jobs"
    for process in $agents; do
        wait "$process" || return 1
    done
    [ "$(inspect "$killed" '{{.State.Running}}')" = false ]
}

each_ran_once() {
    cat "$mine/ran"
    [ "$(awk '{ n++; s += !S[$1]++; t += !T[$3]++ } END { print n + 0, s + 0, t + 0 }' "$mine/ran")" = "20 20 20" ]
}

killed_one_comes_back() {
    podman start "$(container "$killed")" && all_are_ok
}

# ---- a partition ----

network() {
    podman network ls --format '{{.Name}}' | grep baton-test
}

# The leader loses its network: the others go on, while it grants nothing any more.
leader_is_cut_off() {
    cut=$(leader) && podman network disconnect "$(network)" "$(container "$cut")" || return 1
    for node in $nodes; do
        [ "$node" = "$cut" ] || poll curl -s -f -m 10 -d '{"holder": "other-side", "ttl_ms": 60000}' \
            "$(url_of "$node")/locks/beside-$node" || return 1
    done
    podman exec "$(container "$cut")" baton acquire alone --ttl 1m --timeout 3s
    [ $? -eq 125 ]
}

it_comes_back() {
    podman network connect --alias "$cut" "$(network)" "$(container "$cut")" && all_are_ok
}

# ---- monitoring ----

nodes_up() {
    curl -s -m 5 --data-urlencode 'query=sum(up{job="baton", cluster="baton"})' http://127.0.0.1:9090/api/v1/query |
        grep '"3"\]'
}

prometheus_sees_all() {
    poll nodes_up && curl -s -m 5 http://127.0.0.1:9090/api/v1/rules | grep BatonNoLeader
}

# ---- notifications ----

notifier_reports() {
    gateway=$(podman network inspect --format '{{(index .Subnets 0).Gateway}}' "$(network)") || return 1
    "$here/webhook.py" 7490 >"$mine/messages" &
    receiver=$!
    export WEBHOOK_FILE="$mine/webhook"
    echo "http://$gateway:7490/hook" >"$mine/url" && install -m 400 "$mine/url" "$WEBHOOK_FILE" && chown 7420 "$WEBHOOK_FILE" &&
        compose -f "$PWD/deploy/compose.notify.yaml" up -d notify && poll grep 'Job failed-1 is failing' "$mine/messages"
    status=$?
    podman logs "$(container notify)"
    kill "$receiver"
    return "$status"
}

# ---- restarts ----

ids=$(seq -f 'job-%02g' 20)
ids="$ids held-1 held-2 failed-1 abandoned-1"

# acquire ID HOLDER [MORE]: prints the token.
acquire() {
    curl -s -f -m 10 -H "Idempotency-Key: key-$1" -d "{\"holder\": \"$2\", \"ttl_ms\": 3600000${3:-}}" \
        "http://127.0.0.1:7420/locks/$1" | sed -n 's/.*"token": *\([0-9]*\).*/\1/p' | grep .
}

release() {
    curl -s -f -m 10 -X DELETE "http://127.0.0.1:742$3/locks/$1?token=$2&outcome=${4:-succeeded}"
}

# Locks that are held and runs that ended in each way, beside the twenty of the race.
locks_are_taken() {
    held_1=$(acquire held-1 host-a ', "metadata": {"pid": 42}') &&
        held_2=$(acquire held-2 host-b ', "occurrence": "migration-42"') &&
        token=$(acquire failed-1 host-a ', "occurrence": "x"') && release failed-1 "$token" 1 failed &&
        token=$(acquire abandoned-1 host-a ', "occurrence": "x"') && release abandoned-1 "$token" 2 abandoned &&
        newest=$token && state_of "http://127.0.0.1:7420" >"$mine/before" && [ "$(wc -l <"$mine/before")" -eq 24 ]
}

state_of() {
    # shellcheck disable=SC2086 # a list of names
    "$here/locks.py" "$1" $ids
}

# Every node tells what it was before; a lock that is held stays refused and repeated; new tokens are larger than all before.
nothing_is_lost() {
    for url in $urls; do
        state_of "$url" >"$mine/after" && diff "$mine/before" "$mine/after" || diagnose "$url" || return 1
    done
    refused=$(curl -s -m 10 -o /dev/null -w '%{http_code}' -d '{"holder": "other", "ttl_ms": 60000}' "$url/locks/held-1")
    echo "held-1 for another: $refused"
    [ "$refused" = 409 ] || return 1
    again=$(acquire held-1 host-a ', "metadata": {"pid": 42}')
    echo "held-1 repeated: token $again, was $held_1"
    [ "$again" = "$held_1" ] || return 1
    token=$(acquire "new-$newest" host-a)
    echo "newest token $token, was $newest"
    [ "${token:-0}" -gt "$newest" ] && newest=$token
}

stop_all() {
    compose stop || return 1
    for node in $nodes; do
        echo "$node ended with $(inspect "$node" '{{.State.ExitCode}}')"
        [ "$(inspect "$node" '{{.State.Running}} {{.State.ExitCode}}')" = "false 0" ] || return 1
    done
}

# New containers with the old volumes.
recreate_all() {
    compose down && ! podman container exists "$(container n1)" && compose up -d && all_are_ok
}

is_another_process() {
    [ "$(inspect "$1" '{{.State.Running}} {{.State.Pid}}' 2>/dev/null)" != "true $2" ] &&
        [ "$(inspect "$1" '{{.State.Running}}' 2>/dev/null)" = true ]
}

# A crash of all processes at once: nobody stopped the containers, so the restart policy brings them back.
crash_all() {
    processes=
    for node in $nodes; do
        processes="$processes $(inspect "$node" '{{.State.Pid}}')"
    done
    # shellcheck disable=SC2086 # a list of numbers
    kill -9 $processes || return 1
    for node in $nodes; do
        processes=${processes# }
        poll is_another_process "$node" "${processes%% *}" || return 1
        processes=${processes#* }
    done
    all_are_ok
}

held_locks_can_be_released() {
    release held-1 "$held_1" 1 && release held-2 "$held_2" 2
}

. "$root/tests/deploy/containers/inside.sh"
cd "$root" || exit

check 'the image is small' image_is_small
check 'its labels are true' labels_are_true
check 'it has no compiler, client, source or key' image_has_nothing_else
check 'batond has no RPATH' batond_has_no_rpath
check 'one node runs read-only without capabilities' one_node_runs_read_only
check 'one node runs as any user in group 0' one_node_runs_as_any_user
check 'a port that is a flag is healthy' port_may_be_a_flag
check 'it serves nobody unasked' refuses_to_serve_everybody_unasked
. "$root/tests/deploy/containers/static.sh"
. "$root/tests/deploy/containers/production.sh"
check 'compose brings three healthy nodes up' cluster_comes_up
for node in $nodes; do
    check "$node runs confined" is_confined "$node"
done
check 'a race through all nodes, the leader killed in the middle' race
check 'each job ran exactly once, each with a token of its own' each_ran_once
check 'the killed one comes back' killed_one_comes_back
check 'locks are held, runs have ended' locks_are_taken
check 'Prometheus watches all nodes' prometheus_sees_all
check 'the leader is cut off, and the others go on' leader_is_cut_off
check 'it comes back' it_comes_back
check 'nothing is lost' nothing_is_lost
check 'all stop with 0' stop_all
check 'down and up makes new containers' recreate_all
check 'after down and up nothing is lost' nothing_is_lost
check 'all crash at once and are restarted' crash_all
check 'after the crash nothing is lost' nothing_is_lost
check 'what is still held can be released' held_locks_can_be_released
check 'the notifier reports a failed job' notifier_reports

checks_end
