# 7: cron: an expression has 5 fields (minute, hour, day of the month, month, day of the week), or 6 with seconds first, not 4
holder: node-a
jobs:
  - schedule: a
    window: 10m
    command: [/bin/true]
    cron: "0 3 * *"
