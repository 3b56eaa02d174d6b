# 8: misfire: "again" is neither skip nor run
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    misfire: again
