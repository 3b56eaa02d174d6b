#!/bin/sh
# Runs a scheduled command on one host only, under a lock of baton:
#
#   0 3 * * * /usr/local/bin/guard.sh nightly --cron '0 3 * * *' -- /usr/local/bin/backup
#
# It waits out an outage, renews the lock while the command or its background work runs, stops them if the lock is lost, and reports
# the exit code. Needs any sh on Linux, curl and setsid.
# `man guard.sh`, or README.md beside its source, has the settings and the exit codes.

# An assignment in this script also changes the environment's variable of that name, so the command gets this copy.
# shellcheck disable=SC3045 # only bash needs -n, for its read-only variables
restore_environment=$(command export -n SHELLOPTS BASHOPTS PPID UID EUID 2>/dev/null; export -p)
set -fu

USAGE=64 SKIPPED=75 LOST=76 TOO_LONG=124 NOT_GRANTED=125 NOT_FOUND=127 TERMINATED=143 # exit codes, besides the command's
GRACE_MS=8000             # for a request under way, and for the command to end before the lock does
OUTAGE_MS=600000          # how long an outage may delay a firing
RELEASE_PATIENCE_MS=60000 # long enough for a restart of the cluster
BACKGROUND_MS=3600000     # for processes that outlive a successful command
AFTER_FAILURE_MS=10000    # for those that outlive a failed one

say() {
    printf '%s\n' "$*" >&2
}

# fail CODE TEXT
fail() {
    say "$2"
    exit "$1"
}

# ---- the cluster ----

# Prints the path of the client file that `baton` would use, if there is one.
find_client_file() {
    for file in "${XDG_CONFIG_HOME:-${HOME:-}/.config}/baton/client.env" /etc/baton/client.env ''; do
        [ ! -e "$file" ] || break
    done
    printf %s "${BATON_CLIENT_CONFIG:-$file}"
}

# file_value NAME: parses the client file instead of sourcing it, so that a value is never run as a command.
file_value() {
    sed -nE "s/^[^#A-Z]*$1[[:space:]]*=[[:space:]]*(\"([^\"]*)\"|'([^']*)'|([^\"'[:space:]]*)).*/\\2\\3\\4/p" "$client_file" | tail -n 1
}

# Turns a comma-separated list of URLs into one with single spaces, and without trailing slashes. A host with neither a scheme
# nor a port gets baton's port.
split_urls() {
    printf '%s\n' "$1" | sed -E -e 's|/*[, ]+| |g; s|^ ||; s|[/ ]+$||' \
        -e :again -e 's,(^| )(\[[^] ]*\]|[^ :/]+)([ /]|$),\1\2:7420\3,' -e 't again'
}

# Fills the settings that the environment has left empty. The file's API token must not reach a server that the file doesn't list.
read_client_file() {
    client_file=$(find_client_file)
    case $client_file in '' | /dev/null) return ;; esac
    if [ ! -r "$client_file" ] || [ -z "$(find -L "$client_file" \( -user 0 -o -user "$(id -u)" \) ! -perm -002 2>/dev/null)" ]; then
        fail $USAGE "guard.sh: $client_file must be readable, belong to you or root, and not be world-writable"
    fi
    listed=$(split_urls "$(file_value BATON_ENDPOINT)")
    [ -n "$listed" ] || fail $USAGE "guard.sh: $client_file has no BATON_ENDPOINT"
    endpoints=${endpoints:-$listed}
    for endpoint in $endpoints; do
        case " $listed " in *" $endpoint "*) ;; *) return ;; esac
    done
    ca_file=${ca_file:-$(file_value BATON_CA_FILE)}
    token_file=${token_file:-$(file_value BATON_TOKEN_FILE)}
    holder=${holder:-$(file_value BATON_HOLDER)}
}

# ---- the time zone ----

