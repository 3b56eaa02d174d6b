# 6: after: name at most 8 jobs
jobs:
  - schedule: a
    every: 15m
    shell: date
    after: [b, c, d, e, f, g, h, i, j]
