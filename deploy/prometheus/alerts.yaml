# Prometheus alert rules. docs/operations/monitoring.md has a runbook entry for each alert.
#
# Severity `critical`: no jobs start, or one more failure would stop them. `warning`: look into it today.
#
# The rules rely on two labels of the nodes: job="baton", and `cluster`, which may be missing where there is only one. The
# runbook_url of each is a path in baton's repository; put the address of your copy in front of it:
#
#   sed -i 's|runbook_url: |&https://git.example.org/baton/|' alerts.yaml

groups:
  - name: baton-cluster
    rules:
      # A node that can't be scraped says nothing of a leader: when none can, BatonNotWatched tells of it.
      - alert: BatonNoLeader
        expr: max by (cluster) (baton_raft_has_leader) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Cluster {{ $labels.cluster }} has no leader: no lock can be granted, renewed or released"
          runbook_url: docs/operations/monitoring.md#batonnoleader

      - alert: BatonNotWatched
        expr: max by (cluster) (up{job="baton"}) == 0 or absent(up{job="baton"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            Prometheus scrapes no node of {{ with $labels.cluster }}cluster {{ . }}{{ else }}baton{{ end }}: either none runs, or its
            configuration, token or certificates are wrong
          runbook_url: docs/operations/monitoring.md#batonnotwatched

      # A round that reboots the nodes' hosts one after the other is planned, and fails by itself if one does not return.
      # Only a leader exports these metrics. Without a leader, the range keeps the alert firing until BatonNoLeader fires, which can
      # take up to four minutes with one scrape a minute. The first `unless` ends the alert as soon as any leader reports no risk.
      - alert: BatonQuorumAtRisk
        expr: |
          max by (cluster) (
            last_over_time(baton_raft_voters_reachable[4m]) <= floor(last_over_time(baton_raft_voters[4m]) / 2) + 1
              and last_over_time(baton_raft_voters[4m]) > 1
          ) unless on (cluster) (
            baton_raft_voters_reachable > floor(baton_raft_voters / 2) + 1 or baton_raft_voters == 1
          ) unless on (cluster) (
            baton_raft_peer_last_contact_seconds and on (cluster, peer) label_replace(baton_host_rebooting, "peer", "$1", "host", "(.*)")
          )
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "Only {{ $value }} voters of cluster {{ $labels.cluster }} are up: one more failure loses the quorum"
          runbook_url: docs/operations/monitoring.md#batonquorumatrisk

      - alert: BatonMemberRolledBack
        expr: max by (cluster) (baton_raft_members_rolled_back) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A member of cluster {{ $labels.cluster }} restarted from an old copy of its data directory"
          runbook_url: docs/operations/monitoring.md#batonmemberrolledback

      # What the leader says counts: a node that is cut off has lost everybody. A host that reboots for a job takes its node along.
      - alert: BatonMemberUnreachable
        expr: |
          max by (cluster, peer) (
            baton_raft_peer_last_contact_seconds > 60 and on (instance) baton_raft_is_leader == 1
              or label_replace(baton_problem{code="member_unreachable"} and baton_problem offset 1m, "peer", "$1", "name", "(.*)")
          ) unless on (cluster, peer) label_replace(baton_host_rebooting, "peer", "$1", "host", "(.*)")
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A node of cluster {{ $labels.cluster }} has lost contact with {{ $labels.peer }}"
          runbook_url: docs/operations/monitoring.md#batonmemberunreachable

      # An upgrade of three nodes, one after the other, is three changes at most. A round of reboots may pass through more nodes.
      - alert: BatonLeaderFlapping
        expr: |
          max by (cluster) (increase(baton_raft_leader_changes_total[15m])) > 4 unless on (cluster) (
            baton_raft_peer_last_contact_seconds
              and on (cluster, peer) label_replace(max_over_time(baton_host_rebooting[15m]), "peer", "$1", "host", "(.*)")
          )
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.cluster }} has changed its leader {{ $value | humanize }} times in 15 minutes"
          runbook_url: docs/operations/monitoring.md#batonleaderflapping

      # The five-minute rate still includes an outage that has ended, so requests must also have failed in the last 80 seconds. If
      # that range has fewer than two scrapes, `irate` compares the last two, for the series that a node still exports.
      - alert: BatonRequestsFailing
        expr: |
          sum by (cluster) (rate(baton_http_requests_total{code=~"5..", route!~"/health.*|/metrics"}[5m]))
            / sum by (cluster) (rate(baton_http_requests_total{route!~"/health.*|/metrics"}[5m])) > 0.05
          and sum by (cluster) (
            rate(baton_http_requests_total{code=~"5..", route!~"/health.*|/metrics"}[80s])
              or (irate(baton_http_requests_total{code=~"5..", route!~"/health.*|/metrics"}[5m]) and baton_http_requests_total)
          ) / sum by (cluster) (rate(baton_http_requests_total{route!~"/health.*|/metrics"}[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Cluster {{ $labels.cluster }} fails {{ $value | humanizePercentage }} of all requests with a server error"
          runbook_url: docs/operations/monitoring.md#batonrequestsfailing

      # One burst is enough: a night's jobs come all at once, and aren't tried again. This counter is there from the start, other than
      # those of requests, of which a code's first burst is no increase.
      - alert: BatonLocksRefused
        expr: sum by (cluster) (increase(baton_lock_acquire_total{result="capacity"}[15m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "Cluster {{ $labels.cluster }} is at capacity and refused {{ $value | humanize }} locks in 15 minutes: their jobs didn't run"
          runbook_url: docs/operations/monitoring.md#batonlocksrefused

  - name: baton-node
    rules:
      - alert: BatonDiskSlow
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, instance, le) (rate(baton_disk_write_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanizeDuration }} for a WAL write (p99)"
          runbook_url: docs/operations/monitoring.md#batondiskslow

      - alert: BatonDiskVerySlow
        expr: max by (cluster, instance) (baton_disk_slow) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Every WAL write of {{ $labels.instance }} is slow: a failover may take up to 10 s"
          runbook_url: docs/operations/monitoring.md#batondiskveryslow

      - alert: BatonDiskFilling
        expr: max by (cluster, instance) (baton_disk_low) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full: once it is, new locks are refused"
          runbook_url: docs/operations/monitoring.md#batondiskfilling

      - alert: BatonDiskFull
        expr: max by (cluster, instance) (baton_disk_full == 1 and baton_raft_is_leader == 1) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, and it is the leader: no new lock is granted"
          runbook_url: docs/operations/monitoring.md#batondiskfull

      - alert: BatonCertificateExpiring
        expr: max by (cluster, instance) (baton_problem{code=~"certificate_expiring|certificate_expired"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.instance }}, of its issuer or of the CA is about to expire, or has expired"
          runbook_url: docs/operations/monitoring.md#batoncertificateexpiring

      - alert: BatonClockOff
        expr: max by (cluster, instance) (abs(baton_clock_offset_seconds)) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off the time that the voters agree on"
          runbook_url: docs/operations/monitoring.md#batonclockoff

      - alert: BatonNoAgreedClock
        expr: max by (cluster) (baton_clock_agreed and baton_raft_is_leader == 1) == 0 and on (cluster) baton_timetables > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The voters of cluster {{ $labels.cluster }} disagree on the time: firings are not named or recorded as missed"
          runbook_url: docs/operations/monitoring.md#batonnoagreedclock

      - alert: BatonTimezonesDiffer
        expr: max by (cluster) (baton_timezone_mismatches) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The nodes of cluster {{ $labels.cluster }} have different rules for a time zone in use"
          runbook_url: docs/operations/monitoring.md#batontimezonesdiffer

      # As the notes of `baton status`. The limits are 1,000,000 schedules, 100,000 timetables, and 1 GiB of state less its reserve of
      # 64 MiB: docs/reference/limits.md. BatonProblem reports a limit that is reached.
      - alert: BatonNearCapacity
        expr: |
          max by (cluster) (baton_state_bytes) / (960 * 1024 ^ 2) >= 0.8
            or max by (cluster) (baton_schedules) / 1000000 >= 0.8
            or max by (cluster) (baton_timetables) / 100000 >= 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.cluster }} has used {{ $value | humanizePercentage }} of its capacity"
          runbook_url: docs/operations/monitoring.md#batonnearcapacity

      # A node forgets when it is started again, Prometheus doesn't. A cluster that isn't a day old yet is left alone.
      - alert: BatonBackupStale
        expr: |
          time() - max by (cluster) (max_over_time(baton_last_backup_timestamp_seconds[26h])) > 26 * 3600
            and on (cluster) max by (cluster) (baton_last_backup_timestamp_seconds offset 26h) >= 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "No backup was taken of cluster {{ $labels.cluster }} for more than a day"
          runbook_url: docs/operations/monitoring.md#batonbackupstale

  # The states of `baton status`. Jobs without a policy or a timetable have no series, so their alert has no name. Only a leader
  # exports these metrics; the range keeps an alert firing through a failover or a short outage.
  # The alert without a name fires while more jobs are in the state than are named or acknowledged. The rules compare these numbers
  # for the range and also for the newest scrape, because the range still counts named jobs that have recovered.
  - name: baton-jobs
    rules:
      # The last clause is for a policy's `--expected-every`, which the state ignores in a pause and while firings succeed.
      - alert: BatonJobFailing
        expr: |
          max by (cluster, schedule) (max_over_time(baton_job_state{state="failing"}[2m]))
              unless on (cluster, schedule) max_over_time(baton_job_acknowledged{state="failing"}[2m])
            or max by (cluster) (max_over_time(baton_jobs{state="failing"}[2m])) > 0
              unless max by (cluster) (max_over_time(baton_jobs{state="failing"}[2m])) <= count by (cluster) (max by (cluster, schedule) (
                max_over_time(baton_job_state{state="failing"}[2m]) or max_over_time(baton_job_acknowledged{state="failing"}[2m])
              ))
            or max by (cluster) (baton_jobs{state="failing"}) > 0
              unless max by (cluster) (baton_jobs{state="failing"}) <= count by (cluster) (max by (cluster, schedule) (
                baton_job_state{state="failing"} or baton_job_acknowledged{state="failing"}
              ))
            or max by (cluster, schedule) (min_over_time(baton_schedule_overdue[1m]) or baton_schedule_overdue) == 1
              unless on (cluster, schedule) max_over_time(baton_job_state{state=~"stuck|no_host"}[2m])
              unless on (cluster, schedule) max_over_time(baton_job_acknowledged[2m])
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ with $labels.schedule }}{{ . }}{{ else }}A job of cluster {{ $labels.cluster }}{{ end }}
            is failing
          runbook_url: docs/operations/monitoring.md#batonjobfailing

      - alert: BatonJobStuck
        expr: |
          max by (cluster, schedule) (max_over_time(baton_job_state{state="stuck"}[2m]))
              unless on (cluster, schedule) max_over_time(baton_job_acknowledged{state="stuck"}[2m])
            or max by (cluster) (max_over_time(baton_jobs{state="stuck"}[2m])) > 0
              unless max by (cluster) (max_over_time(baton_jobs{state="stuck"}[2m])) <= count by (cluster) (max by (cluster, schedule) (
                max_over_time(baton_job_state{state="stuck"}[2m]) or max_over_time(baton_job_acknowledged{state="stuck"}[2m])
              ))
            or max by (cluster) (baton_jobs{state="stuck"}) > 0
              unless max by (cluster) (baton_jobs{state="stuck"}) <= count by (cluster) (max by (cluster, schedule) (
                baton_job_state{state="stuck"} or baton_job_acknowledged{state="stuck"}
              ))
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ with $labels.schedule }}{{ . }}{{ else }}A job of cluster {{ $labels.cluster }}{{ end }}
            is stuck: it runs far too long, or its host is down
          runbook_url: docs/operations/monitoring.md#batonjobstuck

      - alert: BatonJobWithoutHost
        expr: |
          max by (cluster, schedule) (max_over_time(baton_job_state{state="no_host"}[2m]))
              unless on (cluster, schedule) max_over_time(baton_job_acknowledged{state="no_host"}[2m])
            or max by (cluster) (max_over_time(baton_jobs{state="no_host"}[2m])) > 0
              unless max by (cluster) (max_over_time(baton_jobs{state="no_host"}[2m])) <= count by (cluster) (max by (cluster, schedule) (
                max_over_time(baton_job_state{state="no_host"}[2m]) or max_over_time(baton_job_acknowledged{state="no_host"}[2m])
              ))
            or max by (cluster) (baton_jobs{state="no_host"}) > 0
              unless max by (cluster) (baton_jobs{state="no_host"}) <= count by (cluster) (max by (cluster, schedule) (
                baton_job_state{state="no_host"} or baton_job_acknowledged{state="no_host"}
              ))
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ with $labels.schedule }}{{ . }}{{ else }}A job of cluster {{ $labels.cluster }}{{ end }}
            has no host that is up and undrained
          runbook_url: docs/operations/monitoring.md#batonjobwithouthost

      - alert: BatonHostDown
        expr: |
          max by (cluster, host) (max_over_time(baton_agent_down[2m]))
            unless on (cluster, host) max_over_time(baton_job_acknowledged[2m])
        labels:
          severity: warning
        annotations:
          summary: "An agent on {{ $labels.host }} has stopped sending heartbeats"
          runbook_url: docs/operations/monitoring.md#batonhostdown

      # Whatever else makes `baton status` exit with 1. The codes that are left out have their own alerts.
      - alert: BatonProblem
        expr: |
          max by (cluster, kind, name, code) (max_over_time(baton_problem{
            code!~"down|agent_down|certificate_.*|no_leader|leader_disk|disk_.*|member_.*|clock_disagreement"
          }[2m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "baton status shows the problem {{ $labels.code }} for {{ $labels.kind }} {{ or $labels.name $labels.cluster }}"
          runbook_url: docs/operations/monitoring.md#batonproblem

  # By name for schedules that have a policy.
  - name: baton-schedules
    rules:
      # By name where that is known; else only that there was one.
      - alert: BatonLockExpired
        expr: |
          max without (job_id) (label_replace(
            max by (cluster, schedule) (time() - baton_schedule_last_expiry_timestamp_seconds < 900)
              or on (cluster) sum by (cluster) (increase(baton_lock_expirations_total[15m])) > 0,
            "job_id", "$1", "schedule", "([^@]+).*"
          ) unless on (cluster, job_id) label_replace(
            max_over_time(baton_job_acknowledged[15m]), "job_id", "$1", "schedule", "([^@]+).*"
          ))
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ if $labels.schedule }}The lock of {{ $labels.schedule }}{{ else }}A lock of cluster {{ $labels.cluster }}{{ end }}
            ended during a run: its holder was late, cut off or dead, and another one may run the job now
          runbook_url: docs/operations/monitoring.md#batonlockexpired

      - alert: BatonLockNearDeadline
        expr: max by (cluster, schedule) (baton_schedule_near_deadline) == 1
        labels:
          severity: warning
        annotations:
          summary: "A run of {{ $labels.schedule }} is still in progress, and its lock is about to expire"
          runbook_url: docs/operations/monitoring.md#batonlockneardeadline

      - alert: BatonEstimateTooShort
        expr: max by (cluster, schedule) (baton_schedule_estimate_risky) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.schedule }} takes longer than its estimate: its lock may expire before the job ends"
          runbook_url: docs/operations/monitoring.md#batonestimatetooshort

      - alert: BatonForcedRelease
        expr: sum by (cluster, instance) (increase(baton_lock_forced_releases_total[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A lock was force-released through {{ $labels.instance }}: make sure that its job has stopped"
          runbook_url: docs/operations/monitoring.md#batonforcedrelease

      # `baton status` notes a pause after the same week. A planned pause counts from its start.
      - alert: BatonFreezeTooLong
        expr: time() - max by (cluster, scope) (baton_freeze_created_timestamp_seconds) > 7 * 86400
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.scope }} has been paused for {{ $value | humanizeDuration }}: its jobs don't run"
          runbook_url: docs/operations/monitoring.md#batonfreezetoolong

      # Locks of the FleetLock protocol have no end of their own.
      - alert: BatonRebootLockOld
        expr: time() - min by (cluster) (baton_reboot_lock_oldest_timestamp_seconds) > 3600
        labels:
          severity: warning
        annotations:
          summary: "A host of cluster {{ $labels.cluster }} began to reboot {{ $value | humanizeDuration }} ago, and others wait for it"
          runbook_url: docs/operations/monitoring.md#batonrebootlockold

  # The first 10,000 timetables have series of their own. The counters cover the others, without a name. Their range is a minute
  # shorter, so that no alert without a name outlasts one with a name.
  # An acknowledged job raises none, and `job_id` lets that cover the schedules of a rolling job's hosts.
  #
  # A missed or failed firing raises no alert of its own if a BatonJob* alert reported it. The subquery with `[15m:1m]` finds the
  # other firings: for each minute, it takes the series that got a new value, and drops those whose job had a problem at that time.
  # It looks a minute back, because the job's state can be one scrape behind. JOB@HOST belongs to JOB only if it has no state itself.
  - name: baton-firings
    rules:
      # What an outage made a schedule miss is recorded afterwards, and may be old by then.
      # As in `baton status`, a firing may be skipped on purpose, by a pause (`frozen`), or by the drain of a rolling job's host.
      # The counters can't tell that drain from a plain job's, which BatonJobFailing reports, as it does an `@at` job's pause.
      # They count a refused TTL as `nobody_asked`.
      # A lost firing is recorded only when its window ends, which may be hours after a trigger has made up for it. So the last clause
      # drops a miss if the job had a problem within one period before it, for periods from half an hour to a day.
      - alert: BatonFiringMissed
        expr: |
          max without (job_id) (label_replace(
            time() - max by (cluster, schedule, reason) (
              max_over_time(baton_schedule_last_missed_timestamp_seconds{reason!~"frozen|drained"}[15m])
                or max_over_time(baton_schedule_last_missed_timestamp_seconds{reason="drained", schedule!~".*@.*"}[15m])
            ) < 900
              or time() - max by (cluster, schedule, reason) (
                baton_schedule_last_missed_timestamp_seconds{reason="service_down"}
                  unless on (cluster, schedule, reason) baton_schedule_last_missed_timestamp_seconds offset 15m
              ) < 7 * 86400
              or on (cluster, reason) sum by (cluster, reason) (
                increase(baton_firings_missed_total{reason!~"skipped|rebooting|frozen|drained"}[14m])
              ) > 0 unless on (cluster, reason) label_replace(
                time() - max by (cluster) (max_over_time(baton_schedule_last_missed_timestamp_seconds{reason=~"ttl_.*"}[15m])) < 900,
                "reason", "nobody_asked", "", ""
              ),
            "job_id", "$1", "schedule", "([^@]+).*"
          ) unless on (cluster, job_id) label_replace(
            max_over_time(baton_job_acknowledged[15m]), "job_id", "$1", "schedule", "([^@]+).*"
          ))
          unless on (cluster, schedule, reason) (
            max_over_time(baton_schedule_last_missed_timestamp_seconds[15m]) unless on (cluster, schedule, reason) max_over_time((
              max by (cluster, schedule, reason) (last_over_time(baton_schedule_last_missed_timestamp_seconds[2m] offset 1m))
                unless max by (cluster, schedule, reason) (last_over_time(baton_schedule_last_missed_timestamp_seconds[2m] offset 1m))
                  == max by (cluster, schedule, reason) (last_over_time(baton_schedule_last_missed_timestamp_seconds[15m] offset 2m))
                unless on (cluster, schedule) max_over_time(baton_job_state{state=~"failing|stuck|no_host"}[3m])
                unless on (cluster, schedule) (
                  label_replace(last_over_time(baton_schedule_last_missed_timestamp_seconds[3m]), "job_id", "$1", "schedule", "([^@]+).*")
                    unless on (cluster, schedule) last_over_time(baton_job_state[3m])
                    and on (cluster, job_id) label_replace(
                      max_over_time(baton_job_state{state=~"failing|stuck|no_host"}[3m]), "job_id", "$1", "schedule", "(.*)"
                    )
                )
            )[15m:1m])
          )
          unless on (cluster, schedule) (
            max by (cluster, schedule) (max_over_time(baton_schedule_last_missed_timestamp_seconds[15m]))
              - max by (cluster, schedule) (max_over_time(timestamp(baton_job_state{state=~"failing|stuck|no_host"})[25h:1m]))
            < (
              max by (cluster, schedule) (max_over_time(baton_schedule_next_firing_timestamp_seconds[15m]))
                - max by (cluster, schedule) (max_over_time(baton_schedule_last_missed_timestamp_seconds[15m])) > 1800
            )
          )
        labels:
          severity: warning
        annotations:
          summary: >-
            A firing {{ with $labels.schedule }}of {{ . }}{{ else }}in cluster {{ $labels.cluster }}{{ end }} was missed:
            {{ $labels.reason }}
          runbook_url: docs/operations/monitoring.md#batonfiringmissed

      - alert: BatonFiringFailed
        expr: |
          max without (job_id) (label_replace(
            time() - max by (cluster, schedule, reason) (max_over_time(baton_schedule_last_failed_timestamp_seconds[15m])) < 900
              or on (cluster, reason) sum by (cluster, reason) (increase(baton_firings_failed_total[14m])) > 0,
            "job_id", "$1", "schedule", "([^@]+).*"
          ) unless on (cluster, job_id) label_replace(
            max_over_time(baton_job_acknowledged[15m]), "job_id", "$1", "schedule", "([^@]+).*"
          ))
          unless on (cluster, schedule, reason) (
            max_over_time(baton_schedule_last_failed_timestamp_seconds[15m]) unless on (cluster, schedule, reason) max_over_time((
              max by (cluster, schedule, reason) (last_over_time(baton_schedule_last_failed_timestamp_seconds[2m] offset 1m))
                unless max by (cluster, schedule, reason) (last_over_time(baton_schedule_last_failed_timestamp_seconds[2m] offset 1m))
                  == max by (cluster, schedule, reason) (last_over_time(baton_schedule_last_failed_timestamp_seconds[15m] offset 2m))
                unless on (cluster, schedule) max_over_time(baton_job_state{state=~"failing|stuck|no_host"}[3m])
                unless on (cluster, schedule) (
                  label_replace(last_over_time(baton_schedule_last_failed_timestamp_seconds[3m]), "job_id", "$1", "schedule", "([^@]+).*")
                    unless on (cluster, schedule) last_over_time(baton_job_state[3m])
                    and on (cluster, job_id) label_replace(
                      max_over_time(baton_job_state{state=~"failing|stuck|no_host"}[3m]), "job_id", "$1", "schedule", "(.*)"
                    )
                )
            )[15m:1m])
          )
        labels:
          severity: warning
        annotations:
          summary: >-
            A firing {{ with $labels.schedule }}of {{ . }}{{ else }}in cluster {{ $labels.cluster }}{{ end }} failed:
            {{ $labels.reason }}
          runbook_url: docs/operations/monitoring.md#batonfiringfailed

      # Fires during the restore's pause too, when `baton_job_state` shows every job as paused.
      - alert: BatonResultUnknown
        expr: |
          max without (job_id) (label_replace(
            max by (cluster, schedule) (max_over_time(baton_schedule_result_unknown[2m])) == 1,
            "job_id", "$1", "schedule", "([^@]+).*"
          ) unless on (cluster, job_id) label_replace(
            max_over_time(baton_job_acknowledged[2m]), "job_id", "$1", "schedule", "([^@]+).*"
          ))
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.schedule }}: result unknown. A firing may have run before the cluster was restored"
          runbook_url: docs/operations/monitoring.md#batonresultunknown

      # Hosts differ for a while during every rollout.
      - alert: BatonTimetableMismatch
        expr: max by (cluster, schedule) (baton_schedule_timetable_conflicts) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Hosts declare different timetables for {{ $labels.schedule }}: it may run at several times"
          runbook_url: docs/operations/monitoring.md#batontimetablemismatch

      - alert: BatonFiringUnplanned
        expr: |
          abs(time() - max by (cluster, schedule) (baton_schedule_last_unplanned_timestamp_seconds)) < 900
            or on (cluster) sum by (cluster) (increase(baton_timetable_mismatches_total{kind="unplanned"}[14m])) > 0
        labels:
          severity: warning
        annotations:
          summary: >-
            A host ran {{ with $labels.schedule }}{{ . }}{{ else }}a job of cluster {{ $labels.cluster }}{{ end }} at an instant
            that is not in its timetable
          runbook_url: docs/operations/monitoring.md#batonfiringunplanned
