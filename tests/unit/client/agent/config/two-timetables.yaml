# 8: job "a" needs a timetable: either cron or every
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    cron: "0 3 * * *"
