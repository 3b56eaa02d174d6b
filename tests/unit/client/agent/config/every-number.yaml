# 5: every: "15" isn't a duration, such as 90s, 10m, 1h30m, 2d or 1w
holder: node-a
jobs:
  - schedule: a
    every: 15
    window: 10m
    command: [/bin/true]
