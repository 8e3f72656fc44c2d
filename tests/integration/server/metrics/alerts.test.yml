# Cases for 'promtool test rules', run by AlertRuleTests. They query ALERTS, so that they do not depend on wording.
# Series have one sample per minute. Cluster ID "a" is production, and "b" is a staging cluster.
rule_files: [../../../../deploy/alerts.yml]
evaluation_interval: 1m
group_eval_order: [sched.rules, sched.alerts]
tests:
  - name: A cluster whose pods all vanish is down, although a cluster with the same name is healthy
    interval: 1m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1", sched_cluster="sched", job="kubernetes-pods"}'
        values: 1x4 stale
      - series: 'sched_has_leader{sched_cluster_id="a", instance="2", sched_cluster="sched", job="kubernetes-pods"}'
        values: 1x4 stale
      - series: 'sched_has_leader{sched_cluster_id="b", instance="3", sched_cluster="sched", job="kubernetes-pods"}'
        values: 1x10
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{sched_cluster="sched", sched_cluster_id="a", severity="critical"}'
            value: 1

  - name: A cluster is not down when its pods change address or a node receives its cluster ID
    interval: 1m
    input_series:
      - series: 'sched_has_leader{instance="1"}'
        values: 0x1 stale
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: _x2 1x2 stale
      - series: 'sched_has_leader{sched_cluster_id="a", instance="2"}'
        values: _x5 1x10
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedMetricsAbsent", alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: An outage of the only cluster still pages after a day
    interval: 1m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: 1x4 stale
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 23h
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedMetricsAbsent", alertstate="firing"})
        eval_time: 23h
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 25h
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedMetricsAbsent", alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - labels: '{severity="critical"}'
            value: 1

  - name: A recovery ends the alert of the old cluster only
    interval: 1m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: 1x4 stale
      - series: 'sched_has_leader{sched_cluster_id="c", instance="3"}'
        values: 1x4 stale
      - series: 'sched_has_leader{sched_cluster_id="b", instance="2"}'
        values: _x10 1x4 stale
      - series: 'sched_cluster_info{sched_cluster_id="b", instance="2", previous_id="a"}'
        values: _x10 1x4 stale
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical"}'
            value: 1
          - labels: '{sched_cluster_id="c", severity="critical"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{sched_cluster_id="c", severity="critical"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{sched_cluster_id="b", severity="critical"}'
            value: 1
          - labels: '{sched_cluster_id="c", severity="critical"}'
            value: 1

  - name: A restore rehearsal does not hide an outage of the original cluster
    interval: 1m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: 1x4 stale
      - series: 'sched_has_leader{sched_cluster_id="b", instance="2"}'
        values: _x2 1x10
      - series: 'sched_cluster_info{sched_cluster_id="b", instance="2", previous_id="a"}'
        values: _x2 1x10
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedClusterDown", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical"}'
            value: 1

  - name: A cluster that never forms pages
    interval: 1m
    input_series:
      - series: 'sched_has_leader{instance="1"}'
        values: 0x15
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedMetricsAbsent", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{severity="critical"}'
            value: 1

  - name: A healthy cluster does not hide a cluster without a leader
    interval: 1m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: 1 1 0x10
      - series: 'sched_has_leader{sched_cluster_id="a", instance="2"}'
        values: 1 1 0x10
      - series: 'sched_has_leader{sched_cluster_id="b", instance="3"}'
        values: 1x12
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNoLeader", alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNoLeader", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical"}'
            value: 1

  - name: An isolated node and a node that waits to join do not mean that there is no leader
    interval: 1m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: 1x5
      - series: 'sched_has_leader{sched_cluster_id="a", instance="2"}'
        values: 0x5
      - series: 'sched_has_leader{instance="3"}'
        values: 0x5
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNoLeader", alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: A vanished node is down until it is removed from the cluster
    interval: 1m
    input_series:
      - series: 'sched_raft_members{sched_cluster_id="a", instance="1"}'
        values: 3x9 2x10
      - series: 'sched_build_info{sched_cluster_id="a", instance="1", sched_node="n1"}'
        values: 1x20
      - series: 'sched_build_info{sched_cluster_id="a", instance="2", sched_node="n2"}'
        values: 1x20
      - series: 'sched_build_info{sched_cluster_id="a", instance="3", sched_node="n3"}'
        values: 1x4 stale
      - series: 'sched_build_info{sched_cluster_id="b", instance="4", sched_node="n3"}'
        values: 1x20
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNodeDown", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNodeDown", alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNodeDown", alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: A node that restarts with another address is not down
    interval: 1m
    input_series:
      - series: 'sched_raft_members{sched_cluster_id="a", instance="1"}'
        values: 2x10
      - series: 'sched_build_info{sched_cluster_id="a", instance="1", sched_node="n1"}'
        values: 1x10
      - series: 'sched_build_info{sched_cluster_id="a", instance="2", sched_node="n2"}'
        values: 1x2 stale
      - series: 'sched_build_info{sched_cluster_id="a", instance="3", sched_node="n2"}'
        values: _x4 1x10
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNodeDown", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNodeDown", alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: A node that is scraped twice does not hide a node that is down
    interval: 1m
    input_series:
      - series: 'sched_raft_members{sched_cluster_id="a", instance="1"}'
        values: 2x5
      - series: 'sched_build_info{sched_cluster_id="a", instance="1", sched_node="n1", job="pods"}'
        values: 1x5
      - series: 'sched_build_info{sched_cluster_id="a", instance="1", sched_node="n1", job="services"}'
        values: 1x5
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedNodeDown", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning"}'
            value: 1

  - name: Continual leader changes fire, and a rolling restart does not
    interval: 1m
    input_series:
      - series: 'sched_raft_leader_changes_total{sched_cluster_id="a", instance="1"}'
        values: 0+1x20
      - series: 'sched_raft_leader_changes_total{sched_cluster_id="b", instance="2"}'
        values: 1x4 2+1x4 6x10
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedFrequentLeaderChanges", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning"}'
            value: 1

  - name: Lasting server errors fire, and client errors, other methods and one burst of errors do not
    interval: 1m
    input_series:
      - series: 'rpc_server_call_duration_seconds_count{sched_cluster_id="a", instance="1",
          rpc_method="sched.v1.JobService/SubmitJob", rpc_response_status_code="OK"}'
        values: 0+90x10
      - series: 'rpc_server_call_duration_seconds_count{sched_cluster_id="a", instance="2",
          rpc_method="sched.v1.JobService/SubmitJobs", rpc_response_status_code="UNAVAILABLE"}'
        values: 0+10x10
      - series: 'rpc_server_call_duration_seconds_count{sched_cluster_id="b", instance="3",
          rpc_method="sched.v1.JobService/SubmitJob", rpc_response_status_code="OK"}'
        values: 0+90x10
      - series: 'rpc_server_call_duration_seconds_count{sched_cluster_id="b", instance="3",
          rpc_method="sched.v1.JobService/SubmitJob", rpc_response_status_code="INVALID_ARGUMENT"}'
        values: 0+90x10
      - series: 'rpc_server_call_duration_seconds_count{sched_cluster_id="b", instance="3",
          rpc_method="sched.v1.JobService/GetJob", rpc_response_status_code="UNAVAILABLE"}'
        values: 0+90x10
      - series: 'rpc_server_call_duration_seconds_count{sched_cluster_id="b", instance="3",
          rpc_method="sched.v1.JobService/SubmitJob", rpc_response_status_code="UNAVAILABLE"}'
        values: 0 0 500x8
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedSubmissionsFailing", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedSubmissionsFailing", alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical"}'
            value: 1

  - name: Built-in alerts keep their severity, and Sched's namespace is not confused with that of Kubernetes
    interval: 1m
    input_series:
      - series: 'sched_alerts{sched_cluster_id="a", instance="1", kind="DISK_FULL"}'
        values: 1x5
      - series: 'sched_alerts{sched_cluster_id="a", instance="1", kind="NO_LEADER"}'
        values: 1x5
      - series: 'sched_alerts{sched_cluster_id="a", instance="1",
          kind="SCHEDULE_LATE", sched_namespace="shop", namespace="infra"}'
        values: 2x5
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedAlertFiring", alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical", kind="DISK_FULL"}'
            value: 1
          - labels: '{sched_cluster_id="a", severity="warning", kind="NO_LEADER"}'
            value: 1
          - labels: '{sched_cluster_id="a", severity="warning", kind="SCHEDULE_LATE", sched_namespace="shop"}'
            value: 1

  - name: A second stalled queue fires its own alert
    interval: 1m
    input_series:
      - series: 'sched_alerts{sched_cluster_id="a", instance="1", kind="QUEUE_STUCK", queue="mail"}'
        values: 1x5
      - series: 'sched_alerts{sched_cluster_id="a", instance="1", kind="QUEUE_STUCK", queue="sms"}'
        values: _x3 1x2
      - series: 'sched_alerts{sched_cluster_id="a", instance="1", kind="SCHEDULE_LATE", schedule="report"}'
        values: 1x5
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedAlertFiring", alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical", kind="QUEUE_STUCK", queue="mail"}'
            value: 1
          - labels: '{sched_cluster_id="a", severity="critical", kind="QUEUE_STUCK", queue="sms"}'
            value: 1
          - labels: '{sched_cluster_id="a", severity="warning", kind="SCHEDULE_LATE", schedule="report"}'
            value: 1

  - name: A namespace alert keeps firing during a leader change
    interval: 1m
    input_series:
      - series: 'sched_alerts{sched_cluster_id="a", instance="1", kind="QUEUE_STUCK"}'
        values: 1x2 stale
      - series: 'sched_alerts{sched_cluster_id="a", instance="2", kind="QUEUE_STUCK"}'
        values: _x4 1x2 stale
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedAlertFiring", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical", kind="QUEUE_STUCK"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedAlertFiring", alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="critical", kind="QUEUE_STUCK"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedAlertFiring", alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: A backlog fires across a leader change
    interval: 1m
    input_series:
      - series: 'sched_oldest_ready_age_seconds{sched_cluster_id="a", instance="1",
          sched_namespace="shop", queue="mail"}'
        values: 960+60x2 stale
      - series: 'sched_oldest_ready_age_seconds{sched_cluster_id="a", instance="2",
          sched_namespace="shop", queue="mail"}'
        values: _x3 1140+60x5
      - series: 'sched_oldest_ready_age_seconds{sched_cluster_id="b", instance="3",
          sched_namespace="shop", queue="mail"}'
        values: 900x8
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedQueueBacklog", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedQueueBacklog", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning", sched_namespace="shop", queue="mail"}'
            value: 1

  - name: A job that dies during a leader change fires for 15 minutes
    interval: 1m
    input_series:
      - series: 'sched_queues_omitted{sched_cluster_id="a", instance="1"}'
        values: 0x4 stale
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="1", sched_namespace="shop", queue="mail"}'
        values: 7x4 stale
      - series: 'sched_queues_omitted{sched_cluster_id="a", instance="2"}'
        values: _x6 0x30
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="2", sched_namespace="shop", queue="mail"}'
        values: _x6 8x30
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedJobsDead", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedJobsDead", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning", sched_namespace="shop", queue="mail"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedJobsDead", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning", sched_namespace="shop", queue="mail"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedJobsDead", alertstate="firing"})
        eval_time: 22m
        exp_samples: []

  - name: A node that leads again does not count the dead jobs of the other leader twice
    interval: 1m
    input_series:
      - series: 'sched_queues_omitted{sched_cluster_id="a", instance="1"}'
        values: 0x10
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="1", sched_namespace="shop", queue="mail"}'
        values: 7 7 stale _ 9x5
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="2", sched_namespace="shop", queue="mail"}'
        values: _ _ 8 9 stale
    promql_expr_test:
      - expr: sum(sum_over_time(queue:sched_jobs_dead_total:delta[1h]))
        eval_time: 8m
        exp_samples:
          - labels: '{}'
            value: 2

  - name: A new queue whose first sample has a dead job fires
    interval: 1m
    input_series:
      - series: 'sched_queues_omitted{sched_cluster_id="a", instance="1"}'
        values: 0x5
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="1", sched_namespace="shop", queue="mail"}'
        values: _x2 1x3
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedJobsDead", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning", sched_namespace="shop", queue="mail"}'
            value: 1
      - expr: sum(sum_over_time(queue:sched_jobs_dead_total:delta[1h]))
        eval_time: 5m
        exp_samples:
          - labels: '{}'
            value: 1

  - name: A queue that was deleted and created again counts from zero
    interval: 1m
    input_series:
      - series: 'sched_queues_omitted{sched_cluster_id="a", instance="1"}'
        values: 0x5
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="1", sched_namespace="shop", queue="mail"}'
        values: 7 7 stale 1x2
    promql_expr_test:
      - expr: sum(sum_over_time(queue:sched_jobs_dead_total:delta[1h]))
        eval_time: 5m
        exp_samples:
          - labels: '{}'
            value: 1

  - name: Old dead jobs do not fire when Prometheus is new or first scrapes a cluster
    interval: 1m
    input_series:
      - series: 'sched_queues_omitted{sched_cluster_id="a", instance="1"}'
        values: 0x5
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="1", sched_namespace="shop", queue="mail"}'
        values: 7x5
      - series: 'sched_queues_omitted{sched_cluster_id="b", instance="2"}'
        values: _x2 0x3
      - series: 'sched_jobs_dead_total{sched_cluster_id="b", instance="2", sched_namespace="shop", queue="mail"}'
        values: _x2 7x3
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedJobsDead", alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: Old dead jobs do not fire when an omitted queue becomes one of the busiest
    interval: 1m
    input_series:
      - series: 'sched_queues_omitted{sched_cluster_id="a", instance="1"}'
        values: 3x5
      - series: 'sched_jobs_dead_total{sched_cluster_id="a", instance="1", sched_namespace="shop", queue="mail"}'
        values: _x2 7x3
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedJobsDead", alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: An old backup fires until any node sends a new one, and not when that node is lost
    interval: 1m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: 1x40
      - series: 'sched_backup_age_seconds{sched_cluster_id="a", instance="1"}'
        values: 93000+60x40
      - series: 'sched_backup_age_seconds{sched_cluster_id="a", instance="2"}'
        values: _x20 0+60x4 stale
      - series: 'sched_has_leader{sched_cluster_id="b", instance="3"}'
        values: 1x40
      - series: 'sched_backup_age_seconds{sched_cluster_id="b", instance="3"}'
        values: 600+60x40
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedBackupOld", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedBackupOld", alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedBackupOld", alertstate="firing"})
        eval_time: 40m
        exp_samples: []

  - name: A cluster without any backup fires after 26 hours, despite a restart
    interval: 5m
    input_series:
      - series: 'sched_has_leader{sched_cluster_id="a", instance="1"}'
        values: 1x100 stale _ 1x230
      - series: 'sched_has_leader{sched_cluster_id="b", instance="2"}'
        values: 1x330
      - series: 'sched_backup_age_seconds{sched_cluster_id="b", instance="2"}'
        values: _x200 0+300x130
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedBackupMissing", alertstate="firing"})
        eval_time: 25h
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedBackupMissing", alertstate="firing"})
        eval_time: 27h
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning"}'
            value: 1

  - name: Only the node with the slow disk fires
    interval: 1m
    input_series:
      - series: 'sched_build_info{sched_cluster_id="a", instance="1", sched_node="n1"}'
        values: 1x10
      - series: 'sched_raft_fsync_duration_seconds_bucket{sched_cluster_id="a", instance="1", le="0.25"}'
        values: 0+90x10
      - series: 'sched_raft_fsync_duration_seconds_bucket{sched_cluster_id="a", instance="1", le="0.5"}'
        values: 0+100x10
      - series: 'sched_raft_fsync_duration_seconds_bucket{sched_cluster_id="a", instance="1", le="+Inf"}'
        values: 0+100x10
      - series: 'sched_build_info{sched_cluster_id="a", instance="2", sched_node="n2"}'
        values: 1x10
      - series: 'sched_raft_fsync_duration_seconds_bucket{sched_cluster_id="a", instance="2", le="0.25"}'
        values: 0+100x10
      - series: 'sched_raft_fsync_duration_seconds_bucket{sched_cluster_id="a", instance="2", le="+Inf"}'
        values: 0+100x10
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedDiskSlow", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedDiskSlow", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning", sched_node="n1"}'
            value: 1

  - name: A disk that fills up fires until its node is removed
    interval: 1m
    input_series:
      - series: 'sched_build_info{sched_cluster_id="a", instance="1", sched_node="n1"}'
        values: 1x90 stale
      - series: 'sched_disk_free_bytes{sched_cluster_id="a", instance="1"}'
        values: 20000000000-20000000x90 stale
      - series: 'sched_build_info{sched_cluster_id="a", instance="2", sched_node="n2"}'
        values: 1x100
      - series: 'sched_disk_free_bytes{sched_cluster_id="a", instance="2"}'
        values: 20000000000-1000000x100
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedDiskFillingUp", alertstate="firing"})
        eval_time: 59m
        exp_samples: []
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedDiskFillingUp", alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - labels: '{sched_cluster_id="a", severity="warning", sched_node="n1"}'
            value: 1
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SchedDiskFillingUp", alertstate="firing"})
        eval_time: 92m
        exp_samples: []
