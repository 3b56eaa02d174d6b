# 7: cron: "@reboot" is none of @hourly, @daily, @weekly, @monthly, @yearly, @every 1h, @at TIME, @manual
holder: node-a
jobs:
  - schedule: a
    window: 10m
    command: [/bin/true]
    cron: "@reboot"
