# 7: "only_if" appears twice
jobs:
  - schedule: a
    every: 15m
    shell: date
    only_if: is-replica
    only_if: is-healthy
