# What alerts_test.yaml does, for what takes days: here the rules are evaluated each ten minutes, which is ten times as fast.

rule_files:
  - alerts.yaml

evaluation_interval: 10m

tests:
  # Both jobs fire at 1h and 25h, and the firings of 1h are recorded as missed at 25h. A trigger has repaired `reported` at 6h.
  # `earlier` had its problem before that firing, and a pause has hidden the new one.
  - name: a lost firing raises no second alert when its window ends, long after the recovery
    interval: 1m
    input_series:
      - series: baton_job_state{cluster="c", schedule="reported", state="failing"}
        values: "_x75 1x285 stale"
      - series: baton_job_state{cluster="c", schedule="earlier", state="failing"}
        values: "1x50 stale"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="reported", reason="nobody_asked"}
        values: "_x1500 90000x30"
      - series: baton_schedule_last_missed_timestamp_seconds{cluster="c", schedule="earlier", reason="nobody_asked"}
        values: "_x1500 90000x30"
      - series: baton_schedule_next_firing_timestamp_seconds{cluster="c", schedule="reported"}
        values: "3600x59 90000x1439 176400x30"
      - series: baton_schedule_next_firing_timestamp_seconds{cluster="c", schedule="earlier"}
        values: "3600x59 90000x1439 176400x30"
      - series: baton_firings_missed_total{cluster="c", reason="nobody_asked"}
        values: "0x1499 2x30"
    promql_expr_test:
      - expr: count by (alertname, schedule) (max_over_time(ALERTS{alertname=~"Baton(Job|Firing).*"}[25h]))
        eval_time: 25h30m
        exp_samples:
          - {labels: '{alertname="BatonJobFailing", schedule="reported"}', value: 1}
          - {labels: '{alertname="BatonJobFailing", schedule="earlier"}', value: 1}
          - {labels: '{alertname="BatonFiringMissed", schedule="earlier"}', value: 1}

  # The node of `kept` that gave the backup was started again an hour later, and has forgotten it.
  - name: a backup after an hour, then none; and a cluster that is new
    interval: 5m
    input_series:
      - series: baton_last_backup_timestamp_seconds{cluster="kept", instance="a1"}
        values: "0x11 3600x11 0x400"
      - series: baton_last_backup_timestamp_seconds{cluster="kept", instance="a2"}
        values: "0x420"
      - series: baton_last_backup_timestamp_seconds{cluster="new", instance="b1"}
        values: "_x200 0x250"
    alert_rule_test:
      - eval_time: 26h
        alertname: BatonBackupStale
        exp_alerts: []
      - eval_time: 29h
        alertname: BatonBackupStale
        exp_alerts:
          - exp_labels: {severity: warning, cluster: kept}
            exp_annotations:
              summary: "No backup was taken of cluster kept for more than a day"
              runbook_url: docs/operations/monitoring.md#batonbackupstale

  # The pauses began six and three days before the first sample.
  - name: a pause is forgotten, and another one lasts for a holiday of four days
    interval: 10m
    input_series:
      - series: baton_freeze_created_timestamp_seconds{cluster="c", instance="n1", scope="db.*"}
        values: "-518400x180"
      - series: baton_freeze_created_timestamp_seconds{cluster="c", instance="n1", scope="web"}
        values: "-259200x180"
    alert_rule_test:
      - eval_time: 24h
        alertname: BatonFreezeTooLong
        exp_alerts: []
      - eval_time: 25h
        alertname: BatonFreezeTooLong
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, scope: "db.*"}
            exp_annotations:
              summary: "db.* has been paused for 7d 1h 0m 0s: its jobs don't run"
              runbook_url: docs/operations/monitoring.md#batonfreezetoolong

  - name: a healthy cluster for two days, with a backup each night, jobs, and a change of leader
    interval: 5m
    input_series:
      - series: up{job="baton", cluster="c", instance="n1"}
        values: "1x600"
      - series: up{job="baton", cluster="c", instance="n2"}
        values: "1x600"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n1"}
        values: "1x600"
      - series: baton_raft_has_leader{job="baton", cluster="c", instance="n2"}
        values: "1x600"
      - series: baton_raft_is_leader{job="baton", cluster="c", instance="n1"}
        values: "1x600"
      - series: baton_raft_voters{job="baton", cluster="c", instance="n1"}
        values: "3x600"
      - series: baton_raft_voters_reachable{job="baton", cluster="c", instance="n1"}
        values: "3x600"
      - series: baton_raft_peer_last_contact_seconds{job="baton", cluster="c", instance="n1", peer="n2"}
        values: "0.05x600"
      - series: baton_raft_leader_changes_total{job="baton", cluster="c", instance="n1"}
        values: "1x300 2x300"
      - series: baton_http_requests_total{job="baton", cluster="c", instance="n1", route="/locks/{schedule_id}", code="201"}
        values: "0+100x600"
      - series: baton_http_requests_total{job="baton", cluster="c", instance="n1", route="/locks/{schedule_id}", code="503"}
        values: "0+1x600"
      - series: baton_disk_write_duration_seconds_bucket{job="baton", cluster="c", instance="n1", le="0.01"}
        values: "0+100x600"
      - series: baton_disk_write_duration_seconds_bucket{job="baton", cluster="c", instance="n1", le="+Inf"}
        values: "0+100x600"
      - series: baton_disk_low{job="baton", cluster="c", instance="n1"}
        values: "0x600"
      - series: baton_disk_full{job="baton", cluster="c", instance="n1"}
        values: "0x600"
      - series: baton_lock_acquire_total{job="baton", cluster="c", instance="n1", result="capacity"}
        values: "2x600"
      - series: baton_tls_certificate_expiry_timestamp_seconds{job="baton", cluster="c", instance="n1"}
        values: "31536000x600"
      - series: baton_state_bytes{job="baton", cluster="c", instance="n1"}
        values: "700x600"
      - series: baton_schedules{job="baton", cluster="c", instance="n1"}
        values: "7x600"
      - series: baton_last_backup_timestamp_seconds{job="baton", cluster="c", instance="n1"}
        values: "3600x287 90000x288 176400x20"
      - series: baton_lock_expirations_total{job="baton", cluster="c", instance="n1"}
        values: "3x600"
      - series: baton_lock_forced_releases_total{job="baton", cluster="c", instance="n1"}
        values: "1x600"
      - series: baton_schedule_overdue{job="baton", cluster="c", instance="n1", schedule="nightly"}
        values: "0x600"
      - series: baton_schedule_last_expiry_timestamp_seconds{job="baton", cluster="c", instance="n1", schedule="nightly"}
        values: "3600x600"
      - series: baton_schedule_near_deadline{job="baton", cluster="c", instance="n1", schedule="nightly"}
        values: "0x600"
      - series: baton_schedule_estimate_risky{job="baton", cluster="c", instance="n1", schedule="nightly"}
        values: "0x600"
      - series: baton_reboot_lock_oldest_timestamp_seconds{job="baton", cluster="c", instance="n1"}
        values: "_x598 179400x2"
      - series: baton_freeze_created_timestamp_seconds{job="baton", cluster="c", instance="n1", scope="db.*"}
        values: "_x500 150000x100"
    alert_rule_test:
      - {eval_time: 50h, alertname: BatonNoLeader, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonNotWatched, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonQuorumAtRisk, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonMemberUnreachable, exp_alerts: []}
      - {eval_time: 25h10m, alertname: BatonLeaderFlapping, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonRequestsFailing, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonDiskSlow, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonDiskFilling, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonLocksRefused, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonDiskFull, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonCertificateExpiring, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonNearCapacity, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonBackupStale, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonJobFailing, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonLockExpired, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonLockNearDeadline, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonEstimateTooShort, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonForcedRelease, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonFreezeTooLong, exp_alerts: []}
      - {eval_time: 50h, alertname: BatonRebootLockOld, exp_alerts: []}
