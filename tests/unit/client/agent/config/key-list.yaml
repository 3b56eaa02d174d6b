# 4: a key must be a string
holder: node-a
jobs:
  - ? [schedule]
    : a
