// Package savepoint reads, makes and changes savepoints without a cluster, as Flink's State Processor API does.
//
// Open an existing savepoint, or begin a New one. Read its states, Fill others, drop or rename some, and Write the result to a new directory. A job
// starts from that directory as from any savepoint, with either state backend and at any parallelism.
//
// An operator is named by the UID of its step. A state is named as its function declares it; `node inspect` lists the names of all others.
//
// Read in this order: savepoint.go, read.go, fill.go, write.go. docs/SAVEPOINTS.md describes the files.
//
// It runs on the caller's goroutine. A Savepoint is not safe for concurrent use.
//
//	I1  The savepoint that was opened is never changed.
//	I2  The manifest is written last, so a directory that Write did not finish is no savepoint.
package savepoint