# Prints the process id of the cron daemon that has started this script, or fails.
find_cron() {
    process=$PPID
    until grep -qsixE 'crond?' "/proc/$process/comm"; do
        process=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$process/status" 2>/dev/null)
        [ "${process:-0}" -gt 0 ] || return 1
    done
    printf %s "$process"
}

# Prints the value of the variable that sets the crontab line's zone, if there is one. cron passes a crontab's TZ and CRON_TZ
# to the job, but schedules by its own TZ. Only cronie obeys CRON_TZ; Debian's and BusyBox's cron don't.
zone_variable() {
    if ! daemon=$(find_cron); then
        printf %s "${CRON_TZ:-${TZ:-}}"
    elif [ -n "${CRON_TZ:-}" ] && is_cronie "$daemon"; then
        printf %s "$CRON_TZ"
    else
        tr '\0' '\n' 2>/dev/null <"/proc/$daemon/environ" | sed -n 's/^TZ=//p'
    fi
}

# is_cronie PID: the name alone doesn't tell. cronie is "crond" like BusyBox's daemon, and on SUSE "cron" like Debian's.
is_cronie() {
    if grep -qix cron "/proc/$1/comm"; then
        [ ! -e /etc/debian_version ]
    else
        ! { readlink "/proc/$1/exe" || readlink -f /usr/sbin/crond; } | grep -q busybox
    fi
}

# Turns a path into a zone's name. UTC gets one spelling, so that all hosts declare the same timetable.
zone_name() {
    printf '%s\n' "$1" | sed -E 's,.*zoneinfo/(posix/)?,,; s,^(Etc/UTC|UTC0)$,UTC,'
}

# offsets TZ: in winter and in summer.
offsets() {
    for month in 01 07; do
        TZ=$1 date -d "$(date +%Y)-$month-15 12:00" +%z
    done
}

