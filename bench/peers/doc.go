// Package peers implements the core patterns of stream processing in isolation, on Weir and as plain loops, so that
// other engines can be compared pattern by pattern. PATTERNS.md specifies the records, patterns and results.
//
// Reading order: record.go (the input), jobs.go (the patterns on Weir), loops.go (the same without an engine), run.go
// (the requests). The directories jet and timely implement the patterns on Hazelcast Jet and timely dataflow; those for
// Apache Flink are in bench/flink.
//
// bench/versus starts cmd, which answers one request at a time. Jobs run on the engine's goroutines, and loops on the
// caller's.
package peers
