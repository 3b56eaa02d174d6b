# 6: after: no job of this cycle could ever start: a after c after b after a
jobs:
  - schedule: a
    every: 15m
    shell: date
    after: c
  - {schedule: b, after: [a], shell: date}
  - {schedule: c, after: [b], shell: date}
