# 8: there is no "colour" here
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    colour: red
