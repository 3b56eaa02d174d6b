# 8: retry: "-1" isn't a number from 0 to 100
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    retry: -1
