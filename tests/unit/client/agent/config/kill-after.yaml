# 4: job "a" could never start: with estimate, margin, jitter and the time to stop it, it needs 10m1s, and the window is 10m
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    kill_after: 5m
