# 2: on_error needs hosts: each: add that, or remove on_error
defaults: {on_error: stop}
jobs:
  - schedule: a
    every: 15m
    shell: date
