#!/bin/sh
# From a fresh checkout to a running cluster, and a proof: installs what is missing, builds, starts three nodes on this
# machine, and lets five agents race for the same twenty jobs while the leader is killed. The cluster stays up, with
# three `baton agent` processes that run the jobs of quickstart-jobs.yaml.
#
#   deploy/quickstart.sh          run it (again: starts over)
#   deploy/quickstart.sh --stop   end the agents and the cluster, and remove what they left
#
# On a system that deps.sh or toolchain.sh cannot serve, container.sh runs this script in a container. It then sets QUICKSTART_SHELL
# to the command that opens a shell there.
set -eu

root=$(cd "$(dirname "$0")/.." && pwd)
home=$root/build/quickstart
batond=$root/build/release/bin/batond
baton=$root/build/release/bin/baton
spec=n1=127.0.0.1:7420,n2=127.0.0.1:7422,n3=127.0.0.1:7424
n1=http://127.0.0.1:7420
n2=http://127.0.0.1:7422
n3=http://127.0.0.1:7424
endpoints=$n1,$n2,$n3

say() {
    printf '%s\n' "$*"
}

fail() {
    printf 'quickstart: %s\n' "$*" >&2
    exit 1
}

url_of() {
    case $1 in
    n1) echo "$n1" ;;
    n2) echo "$n2" ;;
    n3) echo "$n3" ;;
    esac
}

# Prints the process of node or host $1 if it is alive and is ours: a process id may have been used again.
# An agent is started through env. Some versions of env fork, and then the agent is the child of the recorded process.
process_of() {
    [ -f "$home/$1.pid" ] || return 0
    read -r recorded <"$home/$1.pid" || return 0
    # shellcheck disable=SC2013 # a list of process ids
    for process in "$recorded" $(cat "/proc/$recorded"/task/*/children 2>/dev/null); do
        case $(tr '\0' ' ' 2>/dev/null <"/proc/$process/cmdline") in
        "$batond --node $1 "* | "$baton agent --config $home/jobs.yaml "*) echo "$process" && return ;;
        esac
    done
}

# detach NAME COMMAND…: starts it without the caller's terminal and pipes, so that `quickstart.sh | tee` ends.
detach() {
    files=$home/$1
    shift
    setsid "$@" </dev/null >>"$files.log" 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
    echo $! >"$files.pid"
}

# A container's published ports don't lead to its loopback address, so there the node listens on all addresses.
start_node() {
    address=$(url_of "$1")
    detach "$1" "$batond" --node "$1" --cluster "$spec" --data-dir "$home/$1" ${QUICKSTART_SHELL:+--insecure --http ":${address##*:}"}
}

# The agents and the command get an empty environment: the caller's settings may be those of a real cluster.
start_host() {
    detach "$1" env -i -C "$home/shop" PATH="$PATH" BATON_CLIENT_CONFIG=/dev/null BATON_ENDPOINT="$endpoints" BATON_HOLDER="$1" \
        "$baton" agent --config "$home/jobs.yaml"
}

# timeout signals only its own child, so an env that forks must not stand between it and baton.
client() {
    env -i PATH="$PATH" BATON_CLIENT_CONFIG=/dev/null BATON_ENDPOINT="$endpoints" timeout --foreground 60 "$baton" "$@"
}

# With its children: an agent's `baton run` would go on trying to report to nodes that are gone.
kill_process() {
    process=$(process_of "$1")
    # shellcheck disable=SC2046 # a list of process ids
    [ -z "$process" ] || kill -9 "$process" $(cat "/proc/$process"/task/*/children 2>/dev/null) 2>/dev/null || :
}

# stop_processes NAME…: SIGTERM, and SIGKILL after six seconds.
stop_processes() {
    for name in "$@"; do
        process=$(process_of "$name")
        [ -z "$process" ] || kill "$process" 2>/dev/null || :
    done
    waited=0
    for name in "$@"; do
        while [ -n "$(process_of "$name")" ]; do
            waited=$((waited + 1))
            [ "$waited" -le 60 ] || kill_process "$name"
            sleep 0.1
        done
    done
}

