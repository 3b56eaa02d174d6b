# 7: parallel: "0" is neither all nor a number from 1 to 10000 nor a percentage
jobs:
  - schedule: a
    every: 15m
    shell: date
    hosts: each
    parallel: 0
