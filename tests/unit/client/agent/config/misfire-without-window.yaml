# 4: job "a": misfire: run needs a window, the time within which a late firing may start
holder: node-a
jobs:
  - schedule: a
    every: 15m
    command: [/bin/true]
    ttl: 1m
    misfire: run
