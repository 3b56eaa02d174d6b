# An etcd member serves no requests while it is defragmented. This job does one member at a time, and the leader last.
# It works in the agent's sandbox.
#
# - ETCDCTL_ENDPOINTS must name only the host's own member. With 127.0.0.1, all hosts can have the same file.
#   For TLS, add ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY, with files that the user baton-agent can read.
# - stage prints 2 on the leader and 1 elsewhere.
# - only_if protects etcd's quorum. While a member is down, no host starts, and `baton status` reports that member's failing
#   stage command.
# - The snapshot is a precaution. Leave room for it in /var/lib/baton-agent.
jobs:
  - job: defrag
    cron: "0 4 * * sun"
    hosts: each
    window: 2h
    environment: {ETCDCTL_ENDPOINTS: "http://127.0.0.1:2379"}
    stage: etcdctl endpoint status -w fields | awk '/"MemberID"/ {me = $3} /"Leader"/ {print 1 + ($3 == me)}'
    only_if: etcdctl endpoint health --cluster
    shell: etcdctl snapshot save etcd.db --command-timeout 5m && etcdctl defrag --command-timeout 5m
    verify: timeout 10 etcdctl endpoint health
