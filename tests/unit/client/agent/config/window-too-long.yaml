# 4: job "a": locks and durations are limited to 7d
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 8d
    command: [/bin/true]
