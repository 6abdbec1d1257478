name: stacked
profile: weir
flags: {send_anonymous_usage_stats: false}
models:
  stacked: {+materialized: materialized_table, +freshness_seconds: 1}
