#!/bin/sh
# A backup of the cluster, for a timer in the night (docs/operations/backup.md).
#
#   deploy/backup.sh DIRECTORY DAYS
#
# DIRECTORY gets baton-DATE.backup from `baton backup`, and keeps the newest DAYS of them. BATON_ENDPOINT, BATON_TOKEN_FILE and
# BATON_CA_FILE, or else the client file, name the nodes, an admin's token and the CA. A node without `baton` needs curl and the variables.
set -efu

if [ $# -ne 2 ] || ! [ "$2" -ge 1 ] 2>/dev/null; then
    sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2
    exit 64
fi
cd "$1"
new=baton-$(date +%F).backup
PATH=$PATH:/usr/local/bin:/usr/local/sbin:/usr/sbin # cron's PATH lacks them

# Through a pipe, since everybody can read the arguments of a process.
header() {
    [ -z "${BATON_TOKEN_FILE:-}" ] || printf 'Authorization: Bearer %s\n' "$(cat "$BATON_TOKEN_FILE")"
}

# One node per line. A host with neither a scheme nor a port gets baton's port.
nodes() {
    printf '%s\n' "${BATON_ENDPOINT:-http://127.0.0.1:7420}" | tr ' ' , | tr , '\n' | sed -E 's,/+$,,; s,^(\[[^]]*\]|[^:/]+)(/|$),\1:7420\2,'
}

# The package batond ships this script, and does not require the package baton. Without --capath, curl also trusts the system's CAs.
back_up_with_curl() {
    umask 077
    for node in $(nodes); do
        header | curl -gsSf --connect-timeout 5 --max-time 600 ${BATON_CA_FILE:+--proto-default https --cacert "$BATON_CA_FILE" --capath /dev/null} \
            -H @- -o "$new.part" "$node/cluster/backup" &&
            batond inspect "$new.part" >/dev/null && sync "$new.part" && mv "$new.part" "$new" && return
    done
    rm -f "$new.part"
    echo "backup.sh: no node returned a complete backup" >&2
    return 1
}

if baton backup --help >/dev/null 2>&1; then
    baton backup "$new" || exit 1
else
    back_up_with_curl
fi
find . -name 'baton-????-??-??.backup' | sort -r | tail -n "+$(($2 + 1))" | xargs -r rm --
