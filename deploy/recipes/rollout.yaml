# Rolls out a new nginx configuration: first on one host, the canary, and then in one whole zone at a time, while the other zones
# carry the load. `sleep 300` gives the change five minutes of traffic before verify judges it.
#
# The agent must run as root: docs/guides/recipes.md#run-the-agent-as-root.
# Make /etc/nginx/conf.d a clone of your Git repository. Write 0 into /etc/baton/zone on the canary, and the zone's number, from 1,
# on the other hosts.
#
# Push your change, and run `baton trigger rollout --wait`. Don't push during a round, or later zones get a change that the canary
# hasn't tried.
#
# If a host fails, the rest of its zone finishes, and later zones wait. baton doesn't roll back, so the bad file can break a restart
# of nginx. Push a revert, and run `baton trigger rollout@HOST`. When it succeeds, the later zones follow. Then trigger a new round
# to revert the earlier hosts.
jobs:
  - job: rollout
    cron: "@manual"
    hosts: each
    window: 2h
    stage: cat /etc/baton/zone
    parallel: all
    directory: /etc/nginx/conf.d
    shell: git pull --ff-only && nginx -t && systemctl reload nginx && sleep 300
    verify: curl -fsS -m 10 http://localhost/health
    verify_timeout: 1m