# Prints the name of the zone in which cron reads the line, or fails. In a container, /etc/localtime is often overwritten while
# its link and /etc/timezone keep the old name. So a name counts only if it has the offsets of that file.
find_zone() {
    variable=$(zone_variable)
    case ${variable#:} in
    '' | /etc/localtime) ;;
    *) zone_name "${variable#:}" && return ;;
    esac
    for name in $(readlink /etc/localtime) $(readlink -f /etc/localtime) $(head -n 1 /etc/timezone 2>/dev/null) UTC; do
        name=$(zone_name "$name")
        case $name in
        /* | .*) continue ;;
        UTC) rules=UTC0 ;; # needs no zone file, which may be the overwritten one
        *) rules=$name ;;
        esac
        if [ "$(offsets "$rules")" = "$(offsets :/etc/localtime)" ]; then
            printf %s "$name"
            return
        fi
    done
    return 1
}

# ---- requests ----

# By a clock that nobody sets, and that goes on while the machine sleeps.
now_ms() {
    read -r uptime _ </proc/uptime
    printf '%s' "${uptime%.*}${uptime#*.}0"
}

# ask METHOD PATH [CURL_OPTION...]: sends one request, and sets $status, $response, $curl_code and $sent_ms. Fails if the node didn't
# decide; the next request then goes to the next node. The API token goes through a pipe, because every user can read a process's
# arguments. Without --capath, curl would trust the system's CA directory as well.
ask() {
    method=$1 url=${endpoints%% *}$2
    shift 2
    is_loopback=$(printf '%s\n' "$url" | grep -iE '^(https?://)?(localhost|127\.[0-9.]+|\[::1\])[:/]') # no proxy can reach it
    sent_ms=$(now_ms)
    response=$(
        { [ -z "$token_file" ] || sed -n '1s/^/Authorization: Bearer /p' "$token_file"; } |
            curl -q -gsS -m 3 ${is_loopback:+--noproxy '*'} ${ca_file:+--proto-default https --cacert "$ca_file" --capath /dev/null} \
                -H @- -H 'Accept: application/json' -X "$method" -w ' %{http_code}' "$@" --url "$url" 2>&1
    )
    curl_code=$?
    [ "$curl_code" = 0 ] || response="${response% *} 000" # a response that is cut off has a status, but can't be used
    status=${response##* }
    response=${response% *}
    case $status in
    000 | 429 | 502 | 503 | 504)
        [ "$nodes" = 1 ] || endpoints="${endpoints#* } ${endpoints%% *}"
        return 1
        ;;
    esac
}

# ask_for MILLISECONDS METHOD PATH [CURL_OPTION...]: repeats the request until a node decides, the time is up or a signal arrives.
ask_for() {
    until_ms=$(($(now_ms) + $1))
    shift
    until ask "$@"; do
        [ "$(now_ms)" -lt "$until_ms" ] && [ -z "$signalled" ] || return 1
        sleep 0.2
    done
}

# Whether waiting can cure the last failure. It can't cure a wrong URL, certificate, CA file or API token, or a missing curl.
is_outage() {
    case $curl_code in 1 | 2 | 3 | 51 | 60 | 77 | 126 | 127) return 1 ;; esac
    case $response in *'"too_many_failures"'*) return 1 ;; esac
}

# ask_through_outage METHOD PATH [CURL_OPTION...]: repeats the request until a node decides, OUTAGE_MS have passed since $began_ms or a
# signal arrives. Once every node has failed, it sets $has_waited and slows down, because all hosts are asking at the same time.
ask_through_outage() {
    tries=0 faults_in_a_row=0
    until ask "$@"; do
        tries=$((tries + 1)) waited_ms=$(($(now_ms) - began_ms))
        if is_outage; then faults_in_a_row=0; else faults_in_a_row=$((faults_in_a_row + 1)); fi
        if [ "$waited_ms" -ge "$patience_ms" ]; then
            [ "$waited_ms" -lt "$OUTAGE_MS" ] && [ "$faults_in_a_row" -lt "$nodes" ] || return 1
            [ -n "$has_warned" ] || say "schedule $schedule: lock service unavailable, still trying: $(reason)"
            has_warned=yes
        fi
        if [ "$tries" -ge "$nodes" ] || [ -n "$has_warned" ]; then
            has_waited=yes
            [ -n "$signalled" ] || sleep 2
        fi
        [ -z "$signalled" ] || return 1
    done
}

# number NAME: that member of $response.
number() {
    printf '%s' "$response" | sed -n 's/.*"'"$1"'": *\([0-9]*\).*/\1/p'
}

# string NAME: that member of $response.
string() {
    printf '%s' "$response" | sed -nE 's/.*"'"$1"'": *"(([^"\\]|\\.)*)".*/\1/p' | sed 's/\\\(.\)/\1/g'
}

# seconds NAME: that member of $response in whole seconds since 1970. Fails unless the member is a time in UTC.
seconds() {
    instant=$(string "$1" | sed -nE 's/^([0-9-]{10})T([0-9:]{8})[.0-9]*Z$/\1 \2/p')
    [ -n "$instant" ] && TZ=UTC0 date -d "$instant" +%s
}

# Prints the node's explanation of an error, or else what curl or another server has said.
reason() {
    detail=$(string detail)
    [ "$status" = 000 ] || [ "$status" = 409 ] || printf 'status %s: ' "$status"
    printf %s "${detail:-$response}"
}

# ---- the lock ----

# Whether the refusal in $response names the lock of another firing.
is_held_for_other_firing() {
    case $response in *'"same_occurrence":false'*) [ -n "$(string occurrence)" ] ;; *) return 1 ;; esac
}

