# 4: schedule "a" already has a job, in line 3: two jobs of one schedule would take each other's firings
jobs:
  - {schedule: a, every: 1h, command: [/bin/true]}
  - {job: a, every: 2h, command: [/bin/true]}
