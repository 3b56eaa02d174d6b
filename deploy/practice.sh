#!/bin/sh
# Three nodes on this machine, to practise on what one does with three hosts. Read it into a shell, in the repository or where batond is
# installed:
#
#   . deploy/practice.sh
#   start n1 n2 n3      as `systemctl start batond` would on each host; behind `--` stand more flags
#   stop n2             ends it, and waits until it has ended; `crash n2` is kill -9
#
# 127.0.0.1, 127.0.0.2 and 127.0.0.3 are the hosts, /tmp/baton/NODE is the data directory of each, /tmp/baton/NODE.log its log.
export BATON_CLIENT_CONFIG=/dev/null # not this host's real cluster
export BATON_ENDPOINT=http://127.0.0.1:7420,http://127.0.0.2:7420,http://127.0.0.3:7420

start() {
    nodes=
    while [ $# -gt 0 ] && [ "$1" != -- ]; do
        nodes="$nodes $1"
        shift
    done
    [ $# -eq 0 ] || shift
    mkdir -p /tmp/baton
    for node in $nodes; do
        batond --node "$node" --cluster n1=127.0.0.1,n2=127.0.0.2,n3=127.0.0.3 --data-dir "/tmp/baton/$node" "$@" \
            2>>"/tmp/baton/$node.log" &
        echo $! >"/tmp/baton/$node.pid"
    done
}

stop() {
    for node in "$@"; do
        kill "$(cat "/tmp/baton/$node.pid")" && wait "$(cat "/tmp/baton/$node.pid")"
    done
}

crash() {
    for node in "$@"; do
        kill -9 "$(cat "/tmp/baton/$node.pid")" && wait "$(cat "/tmp/baton/$node.pid")" 2>/dev/null
    done
}