# ask_until_lapse METHOD PATH [CURL_OPTION...]: like ask_through_outage, but after an outage it also waits for an earlier firing's lock.
# A lock doesn't age during an outage, so its run may have ended long ago. A renewal of that lock doesn't extend the wait.
ask_until_lapse() {
    ask_through_outage "$@" && [ -n "$has_waited" ] && is_held_for_other_firing || return
    lapse_ms=$(($(now_ms) + $(number remaining_ms) + 2000))
    [ "$lapse_ms" -lt $((began_ms + OUTAGE_MS)) ] || return
    while is_held_for_other_firing && [ "$(now_ms)" -lt "$lapse_ms" ] && sleep 2 && [ -z "$signalled" ]; do
        ask_through_outage "$@"
    done
}

# Sets $token, or exits. With the idempotency key, a retry after a lost response gets the same grant.
acquire() {
    first_sent_ms=$(now_ms)
    set -- POST "$path" -H "Idempotency-Key: $(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')" \
        --data-urlencode "holder=$holder" -d "ttl=${ttl_ms}ms" ${occurrence:+--data-urlencode "occurrence=$occurrence"} \
        ${cron:+--data-urlencode "cron=$cron"} ${zone:+--data-urlencode "timezone=$zone"} ${window:+--data-urlencode "window=$window"}
    case $cron in
    '' | *@[Mm][Aa][Nn][Uu][Aa][Ll]*) ask_for "$patience_ms" "$@" ;; # no firing is planned
    *) ask_until_lapse "$@" ;;
    esac
    token=$(number token)
    [ "$status" != 201 ] || [ -z "$token" ] || return 0
    [ -z "$signalled" ] || fail $TERMINATED "${skipped}a signal arrived"
    case $status in
    409)
        case $(string code) in # unlike a skip, these cost the firing
        grant_ended) fail $NOT_GRANTED "${skipped}the lock ended during an outage" ;;
        outside_window) [ -z "$has_waited" ] || fail $NOT_GRANTED "${skipped}the window closed during an outage" ;;
        esac
        [ -t 2 ] || exit $SKIPPED # cron would mail a message from every other host
        why=$(reason)
        fail $SKIPPED "$skipped${why#"$skipped"}"
        ;;
    429) ;;
    4??) fail $NOT_GRANTED "${skipped}request refused: $(reason)" ;;
    esac
    fail $NOT_GRANTED "${skipped}lock service unavailable: $(reason)"
}

# From the lock in $response: when the command has to be stopped, and when to renew. Counted from before the request, less 0.1 %
# for clock drift and 2 ms for rounding.
set_deadlines() {
    by_first_ms=$((first_sent_ms + $(number ttl_ms) * 999 / 1000))
    by_last_ms=$((sent_ms + $(number remaining_ms) * 999 / 1000))
    stop_at_ms=$(((by_first_ms < by_last_ms ? by_first_ms : by_last_ms) - 2 - GRACE_MS))
    renew_at_ms=$((first_sent_ms + ttl_ms / 3))
    first_sent_ms=
}

renew() {
    first_sent_ms=${first_sent_ms:-$(now_ms)}
    ask POST "$path/renew" -d "token=$token" || return 0 # again in a moment
    if [ "$status" = 200 ] && [ -n "$(number remaining_ms)" ]; then
        set_deadlines
    elif [ "$status" = 409 ]; then # revoked, or expired
        stop_at_ms=0
    else
        renew_at_ms=$((sent_ms + ttl_ms / 10))
    fi
}

# release MILLISECONDS RESULT: a node records the result even after the lock has expired, and then responds with 409.
release() {
    signalled=
    ask_for "$1" DELETE "$path?token=$token&$2"
    [ "$status" = 200 ] || [ "$status" = 409 ] || say "schedule $schedule: the result is not reported: $(reason)"
}

# abandon CODE CAUSE: gives the firing back instead of starting the command.
abandon() {
    release "$patience_ms" outcome=abandoned
    fail "$1" "$skipped$2"
}

# ---- the start after an outage ----

