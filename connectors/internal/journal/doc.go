// Package journal is the sink of a pipeline for servers that cannot hide writes until a checkpoint completes: relational databases,
// ClickHouse and Elasticsearch. It records the rows and schema changes of each checkpoint as a list of steps, and applies those once the
// checkpoint is complete. So a replay of the source never meets a target that has the later schema.
//
//	batches ──> writer and planner ── steps, in a checkpoint ──> committer ──> Store
//
// A [Step] is one change of one table. The writer buffers rows into steps, and the planner adds those that create,
// alter or replace a target. The committer applies them through the connector's [Store], where it also records its
// progress. The steps of a locked or forbidden table wait in a queue there, so that the other tables continue.
//
// Read in this order: store.go (what a connector provides), step.go, shape.go, sink.go, planner.go (targets to steps), writer.go
// (steps to committables), bufferedkeys.go, progress.go, committer.go, queue.go, postpone.go, pace.go, values.go, rounding.go and text.go.
//
// Who runs it: one subtask calls the writer, and its helper goroutine the committer. Each has a Store of its own.
//
//	I1  The steps of a target, and those with the same table name, are applied in order, and only after their checkpoint has completed.
//	I2  The store's progress record says which steps are applied. A step that changes a table's definition is recorded before any
//	    other follows, so only it can be repeated.
//	I3  A stopped target gets no step until a new copy begins. It keeps its rows until that copy is complete.
//	I4  Memory does not grow with the rows of a checkpoint: steps beyond a budget wait in the store.
//	I5  The rows that wait after the oldest pending commit are bounded: they slow the source, and in the end fail the job. Those of
//	    failed attempts are deleted.
//	I6  A step changes only what the source has changed. Other columns, types, defaults and indexes of a table stay, as do other tables.
//	I7  The steps of a locked or forbidden target wait in a queue in the store. While there is a queue, the engine keeps a commit pending.
package journal
