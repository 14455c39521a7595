# promtool test rules alerts.test.yml
rule_files: [alerts.yml]
tests:
  - name: a healthy cluster raises no alert
    interval: 1m
    input_series:
      - { series: 'up{job="nl",instance="a"}', values: 1x70 }
      - { series: 'up{job="other",instance="b"}', values: 0x70 }
      - { series: 'nl_raft_is_leader{instance="a"}', values: 1x70 }
      - { series: 'nl_ready{instance="a"}', values: 1x70 }
      - { series: 'nl_disk_ok', values: 1x70 }
      - { series: 'nl_workers{state="ready"}', values: 3x70 }
      - { series: 'nl_workers{state="lost"}', values: 0x70 }
      - { series: 'nl_raft_leader_changes_total', values: 0+0.1x70 }
      - { series: 'nl_certificate_ends_seconds{of="node"}', values: 31536000x70 }
      - { series: 'nl_latency_seconds{of="log_write",quantile="0.99"}', values: 0.01x70 }
      - { series: 'nl_notification_receivers_failing', values: 0x70 }
    promql_expr_test:
      - expr: ALERTS
        eval_time: 65m
        exp_samples: []
  - name: all servers are down
    interval: 1m
    input_series:
      - { series: 'nl_raft_is_leader{instance="a"}', values: 1 1 stale }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlNoLeader", alertstate="firing"}) or vector(0)
        eval_time: 4m
        exp_samples: [{ value: 1 }]
  - name: the quorum is lost
    interval: 1m
    input_series:
      - { series: 'nl_raft_is_leader{instance="a"}', values: 1 1 0 0 0 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlNoLeader", alertstate="firing"}) or vector(0)
        eval_time: 4m
        exp_samples: [{ value: 1 }]
  - name: a leader is elected in time
    interval: 1m
    input_series:
      - { series: 'nl_raft_is_leader{instance="a"}', values: 1 1 0 1 1 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlNoLeader", alertstate="firing"}) or vector(0)
        eval_time: 3m
        exp_samples: [{ value: 0 }]
  - name: a server is down
    interval: 1m
    input_series:
      - { series: 'up{job="nl",instance="a"}', values: 1 0x4 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlNodeAway", alertstate="firing"}) or vector(0)
        eval_time: 4m
        exp_samples: [{ value: 1 }]
  - name: a server is cut off
    interval: 1m
    input_series:
      - { series: 'nl_ready{instance="a"}', values: 1 0x4 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlNodeNotReady", alertstate="firing"}) or vector(0)
        eval_time: 4m
        exp_samples: [{ value: 1 }]
  - name: a disk is full
    interval: 1m
    input_series:
      - { series: 'nl_disk_ok', values: 1 0x4 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlDiskTrouble", alertstate="firing"}) or vector(0)
        eval_time: 4m
        exp_samples: [{ value: 1 }]
  - name: a node fails jobs, and another is drained
    interval: 1m
    input_series:
      - { series: 'nl_node_status{node="w1",status="failing"}', values: 1x8 }
      - { series: 'nl_node_status{node="w2",status="drained"}', values: 1x8 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlNodeUnusable", alertstate="firing"}) or vector(0)
        eval_time: 8m
        exp_samples: [{ value: 1 }]
  - name: a worker node is lost
    interval: 1m
    input_series:
      - { series: 'nl_workers{state="lost"}', values: 0 1x8 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlWorkersLost", alertstate="firing"}) or vector(0)
        eval_time: 8m
        exp_samples: [{ value: 1 }]
  - name: jobs are stuck after a restart
    interval: 1m
    input_series:
      - { series: 'nl_jobs_runnable', values: 50x30 }
      - { series: 'nl_worker_slots{node="n1",state="used"}', values: 0x30 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlJobsWait", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 1 }]
  - name: jobs wait because the cluster is paused
    interval: 1m
    input_series:
      - { series: 'nl_jobs_runnable', values: 50x30 }
      - { series: 'nl_cluster_paused', values: 1x30 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlJobsWait", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 0 }]
  - name: only held jobs, their dependents and retries in backoff are pending
    interval: 1m
    input_series:
      - { series: 'nl_jobs{state="pending"}', values: 50x30 }
      - { series: 'nl_jobs_runnable', values: 0x30 }
      - { series: 'nl_worker_slots{node="n1",state="used"}', values: 0x30 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlJobsWait", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 0 }]
  - name: jobs wait behind a long one
    interval: 1m
    input_series:
      - { series: 'nl_jobs_runnable', values: 50x30 }
      - { series: 'nl_worker_slots{node="n1",state="used"}', values: 1x30 }
      - { series: 'nl_attempts_total', values: 1x30 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlJobsWait", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 0 }]
  - name: short jobs run between scrapes
    interval: 1m
    input_series:
      - { series: 'nl_jobs_runnable', values: 50x30 }
      - { series: 'nl_worker_slots{node="n1",state="used"}', values: 0x30 }
      - { series: 'nl_attempts_total', values: 0+9x30 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlJobsWait", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 0 }]
  - name: the first jobs fail in one burst
    interval: 1m
    input_series:
      - { series: 'nl_jobs_finished_total{state="failed"}', values: 0 0 100x30 }
      - { series: 'nl_jobs_finished_total{state="completed"}', values: 0x32 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlJobsFail", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 1 }]
  - name: most jobs succeed
    interval: 1m
    input_series:
      - { series: 'nl_jobs_finished_total{state="failed"}', values: 0+1x30 }
      - { series: 'nl_jobs_finished_total{state="completed"}', values: 0+9x30 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlJobsFail", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 0 }]
  - name: a schedule is late
    interval: 1m
    input_series:
      - { series: 'nl_schedule_alert{schedule="s",kind="late"}', values: 1x4 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlScheduleAlert", alertstate="firing"}) or vector(0)
        eval_time: 4m
        exp_samples: [{ value: 1 }]
  - name: a schedule misses its first run
    interval: 1m
    input_series:
      - { series: 'nl_ready{instance="a"}', values: 1x40 }
      - { series: 'nl_schedule_missed_runs_total{instance="a",schedule="s",reason="missed"}', values: _x20 1x20 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlScheduleMissedRuns", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 1 }]
  - name: a schedule misses another run
    interval: 1m
    input_series:
      - { series: 'nl_ready{instance="a"}', values: 1x40 }
      - { series: 'nl_schedule_missed_runs_total{instance="a",schedule="s",reason="missed"}', values: 1x20 2x20 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlScheduleMissedRuns", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 1 }]
  - name: a run was missed before monitoring began
    interval: 1m
    input_series:
      - { series: 'nl_ready{instance="a"}', values: 1x40 }
      - { series: 'nl_schedule_missed_runs_total{instance="a",schedule="s",reason="missed"}', values: 1x40 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlScheduleMissedRuns", alertstate="firing"}) or vector(0)
        eval_time: 5m
        exp_samples: [{ value: 0 }]
  - name: the leader keeps changing
    interval: 1m
    input_series:
      - { series: 'nl_raft_leader_changes_total', values: 0+1x30 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlLeaderChanges", alertstate="firing"}) or vector(0)
        eval_time: 25m
        exp_samples: [{ value: 1 }]
  - name: a certificate expires in a day
    interval: 1m
    input_series:
      - { series: 'nl_certificate_ends_seconds{of="node"}', values: 86400x70 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlCertificateEnds", alertstate="firing"}) or vector(0)
        eval_time: 65m
        exp_samples: [{ value: 1 }]
  - name: writes stay slow
    interval: 1m
    input_series:
      - { series: 'nl_latency_seconds{of="log_write",quantile="0.99"}', values: 2x15 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlSlowDisk", alertstate="firing"}) or vector(0)
        eval_time: 12m
        exp_samples: [{ value: 1 }]
  - name: one write was slow
    interval: 1m
    input_series:
      - { series: 'nl_latency_seconds{of="log_write",quantile="0.99"}', values: 2 2 0x15 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlSlowDisk", alertstate="firing"}) or vector(0)
        eval_time: 12m
        exp_samples: [{ value: 0 }]
  - name: a webhook is failing
    interval: 1m
    input_series:
      - { series: 'nl_notification_receivers_failing', values: 1x15 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="NlNotificationsFailing", alertstate="firing"}) or vector(0)
        eval_time: 12m
        exp_samples: [{ value: 1 }]
