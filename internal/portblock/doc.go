// Package portblock reserves ports of the loopback for servers of tests and benchmarks that start later, or are killed and start again.
//
// All is in block.go. Any goroutine may call it. Invariants:
//
//	I1  No two holders have the same block, also in different processes.
package portblock
