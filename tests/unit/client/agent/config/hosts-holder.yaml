# 7: hosts: the host name "db/1" doesn't fit into the id a@HOST, which is at most 256 of A-Z a-z 0-9 . _ : @ ~ -: set another holder
holder: db/1
jobs:
  - schedule: a
    every: 15m
    shell: date
    hosts: each
