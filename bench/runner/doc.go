// Package runner holds the code that benchmark runners share. A runner is a process that answers requests, one JSON
// line each, with the duration and results of a run. bench/versus drives runners written in Go and other languages.
//
// Reading order: protocol.go (requests and responses), engine.go (one run), source.go and times.go (a job's events),
// sink.go, hash.go and histogram.go (summarizing its rows).
//
// Jobs run on the engine's goroutines, and everything else on the caller's. Invariants:
//
//	I1  An event depends only on its number and the request.
//	I2  Result counts only what a checkpoint has committed, so it is correct after failures too.
package runner
