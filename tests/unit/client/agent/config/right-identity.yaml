# right
name: team-a
forget_after: 5m
jobs:
  - schedule: a
    description: Nightly backup
    every: 15m
    command: [/bin/true]
