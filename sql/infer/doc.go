// Package infer guesses the definition of a table from a sample of its data, for weir sql infer. It is not part of the
// public API. Connectors register how they are sampled.
//
// Read table.go, then sample.go and shape.go. It runs on the caller's goroutine. Invariant:
//
//	I1  The table reads every sampled record, except those that a note counts as skipped.
package infer
