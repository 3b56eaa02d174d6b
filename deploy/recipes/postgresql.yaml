# The first job dumps the database `shop` on a replica, and the second then vacuums it on the primary.
# Give both jobs to all database hosts, so that a failover needs no edit.
#
# The agent must run as root: docs/guides/recipes.md#run-the-agent-as-root.
# Create the directory on each host:
#
#   install -d -o postgres -m 700 /var/backups/postgresql
#
# The dump gets its final name only when it is complete, and the weekday in the name keeps seven dumps. They stay on the replica,
# so copy them elsewhere. If no replica is up, both jobs are missed.
# If a long dump fails with "conflict with recovery", set `hot_standby_feedback = on` on the replica.
jobs:
  - job: dump
    cron: "0 3 * * *"
    window: 2h
    user: postgres
    directory: /var/backups/postgresql
    only_if: test "$(psql -Atc 'select pg_is_in_recovery()')" = t
    shell: pg_dump --format custom --file shop.part shop && mv shop.part "shop-$(date +%a).dump"
  - job: vacuum
    after: [dump]
    window: 4h
    user: postgres
    only_if: test "$(psql -Atc 'select pg_is_in_recovery()')" = f
    shell: vacuumdb --analyze shop
