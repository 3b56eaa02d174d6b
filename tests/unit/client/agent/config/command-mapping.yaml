# 7: an entry of "command" has to be a text
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/echo, {a: b}]