stop_all() {
    stop_processes web-1 web-2 web-3 # first, while they can still release their locks
    stop_processes n1 n2 n3
    rm -rf "$home"
}

# wait_healthy NODE…: until each answers /health with 200.
wait_healthy() {
    for node in "$@"; do
        tries=0
        until curl -s -f -m 2 -o /dev/null "$(url_of "$node")/health"; do
            tries=$((tries + 1))
            kill -0 "$(cat "$home/$node.pid")" 2>/dev/null || fail "$node has exited: $(tail -n 1 "$home/$node.log")"
            [ "$tries" -lt 150 ] || fail "$node isn't healthy: $(curl -s -m 2 "$(url_of "$node")/health")"
            sleep 0.2
        done
    done
}

# The leader's name, asked of any node that answers; empty while there is none.
leader() {
    for url in "$n1" "$n2" "$n3"; do
        name=$(curl -s -f -m 2 "$url/health" | sed -n 's/.*"leader": *"\([^"]*\)".*/\1/p')
        if [ -n "$name" ]; then
            echo "$name"
            return 0
        fi
    done
}

lines() {
    wc -l <"$home/ran" | tr -d ' '
}

# wait_declared SCHEDULE…: until each has a timetable. An earlier trigger would be refused, or leave a host out of the round.
wait_declared() {
    deadline=$(($(date +%s) + 60))
    for schedule in "$@"; do
        until client status "$schedule" 2>/dev/null | grep -q '^timetable'; do
            [ "$(date +%s)" -lt "$deadline" ] || fail "no agent has declared $schedule: $(tail -n 1 "$home"/web-?.log)"
            sleep 0.2
        done
    done
}

# run_job JOB STATE: triggers it, and waits for its firing to end in that state.
run_job() {
    wait_declared "$1"
    report=$(client trigger "$1" --wait --reason quickstart 2>&1) || :
    say "$report" | grep -q "^state[[:space:]]*$2\$" || fail "$1 should have $2: $report"
    say "   $1 $2: $(say "$report" | sed -n 's/^result[[:space:]]*\(exit_code, \)\?//p')"
}

# runs_here [--stop]: a demo that was started here is stopped here, even from a shell that has other tools on its PATH.
runs_here() {
    [ "${1:-}" != --stop ] || [ ! -d "$home" ] || return 0
    "$root/deploy/deps.sh" --check && "$root/deploy/toolchain.sh" --check
}

case ${1:-} in
'' | --stop) ;;
*)
    say "usage: deploy/quickstart.sh [--stop]" >&2
    exit 64
    ;;
esac
if "$root/deploy/container.sh" --available && ! runs_here "$@"; then
    exec "$root/deploy/container.sh" quickstart ${1:+"$1"}
fi
if [ "${1:-}" = --stop ]; then
    stop_all
    say "stopped the cluster and removed $home"
    exit 0
fi

say "1. Packages and tools (deploy/deps.sh, deploy/toolchain.sh)"
"$root/deploy/deps.sh"
PATH=$("$root/deploy/toolchain.sh")
say "2. Build (build/release)"
mkdir -p "$root/build"
# The target has all that `cmake --install` installs, and no tests.
(cd "$root" && cmake --preset release && cmake --build --preset release --target packages) \
    >"$root/build/quickstart-build.log" 2>&1 || {
    tail -n 30 "$root/build/quickstart-build.log" >&2
    fail "the build failed: build/quickstart-build.log"
}

say "3. Three nodes on loopback: $spec"
stop_all
umask 077 # the data is private, the build is not
export no_proxy='*' # curl uses a proxy even for loopback addresses. The steps above may need the proxy to download.
mkdir -p "$home"
for node in n1 n2 n3; do
    start_node "$node"
done
wait_healthy n1 n2 n3
first=$(leader)
say "   healthy; the leader is $first"

