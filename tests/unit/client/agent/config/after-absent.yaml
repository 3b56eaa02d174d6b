# 6: after: "c" is not in this file, so job "b" needs a timetable: either cron or every
jobs:
  - schedule: a
    every: 15m
    shell: date
  - {schedule: b, after: c, shell: date}
