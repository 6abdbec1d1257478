// Package aggregation has the streaming GROUP BY, and the operators that count rows by key.
//
// GROUP BY (group.go) is incremental. The state of a key is its number of rows and one accumulator for each aggregate.
// A row is accumulated or retracted, and the group's old and new results are emitted as an update (changes.go). A group
// without rows is deleted.
//
// For SELECT k, SUM(v) … GROUP BY k:
//
//	input       state of a          output
//	+I (a, 3)   1 row, sum 3        +I (a, 3)
//	+I (a, 4)   2 rows, sum 7       -U (a, 3), +U (a, 7)
//	-D (a, 3)   1 row, sum 4        -U (a, 7), +U (a, 4)
//	-D (a, 4)   none                -D (a, 4)
//
// State is read once for each distinct key of a batch. With mini-batching, a key also emits only one update for a batch. If
// the key includes the end of a window, a timer emits the group once and deletes it.
//
// The variants build on that operator:
//
//   - windowed.go keeps new windows in a write buffer, so that one that ends before the next checkpoint needs no keyed state.
//   - deferred.go emits each changed group once before a barrier, for results that are read only from checkpoints.
//   - held.go does so with retractions, for a join downstream that would repeat each change many times.
//   - global.go gives a materialized table the row that an aggregation without keys has for an empty input.
//   - materialized.go stores the row of a materialized table in the entry of its group. revise.go keeps those groups for a new query.
//   - remote.go calls aggregates that run in a worker without delaying barriers. running.go makes one such call for a batch.
//
// overflow.go moves the values of a large MIN, MAX or DISTINCT to pages, so that a checkpoint writes only those that have changed.
// stamped.go adds a time to live to those, and ttlchange.go handles a restore with another one.
// paging.go has pages for PERCENTILE, FIRST_VALUE and LAST_VALUE, and backlog.go adds many values to them at once. conflicts.go tolerates
// a repeated key of JSON_OBJECTAGG until a checkpoint.
//
// setop.go is DISTINCT, INTERSECT and EXCEPT: its state is how often each input has a row. singlevalue.go fails if a scalar
// subquery has several rows for a key.
//
// Terms: a form (rowdata.Form) lists the physical types of some columns, and a packed row is their values encoded as
// one string. A parameter named rows of type []int32 selects rows of a batch by index. A window is due when the
// watermark, or the clock in processing time, reaches its last millisecond. A partial row is several input rows that
// were pre-aggregated before the exchange, and its weight is their number. Watermark and ProcessingTime return false to
// pause, for example when the output is full, and the subtask then calls them again.
//
// observe.go reports retention, traces and pending timers, and statetext.go prints stored state. The invariants of package
// exec apply.
package aggregation
