# 3: endpoint "ftp://10.0.0.1": only http and https are supported
holder: node-a
endpoints: ["ftp://10.0.0.1"]
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
