// Package export writes metrics and traces in the formats of other tools. prometheus.go has Prometheus' text, with the names that
// Flink's reporter gives; lines.go those of Graphite, StatsD and InfluxDB, as Flink's reporters write them; otlp.go what a collector
// of OpenTelemetry takes, over HTTP and gRPC. reporter.go makes them of settings, and filter.go chooses what each is given.
//
// Who runs it: the node. A Reporter does its work in the call, within the time of the call's context.
package export
