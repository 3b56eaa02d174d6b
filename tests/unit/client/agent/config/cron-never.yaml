# 7: cron: "0 0 30 2 *" never fires: there is no such day in the next 12 years
holder: node-a
jobs:
  - schedule: a
    window: 10m
    command: [/bin/true]
    cron: "0 0 30 2 *"
