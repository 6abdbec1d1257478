# Flink's client does not start without this file.
parallelism.default: 1
