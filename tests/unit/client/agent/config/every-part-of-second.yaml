# 5: every: "1500ms" isn't whole seconds, from 1s to 366d
holder: node-a
jobs:
  - schedule: a
    every: 1500ms
    window: 10m
    command: [/bin/true]
