# 7: cron: "1-fry" isn't a day of the week: a list of *, numbers from 0 to 7, ranges and steps (0,mon-fri,sat#2,friL)
holder: node-a
jobs:
  - schedule: a
    window: 10m
    command: [/bin/true]
    cron: "0 3 * * 1-fry"
