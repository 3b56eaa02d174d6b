# 5: a [ or { in this line isn't closed
holder: node-a
jobs:
  - schedule: a
    command: [/bin/true
    every: 15m
