#!/bin/sh
# Runs a command on one machine only, under a lock of baton:
#
#   guard.sh SCHEDULE -- COMMAND…
#
# Any sh on Linux, with curl and util-linux. README.md beside it has the settings and the exit codes.
set -u

endpoints=$(printf %s "${BATON_ENDPOINT:-http://127.0.0.1:7420}" | tr , ' ')
holder=${BATON_HOLDER:-$(uname -n)}
ttl_ms=${BATON_TTL_MS:-60000}
# Which firing this is, by a name that every machine gives it. Here there is one a day.
occurrence=${BATON_OCCURRENCE:-$(date -u +%Y-%m-%dT00:00:00Z)}
patience_ms=$((ttl_ms < 40000 ? ttl_ms / 4 : 10000)) # until the service counts as unavailable
grace_ms=8000                                        # for the command to end before the lock does, and for a request under way
key=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')

say() {
    printf '%s\n' "$*" >&2
}

# By a clock that nobody sets, and that goes on while the machine sleeps.
now_ms() {
    read -r uptime _ </proc/uptime
    printf '%s' "${uptime%.*}${uptime#*.}0"
}

# ask METHOD PATH [BODY]: once. Sets $status, $answer, and $sent, when it was sent. 1 when this node didn't decide: the next one is
# asked next time. All requests here may be repeated. Without --capath, curl trusts the system's CA directory as well.
ask() {
    sent=$(now_ms)
    answer=$(
        { [ -z "${BATON_TOKEN_FILE:-}" ] || printf 'header = "Authorization: Bearer %s"' "$(cat "$BATON_TOKEN_FILE")"; } |
            curl -sS -K - ${BATON_CA_FILE:+--cacert "$BATON_CA_FILE" --capath /dev/null} -m 3 \
                -X "$1" -H "Idempotency-Key: $key" -d "${3:-}" -w ' %{http_code}' "${endpoints%% *}$2" 2>&1
    )
    status=${answer##* }
    answer=${answer% *}
    case $status in
    000 | 429 | 502 | 503 | 504)
        endpoints="${endpoints#* } ${endpoints%% *}"
        return 1
        ;;
    esac
}

# ask_long: the same, until a node decides or there is no more patience.
ask_long() {
    until_ms=$(($(now_ms) + patience_ms))
    until ask "$@"; do
        [ "$(now_ms)" -lt "$until_ms" ] || return 1
        sleep 0.2
    done
}

# What a member of $answer is.
number() {
    printf '%s' "$answer" | sed -n 's/.*"'"$1"'": *\([0-9]*\).*/\1/p'
}

text() {
    printf '%s' "$answer" | sed -n 's/.*"'"$1"'": *"\([^"]*\)".*/\1/p'
}

# From the lock in $answer: when the command has to be stopped, and when to renew. Counted from before the request, less 0.1 %
# for clock drift and 2 ms for rounding.
count() {
    by_first=$((first_sent + $(number ttl_ms) * 999 / 1000))
    by_last=$((sent + $(number remaining_ms) * 999 / 1000))
    stop_at=$(((by_first < by_last ? by_first : by_last) - 2 - grace_ms))
    renew_at=$((first_sent + ttl_ms / 3))
    first_sent=
}

renew() {
    first_sent=${first_sent:-$(now_ms)}
    ask POST "$path/renew" "{\"token\":$token}" || return 0 # again in a moment
    case $status in
    200) count ;;
    409) stop_at=0 ;; # revoked, or over
    *) renew_at=$((sent + ttl_ms / 10)) ;;
    esac
}

# Waits for the command, renews meanwhile, and stops it when the lock can't be kept. Sets $code.
watch() {
    code=
    while kill -0 "$job" 2>/dev/null; do
        if [ -n "$signalled" ] && kill -s TERM -- "-$job" 2>/dev/null; then
            signalled=
        fi
        now=$(now_ms)
        if [ "$now" -ge "$stop_at" ]; then
            code=76
            kill -s TERM -- "-$job"
            for _ in 1 2 3 4 5 6 7 8 9 10; do
                ! kill -0 "$job" 2>/dev/null || sleep 0.2
            done
            break
        fi
        [ "$now" -lt "$renew_at" ] || renew
        sleep 0.2
    done
    kill -s KILL -- "-$job" 2>/dev/null # nothing that it started outlives the lock
    wait "$job"
    code=${code:-$?}
}

if [ $# -lt 3 ] || [ "$2" != -- ]; then
    say 'usage: guard.sh SCHEDULE -- COMMAND…'
    exit 64
fi
schedule=$1
path=/locks/$schedule
shift 2

first_sent=$(now_ms)
ask_long POST "$path" "{\"holder\":\"$holder\",\"ttl_ms\":$ttl_ms,\"occurrence\":\"$occurrence\"}"
case $status in
201) ;;
409)
    case $(text code) in
    lock_held) say "$(text detail)" ;; # schedule … skipped — lock held by peer …
    *) say "schedule $schedule skipped — $(text detail)" ;;
    esac
    exit 75
    ;;
*)
    why=$(text detail)
    [ "$status" = 000 ] || answer="status $status $answer" # a redirect may have no body
    say "schedule $schedule skipped — lock service unavailable: ${why:-$answer}"
    exit 125
    ;;
esac
token=$(number token)
count

export BATON_TOKEN="$token" # let what the command writes to refuse a smaller one
signalled=
trap signalled=yes HUP INT TERM # before the start, so that no signal leaves the command unguarded
setsid "$@" &
job=$!
watch

case $code in
0) outcome=succeeded ;;
126 | 127) outcome=abandoned ;; # it wasn't started
76) outcome=failed && say "schedule $schedule: the lock is lost, and the command was stopped" ;;
*) outcome=failed ;;
esac
ask_long DELETE "$path?token=$token&outcome=$outcome" ||
    say "the lock isn't released, and ends by itself: $answer"
exit "$code"
