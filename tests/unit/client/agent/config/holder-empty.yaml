# 2: "holder" is empty
holder: ""
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
