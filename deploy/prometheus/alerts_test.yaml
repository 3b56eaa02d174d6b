# Each alert fires when it should, with the words that people will read, and is quiet when it should be:
#
#   promtool test rules alerts_test.yaml alerts_days_test.yaml
#
# Those that are about days are in the other file. tests/deploy/monitoring/check.py holds that each alert has both.

rule_files:
  - alerts.yaml

evaluation_interval: 1m

tests:
  # ---- the cluster ----

  - name: two of three have died, and the third knows no leader
    interval: 1m
    input_series:
      - series: up{job="baton", cluster="c", instance="n1"}
        values: "1x10"
      - series: up{job="baton", cluster="c", instance="n2"}
        values: "1 1 1 0x7"
      - series: up{job="baton", cluster="c", instance="n3"}
        values: "1 1 1 0x7"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n1"}
        values: "1 1 1 0x7"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n2"}
        values: "1 1 1 stale"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n3"}
        values: "1 1 1 stale"
    alert_rule_test:
      - eval_time: 3m
        alertname: BatonNoLeader
        exp_alerts: []
      - eval_time: 4m
        alertname: BatonNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "Cluster c has no leader: no lock can be granted, renewed or released"
              runbook_url: docs/operations/monitoring.md#batonnoleader

  - name: no scrape succeeds any more, whether the nodes have died or not
    interval: 1m
    input_series:
      - series: up{job="baton", cluster="c", instance="n1"}
        values: "1 0x10"
      - series: up{job="baton", cluster="c", instance="n2"}
        values: "1 0x10"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n1"}
        values: "1 stale"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n2"}
        values: "1 stale"
    alert_rule_test:
      - eval_time: 10m
        alertname: BatonNoLeader
        exp_alerts: []
      - eval_time: 2m
        alertname: BatonNotWatched
        exp_alerts: []
      - eval_time: 3m
        alertname: BatonNotWatched
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "Prometheus scrapes no node of cluster c: either none runs, or its configuration, token or certificates are wrong"
              runbook_url: docs/operations/monitoring.md#batonnotwatched

  - name: one has died, and one is cut off from the leader
    interval: 1m
    input_series:
      - series: up{job="baton", cluster="c", instance="n1"}
        values: "1x10"
      - series: up{job="baton", cluster="c", instance="n2"}
        values: "1x10"
      - series: up{job="baton", cluster="c", instance="n3"}
        values: "0x10"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n1"}
        values: "1x10"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n2"}
        values: "0x10"
    alert_rule_test:
      - eval_time: 10m
        alertname: BatonNoLeader
        exp_alerts: []
      - eval_time: 10m
        alertname: BatonNotWatched
        exp_alerts: []

  - name: Prometheus was told of other things only
    interval: 1m
    input_series:
      - series: up{job="node", instance="n1"}
        values: "1x10"
    alert_rule_test:
      - eval_time: 5m
        alertname: BatonNotWatched
        exp_alerts:
          - exp_labels: {severity: critical, job: baton}
            exp_annotations:
              summary: "Prometheus scrapes no node of baton: either none runs, or its configuration, token or certificates are wrong"
              runbook_url: docs/operations/monitoring.md#batonnotwatched

  - name: of three voters two are left, of five four, and one cluster has one only
    interval: 1m
    input_series:
      - series: baton_raft_voters{cluster="three", instance="a1"}
        values: "3x15"
      - series: baton_raft_voters_reachable{cluster="three", instance="a1"}
        values: "3 2x14"
      - series: baton_raft_voters{cluster="five", instance="b1"}
        values: "5x15"
      - series: baton_raft_voters_reachable{cluster="five", instance="b1"}
        values: "5 4x14"
      - series: baton_raft_voters{cluster="one", instance="c1"}
        values: "1x15"
      - series: baton_raft_voters_reachable{cluster="one", instance="c1"}
        values: "1x15"
    alert_rule_test:
      - eval_time: 10m
        alertname: BatonQuorumAtRisk
        exp_alerts: []
      - eval_time: 11m
        alertname: BatonQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, cluster: three}
            exp_annotations:
              summary: "Only 2 voters of cluster three are up: one more failure loses the quorum"
              runbook_url: docs/operations/monitoring.md#batonquorumatrisk

  - name: a second node stops here, and there the missing node returns under a new leader
    interval: 1m
    input_series:
      - series: baton_raft_voters{cluster="lost", instance="a1"}
        values: "3x12 stale"
      - series: baton_raft_voters_reachable{cluster="lost", instance="a1"}
        values: "2x12 stale"
      - series: baton_raft_has_leader{cluster="lost", instance="a2"}
        values: "1x13 0x10"
      - series: baton_raft_voters{cluster="healed", instance="b1"}
        values: "3x8 stale"
      - series: baton_raft_voters_reachable{cluster="healed", instance="b1"}
        values: "2x8 stale"
      - series: baton_raft_voters{cluster="healed", instance="b2"}
        values: "_x9 3x10"
      - series: baton_raft_voters_reachable{cluster="healed", instance="b2"}
        values: "_x9 3x10"
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="BatonQuorumAtRisk", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{cluster="lost"}', value: 1}]
      - expr: count by (cluster) (ALERTS{alertname=~"BatonQuorumAtRisk|BatonNoLeader", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lost"}', value: 2}]
    alert_rule_test:
      - {eval_time: 17m, alertname: BatonQuorumAtRisk, exp_alerts: []}

  - name: n3 is cut off, and so has heard of nobody
    interval: 1m
    input_series:
      - series: baton_raft_is_leader{cluster="c", instance="n1"}
        values: "1x10"
      - series: baton_raft_is_leader{cluster="c", instance="n3"}
        values: "0x10"
      - series: baton_raft_peer_last_contact_seconds{cluster="c", instance="n1", peer="n2"}
        values: "0.04x10"
      - series: baton_raft_peer_last_contact_seconds{cluster="c", instance="n1", peer="n3"}
        values: "0+60x10"
      - series: baton_raft_peer_last_contact_seconds{cluster="c", instance="n3", peer="n2"}
        values: "0+60x10"
    alert_rule_test:
      - eval_time: 3m
        alertname: BatonMemberUnreachable
        exp_alerts: []
      - eval_time: 4m
        alertname: BatonMemberUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, peer: n3}
            exp_annotations:
              summary: "A node of cluster c has lost contact with n3"
              runbook_url: docs/operations/monitoring.md#batonmemberunreachable

  - name: a follower can't reach n3, but the leader can
    interval: 1m
    input_series:
      - series: baton_problem{cluster="c", instance="n2", kind="cluster", name="n3", code="member_unreachable"}
        values: "1x10"
    promql_expr_test:
      - expr: count(ALERTS{alertname="BatonMemberUnreachable", alertstate="firing", peer="n3"})
        eval_time: 2m
        exp_samples: []
      - expr: count(ALERTS{alertname="BatonMemberUnreachable", alertstate="firing", peer="n3"})
        eval_time: 4m
        exp_samples: [{labels: "{}", value: 1}]

  - name: the host of a node reboots for a job, and does not return
    interval: 1m
    input_series:
      - series: baton_raft_is_leader{cluster="c", instance="n1"}
        values: "1x40"
      - series: baton_raft_voters{cluster="c", instance="n1"}
        values: "3x40"
      - series: baton_raft_voters_reachable{cluster="c", instance="n1"}
        values: "2x40"
      - series: baton_raft_peer_last_contact_seconds{cluster="c", instance="n1", peer="n3"}
        values: "0+60x40"
      - series: baton_host_rebooting{cluster="c", instance="n1", host="n3"}
        values: "1x15 stale"
    promql_expr_test:
      - expr: count(ALERTS{alertname=~"BatonMemberUnreachable|BatonQuorumAtRisk"})
        eval_time: 15m
        exp_samples: []
      - expr: count(ALERTS{alertname=~"BatonMemberUnreachable|BatonQuorumAtRisk", alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: "{}", value: 2}]

  - name: one cluster is upgraded, and another one changes its leader each minute
    interval: 1m
    input_series:
      - series: baton_raft_leader_changes_total{cluster="upgraded", instance="a1"}
        values: "1x20 2 3 4x10"
      - series: baton_raft_leader_changes_total{cluster="flapping", instance="b1"}
        values: "1+1x30"
      - series: baton_raft_leader_changes_total{cluster="patched", instance="c1"}
        values: "1x20 2+1x10"
      - series: baton_raft_peer_last_contact_seconds{cluster="patched", instance="c1", peer="c2"}
        values: "0x30"
      - series: baton_host_rebooting{cluster="patched", instance="c1", host="c2", runs_on="db-2"}
        values: "_x22 1 stale"
    alert_rule_test:
      - eval_time: 28m
        alertname: BatonLeaderFlapping
        exp_alerts:
          - exp_labels: {severity: warning, cluster: flapping}
            exp_annotations:
              summary: "Cluster flapping has changed its leader 15 times in 15 minutes"
              runbook_url: docs/operations/monitoring.md#batonleaderflapping

  - name: a quarter of the clients' requests fails here, and there only the health check
    interval: 1m
    input_series:
      - series: baton_http_requests_total{cluster="bad", instance="a1", route="/locks/{schedule_id}", code="201"}
        values: "0+75x15"
      - series: baton_http_requests_total{cluster="bad", instance="a2", route="/locks/{schedule_id}", code="503"}
        values: "0+25x15"
      - series: baton_http_requests_total{cluster="good", instance="b1", route="/locks/{schedule_id}", code="409"}
        values: "0+75x15"
      - series: baton_http_requests_total{cluster="bad", instance="a2", route="/metrics", code="200"}
        values: "0+5000x15"
      - series: baton_http_requests_total{cluster="good", instance="b1", route="/health", code="503"}
        values: "0+75x15"
    alert_rule_test:
      - eval_time: 10m
        alertname: BatonRequestsFailing
        exp_alerts:
          - exp_labels: {severity: critical, cluster: bad}
            exp_annotations:
              summary: "Cluster bad fails 25% of all requests with a server error"
              runbook_url: docs/operations/monitoring.md#batonrequestsfailing

  - name: an outage of four minutes ends, also with a restart or with a rare error afterwards; elsewhere a burst fails each minute
    interval: 15s
    input_series:
      - series: baton_http_requests_total{cluster="ended", route="/locks/{schedule_id}", code="503"}
        values: "0x40 10+10x15 160x40"
      - series: baton_http_requests_total{cluster="restarted", route="/locks/{schedule_id}", code="503"}
        values: "0x40 10+10x15 stale"
      - series: baton_http_requests_total{cluster="rare", route="/locks/{schedule_id}", code="503"}
        values: "0x40 1000+1000x15 16001+1x40"
      - series: baton_http_requests_total{cluster="bursts", route="/locks/{schedule_id}", code="507"}
        values: "0x41 9x3 18x3 27x3 36x3 45x3 54x3 63x3 72x3"
    promql_expr_test:
      - expr: count by (cluster) (count_over_time(ALERTS{alertname="BatonRequestsFailing", alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{cluster="bursts"}', value: 1}]

  - name: with one scrape a minute, an outage of four minutes ends, and another one goes on
    interval: 1m
    input_series:
      - series: baton_http_requests_total{cluster="ended", route="/locks/{schedule_id}", code="503"}
        values: "0x10 40+40x3 160x10"
      - series: baton_http_requests_total{cluster="lasting", route="/locks/{schedule_id}", code="503"}
        values: "0x10 40+40x2 _ 200+40x10"
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="BatonRequestsFailing", alertstate="firing"})
        eval_time: 16m
        exp_samples: [{labels: '{cluster="lasting"}', value: 1}]

  - name: a hundred jobs of one moment are refused, and elsewhere somebody else has the lock
    interval: 15s
    input_series:
      - series: baton_lock_acquire_total{cluster="full", instance="a1", result="capacity"}
        values: "0x40 100x100"
      - series: baton_lock_acquire_total{cluster="full", instance="a1", result="granted"}
        values: "1000x140"
      - series: baton_lock_acquire_total{cluster="good", instance="b1", result="capacity"}
        values: "0x140"
      - series: baton_lock_acquire_total{cluster="good", instance="b1", result="lock_held"}
        values: "0x40 100x100"
    alert_rule_test:
      - eval_time: 10m
        alertname: BatonLocksRefused
        exp_alerts: []
      - eval_time: 11m
        alertname: BatonLocksRefused
        exp_alerts:
          - exp_labels: {severity: critical, cluster: full}
            exp_annotations:
              summary: "Cluster full is at capacity and refused 100 locks in 15 minutes: their jobs didn't run"
              runbook_url: docs/operations/monitoring.md#batonlocksrefused
      - eval_time: 30m
        alertname: BatonLocksRefused
        exp_alerts: []

  # ---- nodes ----

  - name: one disk needs more than 100 ms for every tenth write, the other one never
    interval: 1m
    input_series:
      - series: baton_disk_write_duration_seconds_bucket{cluster="c", instance="n1", le="0.1"}
        values: "0+90x20"
      - series: baton_disk_write_duration_seconds_bucket{cluster="c", instance="n1", le="0.25"}
        values: "0+100x20"
      - series: baton_disk_write_duration_seconds_bucket{cluster="c", instance="n1", le="+Inf"}
        values: "0+100x20"
      - series: baton_disk_write_duration_seconds_bucket{cluster="c", instance="n2", le="0.1"}
        values: "0+100x20"
      - series: baton_disk_write_duration_seconds_bucket{cluster="c", instance="n2", le="+Inf"}
        values: "0+100x20"
    alert_rule_test:
      - eval_time: 5m
        alertname: BatonDiskSlow
        exp_alerts: []
      - eval_time: 15m
        alertname: BatonDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: n1}
            exp_annotations:
              summary: "n1 needs 235ms for a WAL write (p99)"
              runbook_url: docs/operations/monitoring.md#batondiskslow

  - name: every write of n2 is slow
    interval: 1m
    input_series:
      - series: baton_disk_slow{cluster="c", instance="n1"}
        values: "0x10"
      - series: baton_disk_slow{cluster="c", instance="n2"}
        values: "0 1x9"
    alert_rule_test:
      - eval_time: 2m
        alertname: BatonDiskVerySlow
        exp_alerts: []
      - eval_time: 3m
        alertname: BatonDiskVerySlow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: n2}
            exp_annotations:
              summary: "Every WAL write of n2 is slow: a failover may take up to 10 s"
              runbook_url: docs/operations/monitoring.md#batondiskveryslow

  - name: n2 knows of a member that was rolled back
    interval: 1m
    input_series:
      - series: baton_raft_members_rolled_back{cluster="c", instance="n1"}
        values: "0x10"
      - series: baton_raft_members_rolled_back{cluster="c", instance="n2"}
        values: "0 1x9"
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonMemberRolledBack
        exp_alerts: []
      - eval_time: 2m
        alertname: BatonMemberRolledBack
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "A member of cluster c restarted from an old copy of its data directory"
              runbook_url: docs/operations/monitoring.md#batonmemberrolledback

  - name: n2 warns of its disk
    interval: 1m
    input_series:
      - series: baton_disk_low{cluster="c", instance="n1"}
        values: "0x10"
      - series: baton_disk_low{cluster="c", instance="n2"}
        values: "0 1x9"
    alert_rule_test:
      - eval_time: 5m
        alertname: BatonDiskFilling
        exp_alerts: []
      - eval_time: 6m
        alertname: BatonDiskFilling
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: n2}
            exp_annotations:
              summary: "The disk of n2 is nearly full: once it is, new locks are refused"
              runbook_url: docs/operations/monitoring.md#batondiskfilling

  - name: a leader's disk is full, and a follower's
    interval: 1m
    input_series:
      - series: baton_disk_full{cluster="c", instance="n1"}
        values: "0 1x9"
      - series: baton_raft_is_leader{cluster="c", instance="n1"}
        values: "1x10"
      - series: baton_disk_full{cluster="c", instance="n2"}
        values: "1x10"
      - series: baton_raft_is_leader{cluster="c", instance="n2"}
        values: "0x10"
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonDiskFull
        exp_alerts: []
      - eval_time: 2m
        alertname: BatonDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, instance: n1}
            exp_annotations:
              summary: "The disk of n1 is full, and it is the leader: no new lock is granted"
              runbook_url: docs/operations/monitoring.md#batondiskfull

  - name: a certificate is about to expire, a reload has failed, and a host is down
    interval: 1m
    input_series:
      - series: baton_problem{cluster="c", instance="n1", kind="cluster", name="n1", code="certificate_expiring"}
        values: "1x15"
      - series: baton_problem{cluster="c", instance="n2", kind="cluster", name="n2", code="tokens_not_reloaded"}
        values: "1x15"
      - series: baton_problem{cluster="c", instance="n1", kind="host", name="db-1", code="down"}
        values: "1x15"
    alert_rule_test:
      - {eval_time: 4m, alertname: BatonProblem, exp_alerts: []}
      - eval_time: 10m
        alertname: BatonProblem
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, kind: cluster, name: n2, code: tokens_not_reloaded}
            exp_annotations:
              summary: "baton status shows the problem tokens_not_reloaded for cluster n2"
              runbook_url: docs/operations/monitoring.md#batonproblem
      - eval_time: 10m
        alertname: BatonCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: n1}
            exp_annotations:
              summary: "The certificate of n1, of its issuer or of the CA is about to expire, or has expired"
              runbook_url: docs/operations/monitoring.md#batoncertificateexpiring

  - name: much state, many schedules, and little of both
    interval: 1m
    input_series:
      - series: baton_state_bytes{cluster="large", instance="a1"}
        values: "805306368x15"
      - series: baton_schedules{cluster="large", instance="a1"}
        values: "1000x15"
      - series: baton_state_bytes{cluster="many", instance="b1"}
        values: "1000x15"
      - series: baton_schedules{cluster="many", instance="b1"}
        values: "850000x15"
      - series: baton_state_bytes{cluster="small", instance="c1"}
        values: "1000x15"
      - series: baton_schedules{cluster="small", instance="c1"}
        values: "1000x15"
    alert_rule_test:
      - eval_time: 10m
        alertname: BatonNearCapacity
        exp_alerts:
          - exp_labels: {severity: warning, cluster: large}
            exp_annotations:
              summary: "Cluster large has used 80% of its capacity"
              runbook_url: docs/operations/monitoring.md#batonnearcapacity
          - exp_labels: {severity: warning, cluster: many}
            exp_annotations:
              summary: "Cluster many has used 85% of its capacity"
              runbook_url: docs/operations/monitoring.md#batonnearcapacity

  # ---- schedules ----

  # The tests with `max_over_time(ALERTS[1h])` list every alert that has fired at any time.
  - name: one failed run fires one alert, while the job is failing, after its recovery and across a failover
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", schedule="lasting", state="failing"}
        values: "_x10 1x40"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="lasting", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_schedule_consecutive_failures{cluster="c", schedule="lasting"}
        values: "0x9 1x40"
      - series: baton_schedule_overdue{cluster="c", schedule="lasting"}
        values: "0x19 1x30"
      - series: baton_job_state{cluster="c", instance="n1", schedule="brief", state="failing"}
        values: "_x10 1 stale"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", instance="n1", schedule="brief", reason="exit_code"}
        values: "_x10 590x5 stale"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", instance="n2", schedule="brief", reason="exit_code"}
        values: "_x20 590x30"
      - series: baton_job_state{cluster="c", schedule="state-is-late", state="failing"}
        values: "_x11 1 stale"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="state-is-late", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_job_state{cluster="c", schedule="patch", state="failing"}
        values: "_x10 1x2 stale"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="patch@db-1", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_job_state{cluster="c", schedule="sync@eu", state="failing"}
        values: "_x10 1x2 stale"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="sync@eu", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_firings_failed_total{cluster="c", reason="exit_code"}
        values: "0x9 5x40"
    promql_expr_test:
      - expr: count by (alertname, schedule) (max_over_time(ALERTS{alertname!="BatonNotWatched"}[1h]))
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="BatonJobFailing", schedule="lasting"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="brief"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="state-is-late"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="patch"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="sync@eu"}', value: 1}

  # A cancelled firing has the time at which its window would have ended.
  - name: one missed firing fires one alert, whatever state it causes
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", schedule="lost", state="failing"}
        values: "_x5 1x5 stale"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="lost", reason="nobody_asked"}
        values: "_x10 600x40"
      - series: baton_job_state{cluster="c", schedule="hostless", state="no_host"}
        values: "_x5 1x5 stale"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="hostless", reason="drained"}
        values: "_x10 600x40"
      - series: baton_job_state{cluster="c", schedule="slow", state="stuck"}
        values: "_x5 1x5 stale"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="slow", reason="previous_running"}
        values: "_x10 600x40"
      - series: baton_job_state{cluster="c", schedule="cancelled", state="failing"}
        values: "_x10 1 stale"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="cancelled", reason="cancelled"}
        values: "_x10 2400x40"
      - series: baton_job_state{cluster="c", schedule="refused", state="failing"}
        values: "_x30 1 stale"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="refused", reason="ttl_too_short"}
        values: "_x30 1800x20"
      - series: baton_firings_missed_total{cluster="c", reason="nobody_asked"}
        values: "0x9 1x19 2x20"
    promql_expr_test:
      - expr: count by (alertname, schedule) (max_over_time(ALERTS{alertname!="BatonNotWatched"}[1h]))
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="BatonJobFailing", schedule="lost"}', value: 1}
          - {labels: '{alertname="BatonJobWithoutHost", schedule="hostless"}', value: 1}
          - {labels: '{alertname="BatonJobStuck", schedule="slow"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="cancelled"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="refused"}', value: 1}

  # `again` fails a second time after its alert has ended, and recovers before the next scrape. `dump@eu` and `dump@us` are
  # jobs of their own, and not hosts of `dump`.
  - name: a firing that no job alert has reported fires its own
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", schedule="paused", state="paused"}
        values: "1x50"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="paused", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_job_state{cluster="c", schedule="between-scrapes", state="ok"}
        values: "1x50"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="between-scrapes", reason="nobody_asked"}
        values: "_x10 590x40"
      - series: baton_job_state{cluster="c", schedule="again", state="failing"}
        values: "_x5 1 stale"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="again", reason="exit_code"}
        values: "_x5 290x5 650x39"
      - series: baton_job_state{cluster="c", schedule="patch", state="ok"}
        values: "1x50"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="patch@drained", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_job_state{cluster="c", schedule="sync@us", state="failing"}
        values: "1x50"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="sync@eu", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_job_state{cluster="c", schedule="dump", state="failing"}
        values: "1x50"
      - series: baton_job_state{cluster="c", schedule="dump@eu", state="ok"}
        values: "1x50"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", schedule="dump@eu", reason="exit_code"}
        values: "_x10 590x40"
      - series: baton_job_state{cluster="c", schedule="dump@us", state="ok"}
        values: "1x50"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="dump@us", reason="nobody_asked"}
        values: "_x10 590x40"
    promql_expr_test:
      - expr: count by (alertname, schedule) (max_over_time(ALERTS{alertname!="BatonNotWatched"}[1h]))
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="BatonFiringFailed", schedule="paused"}', value: 1}
          - {labels: '{alertname="BatonFiringMissed", schedule="between-scrapes"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="again"}', value: 1}
          - {labels: '{alertname="BatonFiringFailed", schedule="again"}', value: 1}
          - {labels: '{alertname="BatonFiringFailed", schedule="patch@drained"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="sync@us"}', value: 1}
          - {labels: '{alertname="BatonFiringFailed", schedule="sync@eu"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="dump"}', value: 1}
          - {labels: '{alertname="BatonFiringFailed", schedule="dump@eu"}', value: 1}
          - {labels: '{alertname="BatonFiringMissed", schedule="dump@us"}', value: 1}

  - name: a job that is overdue by its policy fires one alert in every state, unless it is acknowledged
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", schedule="plain", state="failing"}
        values: "_ 1x49"
      - series: baton_schedule_overdue{cluster="c", schedule="plain"}
        values: "0 1x49"
      - series: baton_job_state{cluster="c", schedule="paused", state="paused"}
        values: "1x50"
      - series: baton_schedule_overdue{cluster="c", schedule="paused"}
        values: "0 1x49"
      - series: baton_job_state{cluster="c", schedule="planned", state="ok"}
        values: "1x50"
      - series: baton_schedule_overdue{cluster="c", schedule="planned"}
        values: "0 1x49"
      - series: baton_job_state{cluster="c", schedule="slow", state="stuck"}
        values: "1x50"
      - series: baton_schedule_overdue{cluster="c", schedule="slow"}
        values: "0 1x49"
      - series: baton_job_state{cluster="c", schedule="known", state="failing"}
        values: "1x50"
      - series: baton_job_acknowledged{cluster="c", schedule="known", state="failing"}
        values: "1x50"
      - series: baton_schedule_overdue{cluster="c", schedule="known"}
        values: "0 1x49"
      - series: baton_schedule_overdue{cluster="c", schedule="on-time"}
        values: "0x50"
    promql_expr_test:
      - expr: count by (alertname, schedule) (max_over_time(ALERTS{alertname!="BatonNotWatched"}[1h]))
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="BatonJobFailing", schedule="plain"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="paused"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="planned"}', value: 1}
          - {labels: '{alertname="BatonJobStuck", schedule="slow"}', value: 1}

  # A sample has the time at which its scrape began, so the newest one can be older than the scrape interval.
  - name: an overdue job's alert lasts while the newest sample is over a minute old
    interval: 150s
    input_series:
      - series: baton_schedule_overdue{cluster="c", schedule="planned"}
        values: "1x10"
    promql_expr_test:
      - expr: count by (schedule) (ALERTS{alertname="BatonJobFailing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{schedule="planned"}', value: 1}

  - name: a lock with a policy expires, one without, and none
    interval: 1m
    input_series:
      - series: baton_schedule_last_expiry_timestamp_seconds{cluster="named", instance="a1", schedule="nightly"}
        values: "_x10 600x30"
      - series: baton_lock_expirations_total{cluster="named", instance="a1"}
        values: "0x10 1x30"
      - series: baton_lock_expirations_total{cluster="nameless", instance="b1"}
        values: "0x10 1x30"
      - series: baton_lock_expirations_total{cluster="quiet", instance="c1"}
        values: "7x40"
    alert_rule_test:
      - eval_time: 9m
        alertname: BatonLockExpired
        exp_alerts: []
      - eval_time: 12m
        alertname: BatonLockExpired
        exp_alerts:
          - exp_labels: {severity: warning, cluster: named, schedule: nightly}
            exp_annotations:
              summary: "The lock of nightly ended during a run: its holder was late, cut off or dead, and another one may run the job now"
              runbook_url: docs/operations/monitoring.md#batonlockexpired
          - exp_labels: {severity: warning, cluster: nameless}
            exp_annotations:
              summary: "A lock of cluster nameless ended during a run: its holder was late, cut off or dead, and another one may run the job now"
              runbook_url: docs/operations/monitoring.md#batonlockexpired
      - eval_time: 35m
        alertname: BatonLockExpired
        exp_alerts: []

  - name: one comes near its deadline, and takes longer than it was thought to
    interval: 1m
    input_series:
      - series: baton_schedule_near_deadline{cluster="c", instance="n1", schedule="nightly"}
        values: "0 0 1 0x20"
      - series: baton_schedule_near_deadline{cluster="c", instance="n1", schedule="hourly"}
        values: "0x20"
      - series: baton_schedule_estimate_risky{cluster="c", instance="n1", schedule="nightly"}
        values: "0 0 1x20"
      - series: baton_schedule_estimate_risky{cluster="c", instance="n1", schedule="hourly"}
        values: "0x20"
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonLockNearDeadline
        exp_alerts: []
      - eval_time: 2m
        alertname: BatonLockNearDeadline
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly}
            exp_annotations:
              summary: "A run of nightly is still in progress, and its lock is about to expire"
              runbook_url: docs/operations/monitoring.md#batonlockneardeadline
      - eval_time: 16m
        alertname: BatonEstimateTooShort
        exp_alerts: []
      - eval_time: 17m
        alertname: BatonEstimateTooShort
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly}
            exp_annotations:
              summary: "nightly takes longer than its estimate: its lock may expire before the job ends"
              runbook_url: docs/operations/monitoring.md#batonestimatetooshort

  - name: a lock is freed by force through n2
    interval: 1m
    input_series:
      - series: baton_lock_forced_releases_total{cluster="c", instance="n1"}
        values: "3x40"
      - series: baton_lock_forced_releases_total{cluster="c", instance="n2"}
        values: "0x10 1x30"
    alert_rule_test:
      - eval_time: 12m
        alertname: BatonForcedRelease
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: n2}
            exp_annotations:
              summary: "A lock was force-released through n2: make sure that its job has stopped"
              runbook_url: docs/operations/monitoring.md#batonforcedrelease
      - eval_time: 35m
        alertname: BatonForcedRelease
        exp_alerts: []

  - name: a host doesn't come back from its reboot
    interval: 1m
    input_series:
      - series: baton_reboot_lock_oldest_timestamp_seconds{cluster="c", instance="n1"}
        values: "0x100"
    alert_rule_test:
      - eval_time: 1h
        alertname: BatonRebootLockOld
        exp_alerts: []
      - eval_time: 70m
        alertname: BatonRebootLockOld
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "A host of cluster c began to reboot 1h 10m 0s ago, and others wait for it"
              runbook_url: docs/operations/monitoring.md#batonrebootlockold

  - name: a firing was missed, and later one of a schedule without series
    interval: 1m
    input_series:
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", instance="n1", schedule="nightly", reason="nobody_asked"}
        values: "_x10 570x3 stale"
      - series: baton_firings_missed_total{cluster="c", instance="n1", reason="nobody_asked"}
        values: "0x9 1x50"
      - series: baton_firings_missed_total{cluster="c", instance="n1", reason="service_down"}
        values: "0x39 1x20"
      - series: baton_firings_missed_total{cluster="c", instance="n1", reason="rebooting"}
        values: 0+1x60
      - series: baton_firings_missed_total{cluster="c", instance="n1", reason="skipped"}
        values: "0+1x60"
    alert_rule_test:
      - eval_time: 9m
        alertname: BatonFiringMissed
        exp_alerts: []
      - eval_time: 20m
        alertname: BatonFiringMissed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly, reason: nobody_asked}
            exp_annotations:
              summary: "A firing of nightly was missed: nobody_asked"
              runbook_url: docs/operations/monitoring.md#batonfiringmissed
      - eval_time: 25m
        alertname: BatonFiringMissed
        exp_alerts: []
      - eval_time: 42m
        alertname: BatonFiringMissed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, reason: service_down}
            exp_annotations:
              summary: "A firing in cluster c was missed: service_down"
              runbook_url: docs/operations/monitoring.md#batonfiringmissed

  # `skip_if` and `overlap: skip` both count as skipped, and have no series by schedule.
  - name: firings are skipped on purpose, by a pause and by a drain, and only a plain job's drain is a problem
    interval: 1m
    input_series:
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", instance="n1", schedule="report", reason="frozen"}
        values: "_x2 120x10"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", instance="n1", schedule="patch@db-1", reason="drained"}
        values: "_x2 120x10"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", instance="n1", schedule="backup", reason="drained"}
        values: "_x8 480x4"
      - series: baton_firings_missed_total{cluster="c", instance="n1", reason="frozen"}
        values: "0 0 1x10"
      - series: baton_firings_missed_total{cluster="c", instance="n1", reason="drained"}
        values: "0 0 1x5 2x4"
      - series: baton_firings_missed_total{cluster="c", instance="n1", reason="skipped"}
        values: "0+1x12"
    alert_rule_test:
      - eval_time: 7m
        alertname: BatonFiringMissed
        exp_alerts: []
      - eval_time: 10m
        alertname: BatonFiringMissed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: backup, reason: drained}
            exp_annotations:
              summary: "A firing of backup was missed: drained"
              runbook_url: docs/operations/monitoring.md#batonfiringmissed

  - name: a firing failed, and later one of a schedule without series
    interval: 1m
    input_series:
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", instance="n1", schedule="nightly", reason="exit_code"}
        values: "_x10 570x3 stale"
      - series: baton_firings_failed_total{cluster="c", instance="n1", reason="exit_code"}
        values: "0x9 1x50"
      - series: baton_firings_failed_total{cluster="c", instance="n1", reason="holder_lost"}
        values: "0x39 1x20"
    alert_rule_test:
      - eval_time: 9m
        alertname: BatonFiringFailed
        exp_alerts: []
      - eval_time: 20m
        alertname: BatonFiringFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly, reason: exit_code}
            exp_annotations:
              summary: "A firing of nightly failed: exit_code"
              runbook_url: docs/operations/monitoring.md#batonfiringfailed
      - eval_time: 25m
        alertname: BatonFiringFailed
        exp_alerts: []
      - eval_time: 42m
        alertname: BatonFiringFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, reason: holder_lost}
            exp_annotations:
              summary: "A firing in cluster c failed: holder_lost"
              runbook_url: docs/operations/monitoring.md#batonfiringfailed

  - name: a restore loses two results, and one job is acknowledged
    interval: 1m
    input_series:
      - series: baton_schedule_result_unknown{cluster="c", instance="n1", schedule="nightly"}
        values: "1x30 0x10"
      - series: baton_schedule_result_unknown{cluster="c", instance="n1", schedule="patch@a"}
        values: "1x40"
      - series: baton_job_acknowledged{cluster="c", instance="n1", schedule="patch", state="failing"}
        values: "1x40"
    alert_rule_test:
      - eval_time: 30m
        alertname: BatonResultUnknown
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly}
            exp_annotations:
              summary: "nightly: result unknown. A firing may have run before the cluster was restored"
              runbook_url: docs/operations/monitoring.md#batonresultunknown
      - eval_time: 35m
        alertname: BatonResultUnknown
        exp_alerts: []

  - name: a rollout of a timetable ends, and another one gets stuck
    interval: 1m
    input_series:
      - series: baton_schedule_timetable_conflicts{cluster="c", instance="n1", schedule="nightly"}
        values: "2x30 0x9 1x70"
    alert_rule_test:
      - eval_time: 65m
        alertname: BatonTimetableMismatch
        exp_alerts: []
      - eval_time: 105m
        alertname: BatonTimetableMismatch
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly}
            exp_annotations:
              summary: "Hosts declare different timetables for nightly: it may run at several times"
              runbook_url: docs/operations/monitoring.md#batontimetablemismatch

  - name: a host runs a job at another time
    interval: 1m
    input_series:
      - series: baton_schedule_last_unplanned_timestamp_seconds{cluster="c", instance="n1", schedule="nightly"}
        values: "_x10 570x40"
      - series: baton_timetable_mismatches_total{cluster="c", instance="n1", kind="unplanned"}
        values: "0x9 1x40"
    alert_rule_test:
      - eval_time: 12m
        alertname: BatonFiringUnplanned
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly}
            exp_annotations:
              summary: "A host ran nightly at an instant that is not in its timetable"
              runbook_url: docs/operations/monitoring.md#batonfiringunplanned
      - eval_time: 25m
        alertname: BatonFiringUnplanned
        exp_alerts: []

  - name: the clock of n2 falls behind
    interval: 1m
    input_series:
      - series: baton_clock_offset_seconds{cluster="c", instance="n1"}
        values: "0.4x30"
      - series: baton_clock_offset_seconds{cluster="c", instance="n2"}
        values: "0x10 -90x20"
    alert_rule_test:
      - eval_time: 12m
        alertname: BatonClockOff
        exp_alerts: []
      - eval_time: 20m
        alertname: BatonClockOff
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: n2}
            exp_annotations:
              summary: "The clock of n2 is 1m 30s off the time that the voters agree on"
              runbook_url: docs/operations/monitoring.md#batonclockoff

  - name: the leader loses the agreed time, which matters once there are timetables
    interval: 1m
    input_series:
      - series: baton_clock_agreed{cluster="c", instance="n1"}
        values: "1x5 0x40"
      - series: baton_raft_is_leader{cluster="c", instance="n1"}
        values: "1x45"
      - series: baton_timetables{cluster="c", instance="n1"}
        values: "0x20 3x25"
    alert_rule_test:
      - eval_time: 20m
        alertname: BatonNoAgreedClock
        exp_alerts: []
      - eval_time: 30m
        alertname: BatonNoAgreedClock
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "The voters of cluster c disagree on the time: firings are not named or recorded as missed"
              runbook_url: docs/operations/monitoring.md#batonnoagreedclock

  - name: an update of tzdata leaves a node out
    interval: 1m
    input_series:
      - series: baton_timezone_mismatches{cluster="c", instance="n1"}
        values: "0x5 1x45"
    alert_rule_test:
      - eval_time: 20m
        alertname: BatonTimezonesDiffer
        exp_alerts: []
      - eval_time: 40m
        alertname: BatonTimezonesDiffer
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "The nodes of cluster c have different rules for a time zone in use"
              runbook_url: docs/operations/monitoring.md#batontimezonesdiffer

  - name: timetables approach their limit
    interval: 1m
    input_series:
      - series: baton_timetables{cluster="c", instance="n1"}
        values: "79999x20 80000x20"
    alert_rule_test:
      - eval_time: 20m
        alertname: BatonNearCapacity
        exp_alerts: []
      - eval_time: 35m
        alertname: BatonNearCapacity
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "Cluster c has used 80% of its capacity"
              runbook_url: docs/operations/monitoring.md#batonnearcapacity

  - name: the service returns from an outage long after a window has ended
    interval: 1m
    input_series:
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", instance="n1", schedule="nightly", reason="service_down"}
        values: "_x120 600x40"
    alert_rule_test:
      - eval_time: 125m
        alertname: BatonFiringMissed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: nightly, reason: service_down}
            exp_annotations:
              summary: "A firing of nightly was missed: service_down"
              runbook_url: docs/operations/monitoring.md#batonfiringmissed
      - eval_time: 140m
        alertname: BatonFiringMissed
        exp_alerts: []

  # ---- jobs and hosts by state ----

  - name: a job is failing across a failover and recovers; in another cluster one without a series is
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", instance="n1", schedule="backup", state="failing"}
        values: "_ _ 1 1 stale"
      - series: baton_job_state{cluster="c", instance="n2", schedule="backup", state="failing"}
        values: "_ _ _ _ _ 1 stale"
      - series: baton_job_state{cluster="c", instance="n1", schedule="other", state="paused"}
        values: "1 1 1 1 stale"
      - series: baton_jobs{cluster="c", instance="n1", state="failing"}
        values: "0 0 1 1 stale"
      - series: baton_jobs{cluster="d", instance="m1", state="failing"}
        values: "0 0 0 0 1 0x6"
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonJobFailing
        exp_alerts: []
      - eval_time: 4m
        alertname: BatonJobFailing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: backup}
            exp_annotations:
              summary: "backup is failing"
              runbook_url: docs/operations/monitoring.md#batonjobfailing
          - exp_labels: {severity: warning, cluster: d}
            exp_annotations:
              summary: "A job of cluster d is failing"
              runbook_url: docs/operations/monitoring.md#batonjobfailing
      - eval_time: 8m
        alertname: BatonJobFailing
        exp_alerts: []

  - name: a rolling job is acknowledged, with the host that is down; later a job without a series fails too
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", instance="n1", schedule="patch", state="failing"}
        values: "1x10"
      - series: baton_jobs{cluster="c", instance="n1", state="failing"}
        values: "1x5 2x4"
      - series: baton_job_acknowledged{cluster="c", instance="n1", host="db-1", schedule="patch", state="failing"}
        values: "1x10"
      - series: baton_agent_down{cluster="c", instance="n1", host="db-1", agent="main"}
        values: "1x10"
      - series: baton_schedule_last_failed_timestamp_seconds{cluster="c", instance="n1", schedule="patch@db-1", reason="holder_lost"}
        values: "60x10"
      - series: baton_firings_failed_total{cluster="c", instance="n1", reason="holder_lost"}
        values: "0 1x9"
    alert_rule_test:
      - eval_time: 4m
        alertname: BatonJobFailing
        exp_alerts: []
      - eval_time: 4m
        alertname: BatonHostDown
        exp_alerts: []
      - eval_time: 4m
        alertname: BatonFiringFailed
        exp_alerts: []
      - eval_time: 8m
        alertname: BatonJobFailing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "A job of cluster c is failing"
              runbook_url: docs/operations/monitoring.md#batonjobfailing

  - name: a job is stuck across a failover and recovers; in another cluster one without a series is
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", instance="n1", schedule="backup", state="stuck"}
        values: "_ _ 1 1 stale"
      - series: baton_job_state{cluster="c", instance="n2", schedule="backup", state="stuck"}
        values: "_ _ _ _ _ 1 stale"
      - series: baton_job_state{cluster="c", instance="n1", schedule="other", state="paused"}
        values: "1 1 1 1 stale"
      - series: baton_jobs{cluster="c", instance="n1", state="stuck"}
        values: "0 0 1 1 stale"
      - series: baton_jobs{cluster="d", instance="m1", state="stuck"}
        values: "0 0 0 0 1 0x6"
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonJobStuck
        exp_alerts: []
      - eval_time: 4m
        alertname: BatonJobStuck
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: backup}
            exp_annotations:
              summary: "backup is stuck: it runs far too long, or its host is down"
              runbook_url: docs/operations/monitoring.md#batonjobstuck
          - exp_labels: {severity: warning, cluster: d}
            exp_annotations:
              summary: "A job of cluster d is stuck: it runs far too long, or its host is down"
              runbook_url: docs/operations/monitoring.md#batonjobstuck
      - eval_time: 8m
        alertname: BatonJobStuck
        exp_alerts: []

  - name: a job is no_host across a failover and recovers; in another cluster one without a series is
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", instance="n1", schedule="backup", state="no_host"}
        values: "_ _ 1 1 stale"
      - series: baton_job_state{cluster="c", instance="n2", schedule="backup", state="no_host"}
        values: "_ _ _ _ _ 1 stale"
      - series: baton_job_state{cluster="c", instance="n1", schedule="other", state="paused"}
        values: "1 1 1 1 stale"
      - series: baton_jobs{cluster="c", instance="n1", state="no_host"}
        values: "0 0 1 1 stale"
      - series: baton_jobs{cluster="d", instance="m1", state="no_host"}
        values: "0 0 0 0 1 0x6"
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonJobWithoutHost
        exp_alerts: []
      - eval_time: 4m
        alertname: BatonJobWithoutHost
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, schedule: backup}
            exp_annotations:
              summary: "backup has no host that is up and undrained"
              runbook_url: docs/operations/monitoring.md#batonjobwithouthost
          - exp_labels: {severity: warning, cluster: d}
            exp_annotations:
              summary: "A job of cluster d has no host that is up and undrained"
              runbook_url: docs/operations/monitoring.md#batonjobwithouthost
      - eval_time: 8m
        alertname: BatonJobWithoutHost
        exp_alerts: []

  - name: in each state, a job without a series keeps its alert while named jobs come and go, until it recovers
    interval: 1m
    input_series:
      - series: baton_jobs{cluster="c", state="failing"}
        values: "1 1 2x7 1x5"
      - series: baton_job_state{cluster="c", schedule="first-failing", state="failing"}
        values: "_ _ 1x3 stale"
      - series: baton_job_state{cluster="c", schedule="second-failing", state="failing"}
        values: "_x6 1x9"
      - series: baton_jobs{cluster="c", state="stuck"}
        values: "1 1 2x7 1x5"
      - series: baton_job_state{cluster="c", schedule="first-stuck", state="stuck"}
        values: "_ _ 1x3 stale"
      - series: baton_job_state{cluster="c", schedule="second-stuck", state="stuck"}
        values: "_x6 1x9"
      - series: baton_jobs{cluster="c", state="no_host"}
        values: "1 1 2x7 1x5"
      - series: baton_job_state{cluster="c", schedule="first-no_host", state="no_host"}
        values: "_ _ 1x3 stale"
      - series: baton_job_state{cluster="c", schedule="second-no_host", state="no_host"}
        values: "_x6 1x9"
    promql_expr_test:
      - expr: count(ALERTS{alertname=~"BatonJob.*", schedule=""})
        eval_time: 5m
        exp_samples: [{labels: "{}", value: 3}]
      - expr: count(ALERTS{alertname=~"BatonJob.*", schedule=""})
        eval_time: 6m
        exp_samples: [{labels: "{}", value: 3}]
      - expr: count(ALERTS{alertname=~"BatonJob.*", schedule=""})
        eval_time: 13m
        exp_samples: []

  - name: two agents of one host are down, and return
    interval: 1m
    input_series:
      - series: baton_agent_down{cluster="c", instance="n1", host="db-1", agent="a"}
        values: "_ _ 1 1 stale"
      - series: baton_agent_down{cluster="c", instance="n1", host="db-1", agent="b"}
        values: "_ _ 1 1 stale"
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonHostDown
        exp_alerts: []
      - eval_time: 2m
        alertname: BatonHostDown
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: db-1}
            exp_annotations:
              summary: "An agent on db-1 has stopped sending heartbeats"
              runbook_url: docs/operations/monitoring.md#batonhostdown
      - eval_time: 6m
        alertname: BatonHostDown
        exp_alerts: []
