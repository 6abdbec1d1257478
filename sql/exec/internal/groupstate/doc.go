// Package groupstate has what GROUP BY and window aggregation share.
//
// table.go opens and snapshots a table of accumulators, and converts it if the query's aggregates have changed. results.go
// emits the final results of groups in batches. windowbuffer.go is a write buffer for windows that may end before the next
// checkpoint, and so never need keyed state. valuetree.go lets a large accumulator keep its values in pages.
//
// A group is the accumulators of one key, held as an unsafe.Pointer to memory that an accum.Aggregator has laid out. A key is
// packed: its columns are encoded in one string (package rowdata). A window is due at the watermark that fires it.
//
// Everything runs on the subtask's goroutine.
package groupstate
