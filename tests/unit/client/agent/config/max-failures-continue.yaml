# 4: max_failures has no effect with on_error: continue: remove one of them
defaults: {hosts: each, on_error: continue}
jobs:
  - {job: a, every: 15m, max_failures: 10%, shell: date}
