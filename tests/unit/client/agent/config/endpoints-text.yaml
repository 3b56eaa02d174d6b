# 3: "endpoints" has to be a list, such as [a, b]
holder: node-a
endpoints: http://10.0.0.1:7420
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
