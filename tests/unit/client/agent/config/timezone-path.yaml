# 8: timezone: "../../../etc/localtime" is no name of a time zone, such as Europe/Berlin
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    timezone: ../../../etc/localtime
