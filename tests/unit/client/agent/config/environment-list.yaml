# 8: environment: expected a mapping of names to strings: {NICE: "10"}
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    environment: [NICE=10]
