# 3: log_level: "loud" is not one of error, warning, info, debug
holder: node-a
log_level: loud
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
