# 6: skip_if: YAML drops a leading !, which would invert the check: put the whole shell line in quotes
jobs:
  - schedule: a
    every: 15m
    shell: date
    skip_if: ! is-workday
