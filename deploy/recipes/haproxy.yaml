# Takes each web server out of haproxy, restarts it while it gets no requests, and puts it back.
#
# The agent must run as root: docs/guides/recipes.md#run-the-agent-as-root.
# On each host, install the script `balancer` from this folder as /usr/local/bin/balancer. Its first lines say what haproxy needs.
#
# If a turn fails, on_failure puts the host back if it is healthy. Otherwise it stays out until you repair it and run
# `baton trigger restart@HOST`.
jobs:
  - job: restart
    cron: "0 5 * * sun"
    hosts: each
    window: 2h
    shell: timeout 5m balancer out && systemctl restart nginx
    verify: timeout 30 balancer in
    on_failure: balancer in
