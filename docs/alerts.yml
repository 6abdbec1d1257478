# Alert rules for Prometheus. Names are those of Flink's reporter: rules that you have go on working beside these.
groups:
  - name: weir
    rules:
      - alert: WeirHasNoLeader
        expr: absent(weir_leading == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No node leads. Jobs go on, but nothing restarts them, and no checkpoint completes.
      - alert: WeirJobDoesNotRun
        expr: flink_jobmanager_job_downtime > 60000
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} has not run for more than a minute.'
          do: weir why {{ $labels.job_name }}
      - alert: WeirJobRestartsAgainAndAgain
        expr: increase(flink_jobmanager_job_numRestarts[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job_name }} was restarted {{ $value | humanize }} times in 10 minutes.'
      - alert: WeirCheckpointsFail
        expr: increase(flink_jobmanager_job_numberOfFailedCheckpoints[10m]) > 2 and increase(flink_jobmanager_job_numberOfCompletedCheckpoints[10m]) == 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} completes no checkpoints: after a failure it would go far back.'
      - alert: WeirCheckpointIsOverdue # raise the 600 s if your checkpoint interval is longer
        expr: >-
          flink_jobmanager_job_numberOfInProgressCheckpoints > 0
          and (time() - flink_jobmanager_job_lastCheckpointCompletedTimestamp / 1000 > 600) and flink_jobmanager_job_uptime > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} waits for a checkpoint, and commits no output meanwhile. Check the checkpoint store.'
          do: weir why {{ $labels.job_name }}
      - alert: WeirOutputMayBeDuplicated # for a day
        expr: weir_jobmanager_job_last_fallback_timestamp > 0 and time() - weir_jobmanager_job_last_fallback_timestamp / 1000 < 86400
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} went back past a damaged checkpoint, so output that it had committed may be there twice.'
          do: weir why {{ $labels.job_name }}
      - alert: WeirPipelineHasStoppedTables
        expr: weir_jobmanager_job_stopped_tables > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} no longer copies {{ $value }} of its tables, so their targets are out of date.'
          do: weir pipeline status {{ $labels.job_name }}
      - alert: WeirCommitsLag # raise the 900 s if your checkpoint interval is longer
        expr: weir_jobmanager_job_commit_lag / 1000 > 900
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The oldest record that {{ $labels.job_name }} has not committed at its target is {{ $value | humanizeDuration }} old.
          do: weir why {{ $labels.job_name }}
      - alert: WeirSinkFails
        expr: weir_jobmanager_job_sink_failing > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job_name }} cannot write to its target.'
          do: weir why {{ $labels.job_name }}
      - alert: WeirSlotRetainsMuchLog # keep the 10 GB well below max_slot_wal_keep_size and the server's free disk
        expr: weir_jobmanager_job_retained_log_bytes > 10e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: PostgreSQL keeps {{ $value | humanize }}B of log for the replication slot of {{ $labels.job_name }}.
          do: weir why {{ $labels.job_name }}
      - alert: WeirCannotDeleteCheckpoints
        expr: weir_jobmanager_job_undeleted_checkpoints > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The store refuses to delete {{ $value }} old checkpoints of {{ $labels.job_name }}, and grows.
          do: weir why {{ $labels.job_name }}
      - alert: WeirDiskIsFull
        expr: weir_disk_available_bytes / weir_disk_total_bytes < 0.05
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of the {{ $labels.directory }} directory of {{ $labels.instance }} has {{ $value | humanizePercentage }} left.
      - alert: WeirSourceIsSilent
        expr: min by (job_name, operator_name) (flink_taskmanager_job_task_operator_sourceIdleTime) / 1000 > 900
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.operator_name }} of {{ $labels.job_name }} has read nothing for {{ $value | humanizeDuration }}.'
          do: weir why {{ $labels.job_name }}
      - alert: WeirWatermarkIsInTheFuture # the watermark of an input that has ended is above 9.2e18
        expr: max by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark < 9.2e18) / 1000 - time() > 600
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The watermark of {{ $labels.task_name }} of {{ $labels.job_name }} is in the future, so correct records are late.
          do: weir why {{ $labels.job_name }}
      - alert: WeirDropsLateRecords
        expr: sum by (job_name, operator_name) (increase(flink_taskmanager_job_task_operator_numLateRecordsDropped[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.operator_name }} of {{ $labels.job_name }} has dropped {{ $value | humanize }} late records in 5 minutes.'
          do: weir why {{ $labels.job_name }}
      - alert: WeirEventTimeStands
        expr: >-
          time() - min by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark > 0 < 9e15) / 1000 > 900
          and time() - min by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark > 0 < 9e15) / 1000 < 2.6e6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.task_name }} of {{ $labels.job_name }} is {{ $value | humanizeDuration }} behind the clock.'
          do: weir why {{ $labels.job_name }}
      - alert: WeirStepIsAtItsLimit
        expr: avg by (job_name, task_name) (flink_taskmanager_job_task_busyTimeMsPerSecond) > 950
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.task_name }} of {{ $labels.job_name }} is busy all the time. If others wait for it, give the job more parallelism.'
      - alert: WeirReporterDropsMetrics
        expr: increase(weir_dropped_metrics[5m]) > 0 or increase(weir_dropped_traces[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A reporter of {{ $labels.instance }} cannot send. The node's log says why.
