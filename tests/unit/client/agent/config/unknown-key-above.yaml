# 2: there is no "holders" here: is "holder" meant?
holders: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
