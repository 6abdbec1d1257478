// Package launch starts child processes that end with their parent, for programs that run whole clusters on one
// machine.
//
// Reading order: process.go, resident.go (a process's memory use). One goroutine of the Launcher starts processes, and
// one per process waits for it to exit. Invariant:
//
//	I1  Signals go only to processes that this package started.
package launch
