# Jobs of this host, for /etc/baton/agent.yaml: the same on every host, and each firing runs on one of them. docs/reference/settings.md has all
# keys; `baton agent --config FILE --check` prints the next firings.
#
# After `baton setup FILE` the agent finds the cluster in /etc/baton/client.env. Without a bundle, set:
#endpoints: ["https://10.0.0.1:7420", "https://10.0.0.2:7420", "https://10.0.0.3:7420"]
#ca_file: /etc/baton/ca.pem
#token_file: /etc/baton/agent-token
defaults:
  drain: 10m            # after SIGTERM, the agent waits this long for a running command before it stops it
  output: labelled      # each line that a job prints becomes a log record with time, schedule and stream
  keep_output: 10       # baton logs shows the output of each job's last 10 runs on this host
jobs:
  - job: compaction
    cron: "0 3 * * *"
    command: ["/usr/bin/compact", "--all"]
    window: 4h
    estimate: 45m
    attempts: 3     # another host takes over if this one dies, or if the command fails
    drain: 1h
    on_failure: logger -p user.err "$BATON_SCHEDULE failed, reason $BATON_REASON"
