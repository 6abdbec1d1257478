weir.memory.size: 3328 mb
weir.bind-host: 127.0.0.1
taskmanager.bind-host: 127.0.0.1
taskmanager.host: 127.0.0.1
rest.bind-address: 127.0.0.1
weir.control.port: 6123
taskmanager.numberOfTaskSlots: 2
parallelism.default: 2
execution.checkpointing.incremental: true
execution.checkpointing.dir: /var/checkpoints
state.backend.type: pebble
taskmanager.memory.managed.fraction: 0.4
metrics.reporter.otel.exporter.endpoint: http://127.0.0.1:4317
metrics.reporter.otel.factory.class: org.apache.flink.metrics.otel.OpenTelemetryMetricReporterFactory
metrics.reporter.otel.filter.excludes: "*:numBytes*;jobmanager"
metrics.reporter.otel.scope.variables.additional: dc:eu,stage:test

# Left out (another key takes precedence):
#   state.checkpoints.dir

# Left out (they have no value, or one that means the default):
#   jobmanager.execution.failover-strategy

# Left out (not needed, because Weir has no JVM, ZooKeeper or RocksDB, and sizes its own buffers):
#   env.java.opts.all
#   pipeline.serialization-config

# Left out (options of a job, not of nodes: set them in the job, or when it is submitted):
#   pipeline.global-job-parameters.stage
