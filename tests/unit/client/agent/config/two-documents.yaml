# 8: something follows the end of the document
holder: node-a
jobs:
  - schedule: a
    every: 15m
    window: 10m
    command: [/bin/true]
---
holder: node-b
