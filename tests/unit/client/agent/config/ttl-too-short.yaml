# 4: job "a": with estimate, margin and the time to stop it, it needs 10m30s, and the ttl is 10m
holder: node-a
jobs:
  - schedule: a
    every: 15m
    command: [/bin/true]
    estimate: 10m
    ttl: 10m
