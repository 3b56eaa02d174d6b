# 5: every: "0" isn't whole seconds, from 1s to 366d
holder: node-a
jobs:
  - schedule: a
    every: "0"
    window: 10m
    command: [/bin/true]
