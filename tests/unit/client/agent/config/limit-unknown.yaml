# 7: limit: there is no "haevy" in limits: is "heavy" meant?
limits: {heavy: 2}
jobs:
  - schedule: a
    every: 15m
    shell: date
    limit: haevy
