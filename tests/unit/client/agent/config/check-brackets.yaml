# 6: only_if: YAML reads [-e /run/ready] as a list with one word: put the whole shell line in quotes
jobs:
  - schedule: a
    every: 15m
    shell: date
    only_if: [ -e /run/ready ]