# The deadline counts from the first request, so after a wait it may have passed. Renews until a renewal has needed no long wait.
refresh_lock() {
    renew_at_ms=0
    while [ "$(now_ms)" -ge "$renew_at_ms" ]; do
        first_sent_ms=$(now_ms)
        ask_through_outage POST "$path/renew" -d "token=$token"
        [ -z "$signalled" ] || abandon $TERMINATED 'a signal arrived'
        if [ "$status" != 200 ] || [ -z "$(number remaining_ms)" ]; then
            abandon $NOT_GRANTED "the lock can't be renewed after an outage: $(reason)"
        fi
        set_deadlines
    done
}

# Prints how many seconds ago the firing in $response was due, by the cluster's clock. Fails if its name is not a time, as for a trigger.
lateness() {
    planned_s=$(seconds occurrence) && expires_s=$(seconds expires_at) &&
        printf %s $((expires_s - ($(number remaining_ms) + 999) / 1000 - planned_s))
}

# A wait can end with the next firing, which the cluster grants up to a minute early. It can also end with a grant from before the
# outage, whose window has closed since. A firing that the user has named may be far ahead, or have closed before the wait, and then
# starts at once.
await_start() {
    ask_through_outage GET "/schedules/$schedule/timetable"
    window_ms=$(number window_ms)
    refresh_lock
    while late_s=$(lateness) && [ "$late_s" -lt 0 ] && [ "${occurrence:-@firing}" = @firing ]; do
        sleep 1
        refresh_lock
    done
    [ -n "$late_s" ] && [ -n "$window_ms" ] || return 0
    closed_s=$((late_s - window_ms / 1000)) waited_s=$((($(now_ms) - began_ms) / 1000 + 2)) # rounded up, like $late_s
    if [ "$closed_s" -gt 0 ] && [ "$closed_s" -le "$waited_s" ]; then
        abandon $NOT_GRANTED 'the window closed during an outage'
    fi
}

# ---- the command ----

can_start() {
    case $1 in
    */*) [ -f "$1" ] && [ -x "$1" ] ;;
    *) command -v -- "$1" >/dev/null ;;
    esac
}

# Runs in a subshell. BATON_TOKEN, the fencing token, is the only change to the command's environment.
become_command() {
    set +fu # bash may export its options
    eval "$restore_environment
        export BATON_TOKEN=$token"
    # Behind our setsid, the command's own would fork and lose the exit code. One with options may fork anyway, and so needs ours.
    case ${1##*/}:$2 in
    setsid:[!-]* | setsid:--) ;;
    *) set -- setsid "$@" ;;
    esac
    # After `&`, sh ignores SIGINT and SIGQUIT, and a script could not even trap them. Only GNU's env can undo that.
    if env --default-signal=INT true 2>/dev/null; then
        exec env --default-signal=INT,QUIT "$@"
    fi
    exec "$@"
}

# processes PID_PATTERN SESSIONS [PARENT]: prints the /proc/PID/stat of each match. SESSIONS is a regular expression. Zombies don't
# count, because in a container nobody may reap them.
processes() (
    set +f
    # shellcheck disable=SC2086 # a pattern
    LC_ALL=C grep -hsE "\) [^Z] ${3:-[0-9]+} [0-9]+ ($2) [^)]*\$" /proc/$1/stat
)

# ids_of NAMES: filters the output of `processes` by a regular expression, and prints the process ids.
ids_of() {
    LC_ALL=C sed -nE "s/^([0-9]+) \(($1)\) .*/\1/p"
}

# sessions_below SESSIONS: su, runuser and `setsid -w` wait for a child that leads a new session. Prints "|ID" for each such session.
# Nothing waits for a daemon, so a daemon's session is not among them.
sessions_below() {
    for parent in $(processes '[0-9]*' "$1" | ids_of 'su|runuser|setsid'); do
        for child in $(processes '[0-9]*' '[0-9]+' "$parent" | ids_of '.*'); do
            printf '|%s' "$child"
            sessions_below "$child"
        done
    done
}

