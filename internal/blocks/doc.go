// Package blocks stores rows of any type in an array of blocks, which are copied on write while a snapshot reads them.
// The tables of package state, and timers, are built on it.
//
// Reading order: cells.go, array.go. A subtask's goroutine owns an Array; one other goroutine may read a Frozen.
// Invariant:
//
//	I1  The content of a Frozen never changes. Its creator increments held first, and decrements it after reading.
package blocks
