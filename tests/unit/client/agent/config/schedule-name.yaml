# 4: schedule: "nightly run" isn't 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - starting with a letter or digit
holder: node-a
jobs:
  - schedule: "nightly run"
    every: 15m
    window: 10m
    command: [/bin/true]
