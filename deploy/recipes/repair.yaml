# Each storage host repairs its archive from par2 recovery files once a week. That takes hours, and must not begin by day, so one
# round lasts several nights. The same pattern fits `nodetool repair` or a scrub.
#
# window keeps the round open for six days. only_if lets a host start between midnight and 04:00 local time, also after a trigger.
# A running repair isn't stopped. If six nights are too few, raise parallel.
#
# In the sandbox, the user baton-agent must own the archive, and the unit needs ReadWritePaths=/srv/archive:
# docs/guides/jobs.md#what-jobs-may-do.
jobs:
  - job: repair
    cron: "0 0 * * mon"
    hosts: each
    window: 6d
    only_if: test "$(date +%H)" -lt 4
    directory: /srv/archive
    shell: par2 repair -q archive.par2
