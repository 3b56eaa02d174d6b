# right
defaults: {attempts: 3, retry_delay: 5s, drain: 1m, directory: /tmp, on_failure: echo failed}
jobs:
  - {schedule: a, every: 1d, window: 4h, shell: date | wc}
  - {schedule: b, every: 1d, window: 4h, estimate: 1m, shell: date, environment: {SHELL: /bin/bash}, on_failure: [echo, two words]}
  - {schedule: c, every: 1d, attempts: 1, command: [date], on_failure: []}