say "4. The race: five agents try to run the same twenty jobs, at most two seconds apart; $first is killed midway"
occurrence=$(date -u +%Y-%m-%dT%H:%M:%SZ)
: >"$home/ran"
agents=
agent() {
    name=$1
    delay=$2
    shift 2
    "$root/deploy/quickstart-agent.sh" "$name" "$delay" "$occurrence" "$home/ran" "$@" &
    agents="$agents $!"
}
agent agent-1 0 "$n1" "$n2" "$n3"
agent agent-2 0.4 "$n2" "$n3" "$n1"
agent agent-3 0.9 "$n3" "$n1" "$n2"
agent agent-4 1.4 "$n1" "$n3" "$n2"
agent agent-5 2 "$n2" "$n1" "$n3"
tries=0
until [ "$(lines)" -ge 8 ]; do
    tries=$((tries + 1))
    [ "$tries" -lt 600 ] || fail "only $(lines) jobs ran within half a minute"
    sleep 0.05
done
kill -9 "$(process_of "$first")"
say "   kill -9 $first after $(lines) jobs"
for process in $agents; do
    wait "$process" || fail "an agent failed"
done
second=$(leader)
say "   all agents have finished; the new leader is $second"
for name in agent-1 agent-2 agent-3 agent-4 agent-5; do
    say "   $name ran $(grep -c " $name " "$home/ran" || :) of 20"
done

# shellcheck disable=SC2016 # awk's $1, not the shell's
verdict='{ n++; s += !S[$1]++; t += !T[$3]++ } END { print n+0 " lines, " s+0 " schedules, " t+0 " tokens" }'
say "5. The result, from the log that the jobs wrote (schedule node token):"
say "   awk '$verdict' \"$home/ran\""
result=$(awk "$verdict" "$home/ran")
say "   $result"
[ "$result" = "20 lines, 20 schedules, 20 tokens" ] || fail "wrong result: each job must run exactly once, with a unique fencing token"

start_node "$first"
wait_healthy "$first"
# The race's jobs would crowd out the agents' five in the dashboard and in baton status.
while read -r schedule _; do
    client schedule rm "$schedule" --purge >/dev/null || fail "$schedule could not be deleted"
done <"$home/ran"
say "6. $first has restarted and is healthy. Each job ran exactly once."

say "7. Three hosts run baton agent with the five jobs of $home/jobs.yaml; one fails on purpose"
mkdir -p "$home/shop/sessions"
printf '%s\n' 1001,teapot,24.00 1002,kettle,39.50 >"$home/shop/orders.csv"
cp "$root/deploy/quickstart-jobs.yaml" "$home/jobs.yaml"
for host in web-1 web-2 web-3; do
    start_host "$host"
done
wait_declared compact@web-1 compact@web-2 compact@web-3
for job in backup check-backup compact expire-sessions; do
    run_job "$job" succeeded
done
run_job export-orders failed
say "8. The cluster and the agents stay up until you run deploy/quickstart.sh --stop. The dashboard is at $n1/."
[ -z "${QUICKSTART_SHELL:-}" ] ||
    say "   The program baton and the paths above are in the container. Open a shell there first: $QUICKSTART_SHELL"
cat <<END
   export-orders fails because its target directory is missing. To see the failure and repair it:
      export PATH="${baton%/*}:\$PATH" BATON_ENDPOINT=$endpoints
      baton status
      mkdir "$home/shop/exports"
      baton trigger export-orders --wait
9. Go on with README.md. In its first two requests, host-a gets a lock and host-b is refused:
      curl localhost:7420/locks/report -d '{"holder": "host-a", "ttl_ms": 3600000}'
      curl localhost:7420/locks/report -d '{"holder": "host-b", "ttl_ms": 3600000}'
   README.md then shows how host-a releases the lock. A lock that is left to expire counts as a failed run.
END
[ -z "${http_proxy:-}${all_proxy:-}${ALL_PROXY:-}" ] ||
    say "   You have set a proxy. If curl sends these requests to it, first run: export no_proxy=localhost,\$no_proxy"
