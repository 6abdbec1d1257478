// Package export sends metrics and traces to an OpenTelemetry collector, with the SDK and the official OTLP exporters.
//
// Importing it enables the reporters of kind otel. node.Main does, unless it is built with the tag weir_lean. A binary
// without it does not link gRPC.
//
// Reading order: otlp.go (a reporter), connect.go (options of the exporters), metrics.go (families become gauges and
// sums), spans.go (the engine's finished spans are replayed through the SDK), user.go (spans of users' functions),
// batch.go (requests, and what counts as dropped). aliases.go has the names that moved to package report.
//
// The node calls each reporter on its own goroutine. A call does its work, retries included, within the deadline of its
// context. Records never pay for the SDK: the engine keeps its own counters and spans, which are converted here.
//
//	I1  Whatever does not arrive is counted in a report.DroppedError.
//	I2  No error quotes the value of a header.
package export
