# 7: parallel: "0" is neither all nor a number from 1 to 10000
jobs:
  - schedule: a
    every: 15m
    shell: date
    hosts: each
    parallel: 0
