# right
holder: db-1
prefix: staging.
limits: {heavy: 2}
defaults: {hosts: each, pause: 2m, group: ring, limit: heavy, only_if: is-healthy}
jobs:
  - {schedule: report, after: [elsewhere, vacuum], hosts: one, group: null, limit: null, only_if: [], shell: date}
  - {schedule: vacuum, after: backup, parallel: all, success_codes: [0, 1], shell: date}
  - {schedule: backup, cron: "0 1 * * *", timezone: Asia/Tokyo, window: 5h, shell: date}
