# The job file that deploy.yaml installs.
jobs:
  - {job: cleanup, cron: "@yearly", hosts: each, shell: echo cleaned}
