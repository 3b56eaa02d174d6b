#!/bin/sh
# Makes a page's sandbox a job host of a cluster with TLS and API tokens, as docs/operations/install.md does, but with one node.
set -eu
cd "$(mktemp -d)"
baton init cluster n1=10.0.0.1 --notify-command cat
batond setup cluster/n1.bundle --root node
setsid batond service --root node >batond.log 2>&1 &
batond setup cluster/n1.bundle --root node --wait 60s
baton setup cluster/hosts.bundle
