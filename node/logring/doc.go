// Package logring keeps the most recent log lines of a process in memory, for the logs command. Ring provides a
// slog.Handler that wraps another one.
//
// Reading order: ring.go (storing and querying lines), handler.go (formatting records). A Ring is safe for concurrent
// use. The logging goroutine formats its line before it takes the lock. Invariants:
//
//	I1  The stored lines never exceed the size passed to New. The oldest are dropped first.
//	I2  Lines are numbered consecutively. A caller that asks for the lines after a number learns how many of them
//	    were dropped.
//	I3  The wrapped handler gets the same records as it would without the ring.
package logring
