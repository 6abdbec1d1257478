// Package print provides a sink that prints one line per record, for inspecting a job's output. Delivery is at least
// once.
//
// Each subtask has its own writer. The writers share the output under a mutex, which they take once per batch of
// complete lines. The package starts no goroutines, and all of it is in print.go. Invariant:
//
//	I1  Output of different writers is never mixed within a line.
package print
