# 3: token file: can't read /dev/null/token: Not a directory
holder: node-a
token_file: /dev/null/token
jobs:
  - schedule: a
    every: 15m
    command: [/bin/true]
    estimate: 5s
