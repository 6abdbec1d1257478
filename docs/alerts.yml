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
          do: node why {{ $labels.job_name }}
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
      - alert: WeirEventTimeStands
        expr: >-
          time() - min by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark > 0 < 9e15) / 1000 > 900
          and time() - min by (job_name, task_name) (flink_taskmanager_job_task_currentInputWatermark > 0 < 9e15) / 1000 < 2.6e6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.task_name }} of {{ $labels.job_name }} is {{ $value | humanizeDuration }} behind the clock.'
          do: node why {{ $labels.job_name }}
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
