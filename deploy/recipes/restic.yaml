# Every host backs itself up to one shared restic repository each night. Once a week, one host removes old snapshots.
# restic can't prune during a backup, so the two jobs share a group.
#
# The agent must run as root: docs/guides/recipes.md#run-the-agent-as-root.
# On every host, write the repository's address and its password into the two files, and let only root read them. On one host, run:
#
#   restic init --repository-file /etc/restic/repository --password-file /etc/restic/password
#
# Then try `baton trigger backup --wait`.
#
# - One run goes at a time, so the window must be long enough for all backups in a row.
# - max_runtime keeps a hanging run from blocking the others. With ttl, a dead host blocks them for ten minutes, and a run survives
#   a short outage.
# - A stopped run can leave restic's own lock behind, which `restic unlock` removes. If a prune was stopped, run that command on its
#   host, or backups fail.
jobs:
  - job: backup
    cron: "0 2 * * *"
    hosts: each
    window: 6h
    group: restic
    on_error: continue
    max_runtime: 2h
    ttl: 10m
    environment: {RESTIC_REPOSITORY_FILE: /etc/restic/repository, RESTIC_PASSWORD_FILE: /etc/restic/password}
    shell: restic backup /etc /home /var/backups
  - job: prune
    cron: "0 6 * * sun"
    window: 12h
    group: restic
    max_runtime: 4h
    ttl: 10m
    environment: {RESTIC_REPOSITORY_FILE: /etc/restic/repository, RESTIC_PASSWORD_FILE: /etc/restic/password}
    shell: restic unlock && restic forget --keep-daily 7 --keep-weekly 8 --prune
