# 4: the name "a" already has a job, in line 3: two jobs of one name would take each other's firings
jobs:
  - {schedule: a, every: 1h, command: [/bin/true]}
  - {job: a, every: 2h, command: [/bin/true]}
