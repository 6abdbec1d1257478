// Package groupstate has what GROUP BY and window aggregation share.
//
// table.go opens and snapshots a table of accumulators, and converts it if the query's aggregates have changed. results.go
// emits the final results of groups in batches. windowbuffer.go is a write buffer for windows that may end before the next
// checkpoint, and so never need keyed state.
//
// Everything runs on the subtask's goroutine.
package groupstate
