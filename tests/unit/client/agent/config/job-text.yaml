# 4: an entry of "jobs" has to be keys with values
holder: node-a
jobs:
  - compaction
