# 8: there is no "cronn" here: is "cron" meant?
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    cronn: "0 3 * * *"
