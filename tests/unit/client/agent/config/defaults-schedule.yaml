# 4: there is no "command" here
holder: node-a
defaults:
  command: [/bin/true]
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
