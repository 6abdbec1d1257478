// Package auction finds the auctions with the most bids among generated events. It is query 5 of the Nexmark benchmark.
//
// Reading order: nexmark.go (the events), job.go (the job), plain.go (the same computation as a sequential loop, and
// the comparison).
//
// Build is called before the job starts, Fill by the source's subtasks, and Verify after the job ends. Invariants:
//
//	I1  An event is a pure function of the seed and its number, in integer arithmetic, so it is the same everywhere.
//	I2  Results do not depend on the parallelism or on the order of records: all ties are written.
package auction
