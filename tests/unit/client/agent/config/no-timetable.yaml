# 4: job "a" needs a timetable: either cron or every
holder: node-a
jobs:
  - schedule: a
    window: 10m
    command: [/bin/true]
