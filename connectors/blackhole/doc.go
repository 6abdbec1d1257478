// Package blackhole provides a sink that counts and discards its records, for benchmarks.
//
// Each subtask has its own writer. The package starts no goroutines, and all of it is in blackhole.go. Invariant:
//
//	I1  Count never decreases, and is exact once the writers are flushed.
package blackhole
