# 6: success_codes: "256" isn't a number from 0 to 255
jobs:
  - schedule: a
    every: 15m
    shell: date
    success_codes: [0, 256]
