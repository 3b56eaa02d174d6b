# 6: after: job "b" takes the timetable of "a", which is in UTC: remove its timezone
jobs:
  - schedule: a
    every: 15m
    shell: date
  - {schedule: b, after: a, timezone: Asia/Tokyo, shell: date}
