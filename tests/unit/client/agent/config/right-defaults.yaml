# right
holder: node-a
listen: "off"
defaults:
  timezone: Australia/Lord_Howe
  window: 1h
  environment: {A: one, B: one}
jobs:
  - schedule: a
    every: 15m
    command: [/bin/true]
    environment: {B: two, C: ""}
