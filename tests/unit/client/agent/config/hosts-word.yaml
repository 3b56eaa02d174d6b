# 6: hosts: "all" is neither one nor each
jobs:
  - schedule: a
    every: 15m
    shell: date
    hosts: all