# Sets $work to the job's processes, or fails if none is left. While the first of them lives, it reads only that one's file.
# It searches twice, because a search misses a process that forks and exits meanwhile. A `sleep`, as a watchdog leaves it, is no
# work: a shell that waits for it counts itself. After a failure, $found has any such `sleep`.
has_work() {
    for pattern in "${work%% *}" '[0-9]*' '[0-9]*'; do
        found=$(processes "$pattern" "$sessions")
        [ -n "$found" ] || continue
        work=$(printf '%s\n' "$found" | LC_ALL=C grep -v '^[0-9]* (sleep) ')
        [ -z "$work" ] || return 0
    done
    work=
    return 1
}

# signal_all SIGNAL: reaches every process group of the job, such as the one that `timeout` creates. $sessions keeps what is found
# below su, because the signal may end su and leave its work running.
signal_all() {
    sessions=$sessions$(sessions_below "$sessions")
    for group in $(processes '[0-9]*' "$sessions" | LC_ALL=C sed 's/.*) //' | cut -d ' ' -f 3 | sort -u); do
        [ "$group" = "$job" ] || kill "-$1" "-$group"
    done
    kill "-$1" "-$job"
} 2>/dev/null

# Gives what is left two seconds to end. Nothing that the command started may outlive the lock.
stop_all() {
    signal_all TERM
    for _ in 1 2 3 4 5 6 7 8 9 10; do
        has_work || break
        sleep 0.2
    done
    signal_all KILL
}

# give_up CODE REASON CAUSE WHAT: stops everything, and ends the run as a failure. The record gets the API's REASON, and CAUSE.
give_up() {
    stop_all
    say "schedule $schedule: $3, and $4 was stopped"
    failure="outcome=failed&reason=$2&message=$(printf 'guard.sh stopped the job: %s' "$3" | tr ' ' +)"
    if [ "$1" = $LOST ]; then
        release "$patience_ms" "$failure" # without this report, the expiry counts as a failure too
    else
        release "$RELEASE_PATIENCE_MS" "$failure&exit_code=$1"
    fi
    exit "$1"
}

# Waits a moment, and renews the lock when that is due. Fails if the lock is lost.
keep_lock() {
    [ "$(now_ms)" -lt "$stop_at_ms" ] || return 1
    [ "$(now_ms)" -lt "$renew_at_ms" ] || renew
    sleep 0.2 || true # a signal may end it
}

watch_command() {
    while kill -0 "$job" 2>/dev/null; do
        if [ "$signalled" = yes ] && signal_all TERM; then
            signalled=forwarded
        fi
        keep_lock || give_up $LOST interrupted 'the lock is lost' 'the command'
    done
}

# Waits for what a successful command has left running, as after `dump &`, and then stops any `sleep`.
watch_background() {
    limit_ms=$(($(now_ms) + BACKGROUND_MS))
    while has_work; do
        name=${work#*\(}
        what="the command's background work (${name%%\)*})"
        [ -z "$signalled" ] || give_up $TERMINATED interrupted 'a signal arrived' "$what"
        [ "$(now_ms)" -lt "$limit_ms" ] || give_up $TOO_LONG max_runtime 'an hour has passed' "$what"
        keep_lock || give_up $LOST interrupted 'the lock is lost' "$what"
    done
    [ -n "$found" ] || return 0
    # Not stop_all, which would also kill any work that the search has missed.
    for leftover in $(processes '[0-9]*' "$sessions" | ids_of sleep); do
        kill -KILL "$leftover" 2>/dev/null
    done
}

# Stops what a failed command has left running, after a short wait: `mail` may still be delivering the command's own alert.
stop_after_failure() {
    limit_ms=$(($(now_ms) + AFTER_FAILURE_MS))
    while has_work && [ -z "$signalled" ] && [ "$(now_ms)" -lt "$limit_ms" ]; do
        keep_lock || break
    done
    stop_all
}

# ---- main ----

usage='usage: guard.sh JOB --cron EXPRESSION [--timezone ZONE] [--window DURATION] -- COMMAND...'
[ $# -ge 3 ] || fail $USAGE "$usage"
schedule=$1 cron='' zone='' window='' signalled='' has_waited='' has_warned=''
shift
while [ $# -ge 2 ] && [ "$1" != -- ]; do
    case $1 in
    --cron) cron=$2 ;;
    --timezone) zone=$2 ;;
    --window) window=$2 ;;
    *) fail $USAGE "$usage" ;;
    esac
    shift 2
