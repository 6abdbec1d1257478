// Package memory provides a source that reads a slice and a sink that collects a job's output. Both are meant for tests
// and small demonstrations in a single process.
//
// A [Collector] is safe for concurrent use. Writers take its mutex once per batch, not per record. The package starts
// no goroutines.
//
// Reading order: source.go, collector.go. Invariants:
//
//	I1  The records of one Prepare become visible atomically at their Commit, and only once, however often they
//	    are committed.
//	I2  Records that were written but never committed never appear in Committed.
package memory
