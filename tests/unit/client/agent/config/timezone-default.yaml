# 4: timezone: there is no time zone "CEST" in /usr/share/zoneinfo/
holder: node-a
defaults:
  timezone: CEST
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
