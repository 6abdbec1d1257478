// Package report writes metrics in the formats of other tools, and reads the options of reporters.
//
// Reading order: reporter.go (options, and how a reporter is made), filter.go (which metrics each reporter gets),
// prometheus.go (the text format, with the names of Flink's reporter), lines.go (Graphite, StatsD and InfluxDB),
// otel.go (the options of OpenTelemetry reporters) and otelenv.go (the OTEL_* variables).
//
// The OTLP exporters are in package export, because they link gRPC. Importing that package registers them here.
//
// The node calls the reporters. A Reporter works synchronously, within the deadline of the call's context.
package report
