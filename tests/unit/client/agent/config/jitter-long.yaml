# 4: job "a": locks and durations are limited to 7d
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    jitter: 8d
