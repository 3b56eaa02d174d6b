# 7: "command" has to be a list: write [program, argument, ...], or use "shell" for a shell line
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: /usr/bin/compact --all
