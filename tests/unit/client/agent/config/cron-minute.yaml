# 7: cron: "60" isn't a minute: a list of *, numbers from 0 to 59, ranges and steps (0,5-9,*/2)
holder: node-a
jobs:
  - schedule: a
    window: 10m
    command: [/bin/true]
    cron: "60 3 * * *"