done
[ $# -ge 2 ] || fail $USAGE "$usage"
shift

case $schedule in
'' | [!A-Za-z0-9]* | *[!A-Za-z0-9._:@~-]*) fail $USAGE "guard.sh: the job's name comes first, and has only letters, digits and . _ : @ ~ -" ;;
esac
path=/locks/$schedule skipped="schedule $schedule skipped — "

occurrence=${BATON_OCCURRENCE:-}
[ -n "$cron$occurrence" ] ||
    fail $USAGE "guard.sh: say when $schedule is due: add the crontab line's time fields, as in --cron '0 3 * * *', or set BATON_OCCURRENCE"
case $cron in
CRON_TZ=* | TZ=*) fail $USAGE 'guard.sh: name the zone with --timezone, not in --cron' ;;
'' | DST=*) ;;
*';'*) cron="DST=cron $cron" ;; # a list, whose other expressions need the marker even if one is a nickname
*@*) ;;
*) cron="DST=cron $cron" ;; # expect the firings that cron starts when the clocks change
esac
if [ -n "$cron" ] && [ -z "$zone" ]; then
    zone=$(find_zone) || fail $USAGE "guard.sh: this host's time zone has no name: add it, as in --timezone Europe/Berlin"
fi

ttl_ms=${BATON_TTL_MS:-60000}
case $ttl_ms in 0* | *[!0-9]*) ttl_ms=0 ;; esac
[ "$ttl_ms" -ge 20000 ] || fail $USAGE 'guard.sh: BATON_TTL_MS must be a number of at least 20000'
patience_ms=$((ttl_ms < 40000 ? ttl_ms / 4 : 10000)) # until the service counts as unavailable

endpoints=$(split_urls "${BATON_ENDPOINT:-}") ca_file=${BATON_CA_FILE:-} token_file=${BATON_TOKEN_FILE:-} holder=${BATON_HOLDER:-}
read_client_file
endpoints=${endpoints:-http://127.0.0.1:7420} nodes=0
for _ in $endpoints; do nodes=$((nodes + 1)); done
holder=${holder:-$(uname -n)}
if [ -n "$token_file" ] && { [ ! -r "$token_file" ] || [ -d "$token_file" ]; }; then
    fail $NOT_GRANTED "guard.sh: can't read the API token in $token_file"
fi

trap signalled=yes HUP INT TERM # before the grant, so that no signal leaves the lock held or the command unguarded
began_ms=$(now_ms)
acquire
if [ -n "$has_waited" ]; then await_start; else set_deadlines; fi
[ -z "$signalled" ] || abandon $TERMINATED 'a signal arrived'

# Only a command that never started leaves its firing to another host. A script can also exit with 127 halfway through.
if ! can_start "$1"; then
    release "$RELEASE_PATIENCE_MS" outcome=abandoned
    fail $NOT_FOUND "schedule $schedule: $1 is not found, or not executable"
fi

# Without the redirections, a background command would read from /dev/null.
{ become_command "$@" <&3 3<&- & } 3<&0
job=$! sessions=$! work=$!
watch_command
wait "$job"
code=$?
[ "$signalled" != forwarded ] || give_up $((code == 0 ? TERMINATED : code)) interrupted 'a signal arrived' 'the command'
if [ "$code" = 0 ]; then watch_background; else stop_after_failure; fi
release "$RELEASE_PATIENCE_MS" "exit_code=$code"
exit "$code"
