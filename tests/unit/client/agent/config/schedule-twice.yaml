# 8: the name "a" already has a job, in line 4: two jobs of one name would take each other's firings
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/false]
