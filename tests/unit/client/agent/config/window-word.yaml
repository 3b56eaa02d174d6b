# 6: window: "long" isn't a duration, such as 90s, 10m, 1h30m, 2d or 1w
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: long
    command: [/bin/true]
