# Recording and alerting rules for Prometheus 2.42 or later. docs/operate/monitoring.md explains how to use them.
#
# No rule uses the job name or 'up', because a deleted pod has no series at all. Rules group by cluster ID, because two
# clusters can have the same name. A node has no cluster ID until it has joined.
groups:
  # The Grafana dashboard needs these rules too.
  - name: sched.rules
    interval: 15s
    rules:
      - record: instance:sched_build_info:group
        expr: group by (job, instance, sched_node) (sched_build_info)
      - record: cluster:sched_queues_omitted:max
        expr: max by (sched_cluster, sched_cluster_id) (sched_queues_omitted)
      - record: cluster:sched_backup_timestamp_seconds:max
        expr: max by (sched_cluster, sched_cluster_id) (time() - sched_backup_age_seconds{sched_cluster_id!=""})

      # The clusters from which another cluster was recovered, by a restore or force-quorum. The value is 1 if both are
      # running, as in a rehearsal, and 0 if only the new cluster is.
      - record: cluster:sched_recovered_cluster_running:max
        expr: |
          group by (sched_cluster, sched_cluster_id) (sched_has_leader)
            and group by (sched_cluster, sched_cluster_id) (
              label_replace(sched_cluster_info{previous_id!=""}, "sched_cluster_id", "$1", "previous_id", "(.*)"))
          or
          0 * group by (sched_cluster, sched_cluster_id) (
              label_replace(sched_cluster_info{previous_id!=""}, "sched_cluster_id", "$1", "previous_id", "(.*)"))

      # Each leader continues the totals of the previous leader. A rate per instance would miss the work around a
      # leader change, and count work twice when a node leads again, so merge the instances first.
      - record: queue:sched_attempts_started_total:max
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue) (sched_attempts_started_total)
      - record: queue:sched_attempts_failed_total:max
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue) (sched_attempts_failed_total)
      - record: queue:sched_jobs_succeeded_total:max
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue) (sched_jobs_succeeded_total)
      - record: queue:sched_jobs_dead_total:max
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue) (sched_jobs_dead_total)
      - record: queue:sched_jobs_expired_total:max
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue) (sched_jobs_expired_total)
      - record: queue:sched_start_delay_seconds_bucket:max
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue, le) (sched_start_delay_seconds_bucket)
      - record: queue:sched_run_duration_seconds_bucket:max
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue, le) (sched_run_duration_seconds_bucket)

      # The jobs that have died since the previous evaluation. increase() would ignore the first sample of a new queue.
      # That sample counts here, but only if the previous evaluation saw all queues. Otherwise it is an old total that
      # Prometheus sees for the first time.
      - record: queue:sched_jobs_dead_total:delta
        expr: |
          queue:sched_jobs_dead_total:max - last_over_time(queue:sched_jobs_dead_total:max[1h] offset 1ms) >= 0
          or
          queue:sched_jobs_dead_total:max
            and on (sched_cluster_id) last_over_time(cluster:sched_queues_omitted:max[1h] offset 1ms) == 0

  - name: sched.alerts
    rules:
      # A recovered cluster ends the alert of the old cluster, unless they have run side by side.
      - alert: SchedClusterDown
        expr: |
          group by (sched_cluster, sched_cluster_id) (last_over_time(sched_has_leader{sched_cluster_id!=""}[1d]))
            unless on (sched_cluster_id) sched_has_leader
            unless max_over_time(cluster:sched_recovered_cluster_running:max[1d]) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus cannot scrape any node of Sched cluster {{ $labels.sched_cluster }}."
          command: schedctl cluster status
          runbook: "docs/operate/monitoring.md#schedclusterdown"

      # This takes over when SchedClusterDown has forgotten the last cluster, and detects a wrong scrape configuration.
      - alert: SchedMetricsAbsent
        expr: absent_over_time(sched_has_leader{sched_cluster_id!=""}[1d])
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus has no metrics from any Sched cluster."
          command: schedctl cluster status
          runbook: "docs/operate/monitoring.md#schedmetricsabsent"

      - alert: SchedNoLeader
        expr: max by (sched_cluster, sched_cluster_id) (sched_has_leader{sched_cluster_id!=""}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Sched cluster {{ $labels.sched_cluster }} has no leader. New jobs are rejected and no job starts."
          command: schedctl cluster status
          runbook: "docs/reference/alerts.md#no_leader"

      # The member count comes from the cluster, so the alert resolves when the node is removed.
      - alert: SchedNodeDown
        expr: |
          max by (sched_cluster, sched_cluster_id) (sched_raft_members{sched_cluster_id!=""})
            - count by (sched_cluster, sched_cluster_id) (
                group by (sched_cluster, sched_cluster_id, sched_node) (sched_build_info))
            > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus cannot scrape {{ $value }} of the members of Sched cluster {{ $labels.sched_cluster }}."
          command: schedctl cluster status
          runbook: "docs/operate/monitoring.md#schednodedown"

      # A rolling restart of five nodes can cause five leader changes.
      - alert: SchedFrequentLeaderChanges
        expr: max by (sched_cluster, sched_cluster_id) (increase(sched_raft_leader_changes_total[15m])) > 6
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Sched cluster {{ $labels.sched_cluster }} has changed its leader {{ $value | printf "%.0f" }} times in
            15 minutes.
          command: schedctl cluster status
          runbook: "docs/operate/monitoring.md#schedfrequentleaderchanges"

      # 'for' is longer than the window, so that the errors of one leader change do not fire the alert.
      - alert: SchedSubmissionsFailing
        expr: |
          sum by (sched_cluster, sched_cluster_id) (rate(rpc_server_call_duration_seconds_count{
              rpc_method=~"sched.v1.JobService/SubmitJobs?",
              rpc_response_status_code=~"UNAVAILABLE|RESOURCE_EXHAUSTED|DEADLINE_EXCEEDED|INTERNAL|UNKNOWN|DATA_LOSS"
            }[3m]))
            / sum by (sched_cluster, sched_cluster_id) (rate(rpc_server_call_duration_seconds_count{
              rpc_method=~"sched.v1.JobService/SubmitJobs?"
            }[3m]))
            > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of submissions to Sched cluster {{ $labels.sched_cluster }} fail."
          command: schedctl status
          runbook: "docs/operate/troubleshooting.md#submissions-are-rejected"

      # The alerts that Sched raises itself. Critical ones stay critical, except NO_LEADER, which one isolated node also
      # raises. keep_firing_for covers a leader change, during which no node reports namespace alerts or queues.
      - alert: SchedAlertFiring
        expr: |
          max by (sched_cluster, sched_cluster_id, sched_namespace, kind, queue, schedule, job_type, calendar) (
            sched_alerts
          ) > 0
        for: 1m
        keep_firing_for: 1m
        labels:
          severity: >-
            {{ if eq $labels.kind
            "APPLY_FAILED" "CLOCK_JUMP" "CLUSTER_PAUSED" "CLUSTER_TIME_AHEAD" "DISK_FULL" "LOG_FULL" "MEMORY_FULL"
            "NAMESPACE_FULL" "OLD_CLUSTER_RUNNING" "QUEUE_FAILING" "QUEUE_STUCK" "QUEUE_WITHOUT_WORKERS"
            "RECORD_CORRUPT" "RUNS_SKIPPED" "SETTING_UNREADABLE" "TOKEN_UNREADABLE" }}critical{{ else }}warning{{ end }}
        annotations:
          summary: >-
            Sched cluster {{ $labels.sched_cluster }} has the alert {{ $labels.kind }}
            {{- with $labels.queue }} for queue {{ . }}{{ end }}
            {{- with $labels.schedule }} for schedule {{ . }}{{ end }}
            {{- with $labels.job_type }} for job type {{ . }}{{ end }}
            {{- with $labels.calendar }} for calendar {{ . }}{{ end }}
            {{- with $labels.sched_namespace }} in namespace {{ . }}{{ end }}.
          command: "schedctl status{{ with $labels.sched_namespace }} -n {{ . }}{{ end }}"
          runbook: "docs/reference/alerts.md#{{ $labels.kind | toLower }}"

      - alert: SchedQueueBacklog
        expr: max by (sched_cluster, sched_cluster_id, sched_namespace, queue) (sched_oldest_ready_age_seconds) > 900
        for: 5m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A job of queue {{ $labels.queue }} has waited {{ $value | humanizeDuration }} for a worker."
          command: "schedctl worker list --queue {{ $labels.queue }} -n {{ $labels.sched_namespace }}"
          runbook: "docs/operate/troubleshooting.md#a-queue-is-stalled"

      - alert: SchedJobsDead
        expr: sum_over_time(queue:sched_jobs_dead_total:delta[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} jobs of queue {{ $labels.queue }} have failed and will not be retried."
          command: "schedctl job errors --queue {{ $labels.queue }} -n {{ $labels.sched_namespace }}"
          runbook: "docs/operate/monitoring.md#schedjobsdead"

      # 26 hours suit nightly backups. The range covers the loss of the node that sent the last backup.
      - alert: SchedBackupOld
        expr: |
          (time() - max_over_time(cluster:sched_backup_timestamp_seconds:max[2d])
            and on (sched_cluster_id) sched_has_leader) > 93600
        for: 5m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Sched cluster {{ $labels.sched_cluster }} has had no backup for {{ $value | humanizeDuration }}."
          command: schedctl audit list --since 2d
          runbook: "docs/operate/monitoring.md#schedbackupold-and-schedbackupmissing"

      # A backup that has never succeeded has no age. The range keeps a restart from resetting 'for'.
      - alert: SchedBackupMissing
        expr: |
          group by (sched_cluster, sched_cluster_id) (last_over_time(sched_has_leader{sched_cluster_id!=""}[1h]))
            unless on (sched_cluster_id) last_over_time(sched_backup_age_seconds[1h])
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: "No node of Sched cluster {{ $labels.sched_cluster }} has sent a backup."
          command: schedctl audit list --since 2d
          runbook: "docs/operate/monitoring.md#schedbackupold-and-schedbackupmissing"

      # The next two rules join with the scraped nodes, which adds the node's name and drops removed nodes.
      - alert: SchedDiskSlow
        expr: |
          max by (sched_cluster, sched_cluster_id, sched_node) (
            histogram_quantile(0.99, rate(sched_raft_fsync_duration_seconds_bucket[3m]))
              * on (job, instance) group_left (sched_node) instance:sched_build_info:group
          ) > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The p99 fsync latency of Sched node {{ $labels.sched_node }} is {{ $value | humanizeDuration }}."
          command: schedctl cluster status
          runbook: "docs/operate/monitoring.md#scheddiskslow"

      - alert: SchedDiskFillingUp
        expr: |
          min by (sched_cluster, sched_cluster_id, sched_node) (
            predict_linear(sched_disk_free_bytes[6h], 86400)
              * on (job, instance) group_left (sched_node) instance:sched_build_info:group
          ) < 1e9
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of Sched node {{ $labels.sched_node }} will be full within a day."
          command: schedctl cluster status
          runbook: "docs/reference/alerts.md#disk_low"
