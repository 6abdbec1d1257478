// Package exec has the stateless operators of SQL queries, and what all SQL operators share. The record type is
// column.Batch, which the engine carries like any other record.
//
// The stateful operators are in subpackages:
//
//	join         regular, interval, window, temporal and lookup joins
//	multijoin    a chain of regular joins as one operator
//	aggregation  GROUP BY, set operations, scalar subqueries
//	window       window table functions, and aggregation over panes
//	rank         Top-N, deduplication, ORDER BY
//	over         OVER
//	match        MATCH_RECOGNIZE
//	changelog    conversion between upserts and retractions
//	clockfilter  filters on the current time
//	matview      the rows of materialized tables
//	failedrows   the retractable errors of materialized tables
//	remote       calls of functions that run in a worker process
//	batch        hash joins, hash aggregation and sorts of bounded input, which spill to disk
//
// Package opspec describes each operator, so that the planner need not import them. rowdata has the binary row format, and
// statedump prints stored state. The data structures in internal are shared by the operators alone.
//
// Reading order:
//
//   - calc.go filters and projects. guard.go evaluates the expressions of any operator: it isolates a row that fails, and
//     splits a batch whose results are too large. guardretract.go counts the errors of a materialized table.
//   - exchange.go has Out, the output of each operator, which partitions batches by key. combiner.go pre-aggregates frequent
//     keys there, largeframes.go reports the size of frames with wide rows, and vectors.go has the memory of the batches in flight.
//   - scan.go, sharedscan.go and values.go are sources.
//     scansplit.go generates the watermarks of a source. watermarkassigner.go
//     generates watermarks downstream of a source, watermarkdelay.go holds them back, and
//     watermarkclock.go takes them from the clock.
//   - sink.go enforces a table's constraints, and sinkbuffer.go compacts upserts. upsertcalc.go is a Calc for upserts.
//   - expand.go is GROUPING SETS, and unnest.go is UNNEST. retired.go keeps the UID of an operator that a plan has dropped.
//   - retention.go, description.go and trace.go are how an operator declares its state's bound, names its columns in
//     snapshots, and continues a trace. outcome.go explains a traced row without a result.
//
// Terms: the selected rows of a batch are those in Batch.Rows, which filters have left. The op of a row is Flink's RowKind.
// A kernel is a compiled expression over a batch. A rowdata.Form lists the physical type (integer, float or string) of each
// column, and a packed row or key is the binary encoding of such columns. The time that accompanies a batch is flow.MinTime
// for none. A Guard calls an operator's Compute function, again for parts of the batch if a row fails, and then its emit.
//
// A subtask's goroutine makes all calls. Kernels have scratch memory, so each subtask compiles its own when it opens.
// These invariants hold in the subpackages too:
//
//	I1  An emitted batch is valid until Emit returns: exchanges and state copy what they keep.
//	I2  UpdateBefore is treated as Delete, and UpdateAfter as Insert, because filters and exchanges separate them.
//	I3  Watermarks are the engine's own. The event time of a row is one of its columns.
//	I4  Indexes over the rows of a key are derived data. They are never encoded, and encoding never modifies a value.
package exec
