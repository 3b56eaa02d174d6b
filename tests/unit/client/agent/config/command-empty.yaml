# 7: "command" is empty
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: []
