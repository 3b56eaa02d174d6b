# 8: the name "a@db-1" belongs to the job with hosts: each in line 4: rename one of them
holder: db-1
jobs:
  - schedule: a
    every: 15m
    shell: date
    hosts: each
  - {schedule: a@db-1, every: 1h, shell: date}
