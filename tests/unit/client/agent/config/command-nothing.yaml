# 7: command: it has no program
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [""]
