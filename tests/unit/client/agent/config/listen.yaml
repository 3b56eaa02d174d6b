# 3: listen: "7480" is neither off nor an address and a port, such as 127.0.0.1:7480 or [::1]:7480
holder: node-a
listen: 7480
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
