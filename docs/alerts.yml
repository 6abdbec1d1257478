# Alert rules for Prometheus. Names are those of Flink's reporter: rules that you have go on working beside these.
# The metrics problem, health and lag are the judgement that weir why prints. Their rules drop the labels of the leader and look back a
# minute, so that an election does not end an alert. Thresholds of time are written as MINUTES * 60, which make drills scales.
groups:
  - name: weir
    rules:
      - alert: WeirHasNoLeader
        expr: absent(weir_leading == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No node leads. Jobs go on, but nothing restarts them, and no checkpoint completes.
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#there-is-no-leader
      - alert: WeirJobDoesNotRun
        expr: flink_jobmanager_job_downtime / 1000 > 1 * 60
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} has not run for more than a minute.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-job-does-not-run
      - alert: WeirJobRestartsAgainAndAgain
        expr: increase(flink_jobmanager_job_numRestarts[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} was restarted {{ $value | humanize }} times in 10 minutes.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-job-keeps-failing
      - alert: WeirCheckpointsFail
        expr: increase(flink_jobmanager_job_numberOfFailedCheckpoints[10m]) > 2 and increase(flink_jobmanager_job_numberOfCompletedCheckpoints[10m]) == 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} completes no checkpoints: after a failure it would go far back.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#checkpoints-do-not-complete
      - alert: WeirCheckpointIsOverdue # raise the 10 minutes if your checkpoint interval is longer
        expr: >-
          flink_jobmanager_job_numberOfInProgressCheckpoints > 0
          and (time() - flink_jobmanager_job_lastCheckpointCompletedTimestamp / 1000 > 10 * 60) and flink_jobmanager_job_uptime > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} waits for a checkpoint, and commits no output meanwhile. Check the checkpoint store.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#checkpoints-do-not-complete
      - alert: WeirOutputMayBeDuplicated # for a day
        expr: weir_jobmanager_job_last_fallback_timestamp > 0 and time() - weir_jobmanager_job_last_fallback_timestamp / 1000 < 1440 * 60
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} went back past a damaged checkpoint, so output that it had committed may be there twice.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#output-may-be-duplicated
      - alert: WeirPipelineHasStoppedTables
        expr: weir_jobmanager_job_stopped_tables > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} no longer copies {{ $value }} of its tables, so their targets are out of date.'
          do: weir pipeline status {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-pipeline-has-stopped-tables
      - alert: WeirSlotRetainsMuchLog # keep the 10 GB well below max_slot_wal_keep_size and the server's free disk
        expr: max without (instance, host) (max_over_time(weir_jobmanager_job_retained_log_bytes[1m])) > 10e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: PostgreSQL keeps {{ $value | humanize }}B of log for the replication slot of {{ $labels.job_name }}.
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-slot-retains-much-log
      - alert: WeirCannotDeleteCheckpoints
        expr: weir_jobmanager_job_undeleted_checkpoints > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The store refuses to delete {{ $value }} old checkpoints of {{ $labels.job_name }}, and grows.
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#checkpoints-cannot-be-deleted
      - alert: WeirDiskIsFull
        expr: weir_disk_available_bytes / weir_disk_total_bytes < 0.05
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of the {{ $labels.directory }} directory of {{ $labels.instance }} has {{ $value | humanizePercentage }} left.
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-disk-is-full
      - alert: WeirSourceIsSilent
        expr: min by (job_name, operator_name) (flink_taskmanager_job_task_operator_sourceIdleTime) / 1000 > 15 * 60
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.operator_name }} of {{ $labels.job_name }} has read nothing for {{ $value | humanizeDuration }}.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-source-is-silent
      - alert: WeirWatermarkIsInTheFuture # the watermark of an input that has ended is above 9.2e18
        expr: max by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark < 9.2e18) / 1000 - time() > 10 * 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The watermark of {{ $labels.task_name }} of {{ $labels.job_name }} is in the future, so correct records are late.
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#the-watermark-is-in-the-future
      - alert: WeirDropsLateRecords
        expr: sum by (job_name, operator_name) (increase(flink_taskmanager_job_task_operator_numLateRecordsDropped[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.operator_name }} of {{ $labels.job_name }} has dropped {{ $value | humanize }} late records in 5 minutes.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#records-are-late
      - alert: WeirEventTimeStands
        expr: >-
          time() - min by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark > 0 < 9e15) / 1000 > 15 * 60
          and time() - min by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark > 0 < 9e15) / 1000 < 2.6e6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.task_name }} of {{ $labels.job_name }} is {{ $value | humanizeDuration }} behind the clock.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#the-watermark-is-stalled
      - alert: WeirStepIsAtItsLimit
        expr: avg by (job_name, task_name) (flink_taskmanager_job_task_busyTimeMsPerSecond) > 950
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.task_name }} of {{ $labels.job_name }} is busy all the time. If others wait for it, give the job more parallelism.'
          do: weir why {{ $labels.job_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-job-lags
      - alert: WeirReporterDropsMetrics
        expr: increase(weir_dropped_metrics[5m]) > 0 or increase(weir_dropped_traces[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A reporter of {{ $labels.instance }} cannot send. The node's log says why.
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-reporter-drops-metrics
      - alert: WeirJobHasFailed
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="job_failed"}[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} has failed, and nothing has replaced it.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-job-has-failed
      - alert: WeirChangeHasFailed
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="change_failed"}[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} is down after a change: no version of it runs.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-change-has-failed
      - alert: WeirChangeWasRolledBack # for an hour
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="change_rolled_back"}[1m])) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} runs its old version, because the new one has failed.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-change-has-failed
      - alert: WeirChangeIsStuck # raise the 10m if your savepoints take longer
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="change_stuck"}[1m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: A change of {{ $labels.job_name }} does not finish.
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-change-is-stuck
      - alert: WeirSourceIsUnreachable
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="source_unreachable"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} cannot reach the server of a source.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-source-cannot-be-read
      - alert: WeirSourceIsBlocked
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="source_blocked"}[1m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} waits for a lock or a transaction on its source.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-source-cannot-be-read
      - alert: WeirSourceCannotCheckTypes
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="source_unchecked"}[1m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} cannot check whether collations and enums have changed at its source.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-source-cannot-be-read
      - alert: WeirSinkFails
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="sink_failing"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} cannot write to its target.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-sink-does-not-commit
      - alert: WeirSinkIsBlocked
        expr: >-
          max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="sink_blocked"}[1m])) > 0
          and max without (instance, host) (max_over_time(weir_jobmanager_job_lag[1m])) / 1000 > 5 * 60
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} waits for a commit at its target.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-sink-does-not-commit
      - alert: WeirJobLags
        expr: >-
          max without (instance, host) (max_over_time(weir_jobmanager_job_lag[1m])) / 1000 > 15 * 60
          and max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="lagging"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The oldest input of {{ $labels.job_name }} that readers cannot see is {{ $value | humanizeDuration }} old.
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-job-lags
      - alert: WeirInputHoldsWatermark # also before the first watermark
        expr: >-
          max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="watermark_held"}[1m])) > 0
          and max without (instance, host) (max_over_time(weir_jobmanager_job_lag[1m])) / 1000 > 15 * 60
          unless on (job_name) ALERTS{alertname="WeirEventTimeStands", alertstate="firing"}
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} emits no results, because an input holds back its watermark.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#the-watermark-is-stalled
      - alert: WeirKeyIsHot
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="skew"}[1m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} is slowed down by one subtask that gets most of the records.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-key-is-hot
      - alert: WeirJobWaitsForCPU
        expr: max without (instance, host, cause) (max_over_time(weir_jobmanager_job_problem{cause="busy_neighbour"}[1m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} waits for cores that another job uses.'
          do: weir why {{ $labels.job_id }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-job-waits-for-cpu
      - alert: WeirTableHasFailed
        expr: max without (instance, host, status) (max_over_time(weir_jobmanager_table_health{status="failed"}[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: The materialized table {{ $labels.table_name }} has failed.
          do: weir why {{ $labels.table_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-table-has-failed
      - alert: WeirTableIsStale
        expr: >-
          max without (instance, host, cause)
          (max_over_time(weir_jobmanager_table_problem{cause=~"table_stale|table_unreadable|refresh_failing"}[1m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The materialized table {{ $labels.table_name }} is not being refreshed.
          do: weir why {{ $labels.table_name }}
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-table-is-stale
      - alert: WeirNodeIsDown # for 15 minutes
        expr: max without (instance, host) (max_over_time(weir_jobmanager_lost_nodes[1m])) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} of the nodes no longer respond.'
          do: weir members
          runbook_url: https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#a-node-is-down
