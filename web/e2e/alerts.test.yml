# For promtool: a healthy job raises no alert, and one that goes wrong in every way raises all.
rule_files: [../../docs/alerts.yml]
tests:
  - name: healthy
    interval: 1m
    input_series:
      - {series: weir_leading, values: 1x30}
      - {series: flink_jobmanager_job_downtime, values: 0x30}
      - {series: flink_jobmanager_job_numRestarts, values: 9x30}
      - {series: flink_jobmanager_job_numberOfFailedCheckpoints, values: 0+1x30}
      - {series: flink_jobmanager_job_numberOfCompletedCheckpoints, values: 0+6x30}
      - {series: flink_taskmanager_job_task_currentInputWatermark, values: 1+60000x30}
      - {series: flink_taskmanager_job_task_busyTimeMsPerSecond, values: 700x30}
      - {series: weir_dropped_metrics, values: 5x30}
      - {series: flink_jobmanager_job_numberOfInProgressCheckpoints, values: 1x30}
      - {series: flink_jobmanager_job_uptime, values: 1+60000x30}
      - {series: flink_jobmanager_job_lastCheckpointCompletedTimestamp, values: 0+60000x30}
      - {series: weir_jobmanager_job_last_fallback_timestamp, values: 0x30}
      - {series: weir_jobmanager_job_undeleted_checkpoints, values: 0x30}
      - {series: weir_jobmanager_job_stopped_tables, values: 0x30}
      - {series: weir_jobmanager_job_lag, values: 25000x30} # slow commits that succeed, and pauses between records
      - {series: 'weir_jobmanager_job_problem{cause="sink_blocked"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="watermark_held"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="none"}', values: 0x30}
      - {series: 'weir_jobmanager_table_health{status="healthy"}', values: 1x30}
      - {series: 'weir_jobmanager_lost_nodes', values: 0x30}
      - {series: weir_jobmanager_job_retained_log_bytes, values: 50000000x30}
      - {series: weir_disk_available_bytes, values: 50x30}
      - {series: weir_disk_total_bytes, values: 100x30}
      - {series: flink_taskmanager_job_task_operator_sourceIdleTime, values: 500x30}
      - {series: flink_taskmanager_job_task_operator_numLateRecordsDropped, values: 7x30}
      - {series: 'flink_taskmanager_job_task_currentInputWatermark{task_name="other"}', values: 9223372036854775807x30}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 30m, exp_samples: []}
  - name: all is wrong
    interval: 1m
    input_series:
      - {series: weir_leading, values: 1x5} # the only node is gone
      - {series: flink_jobmanager_job_downtime, values: 0+60000x30}
      - {series: flink_jobmanager_job_numRestarts, values: 0+1x30}
      - {series: flink_jobmanager_job_numberOfFailedCheckpoints, values: 0+1x30}
      - {series: flink_jobmanager_job_numberOfCompletedCheckpoints, values: 6x30}
      - {series: flink_taskmanager_job_task_currentInputWatermark, values: 1x30}
      - {series: flink_taskmanager_job_task_busyTimeMsPerSecond, values: 1000x30}
      - {series: weir_dropped_metrics, values: 0+5x30}
      - {series: flink_jobmanager_job_numberOfInProgressCheckpoints, values: 1x30}
      - {series: flink_jobmanager_job_uptime, values: 1+60000x30}
      - {series: flink_jobmanager_job_lastCheckpointCompletedTimestamp, values: 1x30}
      - {series: weir_jobmanager_job_last_fallback_timestamp, values: 60000x30}
      - {series: weir_jobmanager_job_undeleted_checkpoints, values: 0+6x30}
      - {series: weir_jobmanager_job_stopped_tables, values: 1x30}
      - {series: weir_jobmanager_job_lag, values: 0+60000x30}
      - {series: 'weir_jobmanager_job_problem{cause="job_failed"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="change_failed"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="change_rolled_back"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="change_stuck"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="source_unreachable"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="source_blocked"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="source_unchecked"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="sink_failing"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="sink_blocked"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="lagging"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="skew"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="busy_neighbour"}', values: 1x30}
      - {series: 'weir_jobmanager_job_problem{cause="watermark_held",job_name="other"}', values: 1x30}
      - {series: 'weir_jobmanager_table_health{status="failed"}', values: 1x30}
      - {series: 'weir_jobmanager_table_problem{cause="table_stale"}', values: 1x30}
      - {series: 'weir_jobmanager_job_lag{job_name="other"}', values: 0+60000x30}
      - {series: 'weir_jobmanager_lost_nodes', values: 1x30}
      - {series: weir_jobmanager_job_retained_log_bytes, values: 0+1000000000x30}
      - {series: weir_disk_available_bytes, values: 1x30}
      - {series: weir_disk_total_bytes, values: 100x30}
      - {series: flink_taskmanager_job_task_operator_sourceIdleTime, values: 0+60000x30}
      - {series: flink_taskmanager_job_task_operator_numLateRecordsDropped, values: 0+7x30}
      - {series: 'flink_taskmanager_job_task_currentInputWatermark{task_name="other"}', values: 253402300799000x30}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 32}]}
  - name: an election does not interrupt an alert
    interval: 15s
    input_series:
      - {series: 'weir_jobmanager_job_problem{cause="sink_failing",instance="a"}', values: 1x38 stale}
      - {series: 'weir_jobmanager_job_problem{cause="sink_failing",instance="b"}', values: _x41 1x40}
    promql_expr_test:
      - expr: sum(count_over_time(ALERTS{alertname="WeirSinkFails", alertstate="firing"}[9m30s]))
        eval_time: 15m
        exp_samples: [{labels: '{}', value: 10}]
  - name: the alert of a fallback ends after a day
    interval: 1m
    input_series:
      - {series: weir_leading, values: 1x1500}
      - {series: weir_jobmanager_job_last_fallback_timestamp, values: 60000x1500}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="WeirOutputMayBeDuplicated"})', eval_time: 24h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: ALERTS, eval_time: 24h5m, exp_samples: []}
