# The jobs of the quickstart's three agents. They work on a few small files in build/quickstart/shop.
# The agents read a copy, build/quickstart/jobs.yaml, and reload it when you edit it.
listen: off
watch: true
defaults: {output: labelled, window: 1h, ttl: 1m, kill_after: 2s}
jobs:
  - job: backup
    description: Compress a copy of the orders
    cron: "0 3 * * *"
    attempts: 3
    shell: gzip <orders.csv >orders.new && mv orders.new orders.csv.gz

  - job: check-backup
    description: Test that the backup can be read
    cron: "30 3 * * *"
    shell: gzip --test orders.csv.gz

  - job: compact
    description: Compact each host's index, one host at a time
    cron: "0 1 * * *"
    hosts: each
    shell: |
      printf '%s compacts, ' "$BATON_HOLDER" >>compact.log
      sort -u -o "$BATON_HOLDER.index" orders.csv && sleep 1 && echo done >>compact.log

  - job: expire-sessions
    description: Delete sessions that are older than an hour
    every: 5m
    shell: find sessions -type f -mmin +60 -delete

  # Fails on purpose, until you create the directory build/quickstart/shop/exports.
  - job: export-orders
    description: Hand the orders to accounting
    cron: "15 * * * *"
    shell: cp orders.csv exports/orders.csv
    report_output: true # this job prints no secrets, so status may show its last lines
