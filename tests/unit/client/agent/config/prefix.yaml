# 2: prefix: "staging/" isn't 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - starting with a letter or digit
prefix: staging/
jobs:
  - schedule: a
    every: 15m
    shell: date
