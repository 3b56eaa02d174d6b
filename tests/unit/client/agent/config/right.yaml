# right
holder: node-a
endpoints: ["http://10.0.0.1:7420", "http://10.0.0.2:7420"]
jobs:
  - schedule: compaction
    cron: "0 3 * * *"        # or  every: 15m  (aligned to the epoch, so that nodes agree)
    timezone: Europe/Berlin
    command: ["/usr/bin/compact", "--all"]
    window: 4h                # the maintenance window from the planned instant; ttl = window
    estimate: 45m             # no start when estimate + margin no longer fits into what is left
    # ttl: 2h                 # instead of the window's length
    misfire: skip             # or  run
    retry: 2                  # runs the command again under the same lock, while estimate + margin fits
    jitter: 5s
    environment: {NICE: "10"}
