# 2: holder "node a": 1 to 256 characters of printable ASCII without spaces
holder: node a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
