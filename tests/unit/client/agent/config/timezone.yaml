# 8: timezone: there is no time zone "Europe/Berlln" in /usr/share/zoneinfo/
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    timezone: Europe/Berlln
