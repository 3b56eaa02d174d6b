# 11: aliases (*name) aren't supported: put shared settings into "defaults"
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: &c [/bin/true]
  - schedule: b
    every: 15m
    window: 10m
    command: *c
