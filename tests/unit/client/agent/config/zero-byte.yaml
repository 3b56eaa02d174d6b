# 7: a string contains a NUL byte
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: ["/bin/echo", "a\0b"]
