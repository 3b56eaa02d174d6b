# 4: "job" or "schedule" is missing
holder: node-a
jobs:
  - every: 15m
    command: [/bin/true]
