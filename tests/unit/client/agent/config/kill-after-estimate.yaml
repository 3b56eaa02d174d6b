# 4: job "a": with the time to stop it, its lock has to last 41s, and estimate and margin are 35s: give it a ttl
holder: node-a
jobs:
  - schedule: a
    every: 15m
    command: [/bin/true]
    estimate: 5s
    kill_after: 20s
