# 4: job "a": the service limits waiting to 1h
holder: node-a
jobs:
  - schedule: a
    every: 1d
    window: 4h
    command: [/bin/true]
    wait: 2h
