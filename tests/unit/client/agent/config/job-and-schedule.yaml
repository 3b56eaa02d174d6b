# 4: "schedule" is another name for "job": remove one of them; a timetable goes into "cron"
jobs:
  - job: a
    schedule: "0 3 * * *"
    command: [/bin/true]
