// Package portblock reserves loopback ports for test and benchmark servers that start later, or that are killed and
// restarted.
//
// It is safe for concurrent use, and all of it is in block.go. Invariant:
//
//	I1  No two holders get the same block, even in different processes.
package portblock
