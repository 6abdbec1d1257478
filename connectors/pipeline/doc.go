// Package pipeline runs the pipeline files of Flink CDC: it copies many tables of a database to a sink, and follows their changes.
//
// [Parse] reads a file, and [Pipeline.Job] returns its job. The command "weir run pipeline.yaml" does both.
//
//	source ── events ──> converter ── batches ──> sink ──> targets
//
// Parse looks the types of the source and the sink up in a registry, and checks the file against the keys that they
// declare. The source emits rows and schema changes in one stream, with values as text. The converter maps their types,
// applies the transforms, and finds the targets by the routes. It emits the batches of package replica, each with rows
// of one table. The sink writes those to tables or topics. docs/internals/pipelines.md has the design.
//
// Reading order: pipeline.go, file.go (the YAML), keys.go and registry.go (declared keys, and the types of sources and sinks),
// settings.go, source.go, snapshot.go and sink.go, route.go, transform.go, types.go, mapping.go, convert.go (the operator that turns the
// source's events into batches) with rows.go, evaluate.go, order.go and owners.go (the keys of merged tables), the sinks values.go,
// stores.go, iceberg.go and kafka.go with messages.go, changes.go, topics.go, outages.go and origin.go, check.go.
//
// [RegisterSink], in external.go, adds a sink from another module; package target has its types.
//
// For a running job: status.go reads its checkpoints, renames.go has renamed tables copied, and verify.go compares the source with the
// targets, through verify_read.go and checksums.go. resync.go replaces the targets of a job that has lost its position.
//
// Invariants:
//
//	I1  A key is honoured, or else refused or reported as ignored, with its name and line.
//	I2  No error contains the value of a secret, and Parse resolves no reference to one.
package pipeline
