# 4: job "a" could never start: with estimate, margin, jitter and the time to stop it, it needs 30s, and the window is 20s
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 20s
    command: [/bin/true]
