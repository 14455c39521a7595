# Prometheus alert rules. Only the current leader counts job outcomes, so sum over all nodes.
groups:
  - name: nl
    rules:
      - alert: NlNoLeader
        # When every server is down, there is no series to sum.
        expr: (sum(nl_raft_is_leader) or vector(0)) < 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The nl cluster has no leader, so jobs cannot be submitted
          action: "Check that a majority of servers are up and connected: nl cluster status"
      - alert: NlNodeAway
        expr: up{job="nl"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
          action: "Check the service on that machine: systemctl status nl"
      - alert: NlNodeNotReady
        expr: nl_ready == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          action: "Check the node's log and nl status"
      - alert: NlDiskTrouble
        expr: nl_disk_ok == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is low on disk space, or a disk write is stalled"
          action: Free disk space on that machine; the node recovers automatically
      - alert: NlWorkersLost
        expr: max(nl_workers{state="lost"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} worker nodes are lost"
          action: nl node ls
      - alert: NlNodeUnusable
        # NlWorkersLost covers nodes that are down.
        expr: max by (node, status) (nl_node_status{status=~"suspect|no driver|disk full|failing"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} has the status {{ $labels.status }}"
          action: "nl node ls shows the cause"
      - alert: NlJobsWait
        # Waiting behind running jobs, or for a release, a dependency or a retry, is not an outage.
        expr: >
          max(nl_jobs_runnable) > 0
          unless sum(rate(nl_attempts_total[10m])) > 0
          unless max(nl_worker_slots{state="used"}) > 0
          unless max(nl_cluster_paused) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} jobs are runnable, but none is running or has started for ten minutes"
          action: "See why each job is waiting: nl ps"
      - alert: NlJobsFail
        expr: >
          sum(increase(nl_jobs_finished_total{state="failed"}[1h]))
          > 0.5 * sum(increase(nl_jobs_finished_total[1h]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: More than half of the jobs that finished in the last hour failed
          action: nl ps --state failed
      - alert: NlScheduleAlert
        expr: max by (schedule, kind) (nl_schedule_alert) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Schedule {{ $labels.schedule }} has an active alert: {{ $labels.kind }}"
          action: "nl schedule get {{ $labels.schedule }}"
      - alert: NlScheduleMissedRuns
        # increase() does not see the value with which a series appears on a running server.
        expr: >
          max by (schedule, reason) (
            increase(nl_schedule_missed_runs_total[1h]) > 0
            or (nl_schedule_missed_runs_total > 0
              unless nl_schedule_missed_runs_total offset 15m
              and on (instance) nl_ready offset 15m)
          )
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Runs of schedule {{ $labels.schedule }} did not start in the last hour: {{ $labels.reason }}"
          action: "nl schedule history {{ $labels.schedule }}"
      - alert: NlLeaderChanges
        expr: max(increase(nl_raft_leader_changes_total[10m])) > 5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The leader changed {{ $value }} times in ten minutes"
          action: "Check the servers for overload or network problems: nl cluster status"
      - alert: NlCertificateEnds
        expr: min by (of) (nl_certificate_ends_seconds) - time() < 60 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A node or CA certificate expires in {{ $value | humanizeDuration }}"
          action: "nl certs rotate --node NODE, or for the CA: nl certs rotate --authority"
      - alert: NlSlowDisk
        expr: nl_latency_seconds{of="log_write",quantile="0.99"} > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "p99 Raft log write latency on {{ $labels.instance }} is {{ $value }} s"
          action: Check the node's disk; every commit waits for a write on a majority of servers
      - alert: NlNotificationsFailing
        expr: max(nl_notification_receivers_failing) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Notifications to {{ $value }} receivers are not being delivered"
          action: "nl status shows the cause; check the receiver with nl notify test URL"
