# 6: "every" appears twice
holder: node-a
jobs:
  - schedule: a
    every: 15m
    every: 5m
    window: 10m
    command: [/bin/true]
