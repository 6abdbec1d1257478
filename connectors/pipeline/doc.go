// Package pipeline runs the pipeline files of Flink CDC: it copies many tables of a database to a sink, and follows their changes.
//
// [Parse] reads a file, and [Pipeline.Job] returns its job. The command "weir run pipeline.yaml" does both.
//
// Reading order: pipeline.go, file.go (the YAML), source.go and sink.go (their keys), route.go, transform.go, types.go, convert.go (the
// operator that turns the source's events into batches), evaluate.go, the sinks values.go and kafka.go with messages.go, check.go.
// The sink for Iceberg is iceberg.WriteTables.
//
// Invariants:
//
//	I1  A key is honoured, or refused with its name and line.
//	I2  No error contains the value of a secret, and Parse resolves no reference to one.
package pipeline
