# the file has to be keys with values: put a list of jobs under "jobs:"
- job: patch
  cron: "@daily"
  shell: "true"
