# 2: limits: "heavy" needs a number from 1 to 10000, as in limits: {heavy: 2}, or in a crontab limits=heavy:2
limits: {heavy: 0}
jobs:
  - schedule: a
    every: 15m
    shell: date
