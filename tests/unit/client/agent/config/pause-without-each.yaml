# 6: pause needs hosts: each: add that, or remove pause
jobs:
  - schedule: a
    every: 15m
    shell: date
    pause: 2m
