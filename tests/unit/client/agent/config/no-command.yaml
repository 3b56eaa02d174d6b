# 8: job "b" needs either command or shell
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
  - schedule: b
    every: 15m
    window: 10m
