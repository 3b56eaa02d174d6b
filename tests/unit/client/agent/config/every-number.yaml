# 5: every: "15" isn't a duration, such as 90s, 10m or 1h30m
holder: node-a
jobs:
  - schedule: a
    every: 15
    window: 10m
    command: [/bin/true]
