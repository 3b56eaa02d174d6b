# 6: window: "long" isn't a duration, such as 90s, 10m or 1h30m
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: long
    command: [/bin/true]
