#!/bin/sh
# A backup of the cluster, for a timer in the night (docs/operations/backup.md).
#
#   deploy/backup.sh DIRECTORY DAYS
#
# DIRECTORY gets baton-DATE.backup from `baton backup`, and keeps the newest DAYS of them. BATON_ENDPOINT, BATON_TOKEN_FILE and
# BATON_CA_FILE, or else the client file, name the nodes, an admin's token and the CA.
set -eu

if [ $# -ne 2 ] || ! [ "$2" -ge 1 ] 2>/dev/null; then
    sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2
    exit 64
fi
cd "$1"
PATH=$PATH:/usr/local/bin # cron's PATH lacks it
baton backup "baton-$(date +%F).backup" || exit 1
find . -name 'baton-????-??-??.backup' | sort -r | tail -n "+$(($2 + 1))" | xargs -r rm --
