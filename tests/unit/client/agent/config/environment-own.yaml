# 8: environment: names that start with BATON_ are reserved
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
    environment: {BATON_TOKEN: "1"}
