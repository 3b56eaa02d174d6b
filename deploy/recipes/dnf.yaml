# Patches and reboots one host at a time with dnf. These jobs are tested with dnf 4 on Debian, but not on RHEL.
#
# Prepare the hosts as in docs/guides/recipes.md#patch-and-reboot, but install dnf-plugins-core in step 3.
# Replace pg_isready with a check of your service.
#
# With --nobest, dnf skips a package whose dependencies it can't resolve, and patch-check then fails. To hold a package on purpose,
# list it and those that need its new version under excludepkgs in /etc/dnf/dnf.conf.
#
# reboot_if reads the message of needs-restarting, because exit code 1 can also mean that the plugin is missing.
jobs:
  - job: patch
    cron: "0 1 * * sun"
    hosts: each
    window: 5h
    estimate: 30m
    stage: cat /etc/baton/stage
    pause: 1m
    shell: dnf upgrade -y --refresh --nobest --setopt='*.skip_if_unavailable=false'
    retry: 10
    retry_delay: 30s
    reboot_if: |
      hint=$(LC_ALL=C dnf needs-restarting -r) && exit 1
      echo "$hint" | grep 'Reboot is required' || exit 127
    verify: |
      timeout 10 pg_isready || exit
      # If this host has a baton node, the node must still run and serve.
      systemctl is-active batond | grep -E 'activating|failed' && { echo 'batond does not start'; exit 1; }
      node=$(baton cluster --json | sed -n 's/.*"node":"\([^"]*\)","host":"'"$BATON_HOLDER"'".*/\1/p')
      [ -z "$node" ] || baton cluster | grep -E "^$node\s+\S+\s+(ok|degraded|reachable)" || { echo "node $node is down"; exit 1; }
  - job: patch-check
    cron: "0 7 * * sun"
    hosts: each
    parallel: all
    window: 5h
    estimate: 5m
    report_output: true
    shell: dnf upgrade -y --best --downloadonly
    retry: 3
    retry_delay: 30s
