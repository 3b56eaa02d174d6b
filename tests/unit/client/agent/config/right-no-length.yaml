# right
holder: node-a
jobs:
  - schedule: a
    every: 15m
    command: [/bin/true]
