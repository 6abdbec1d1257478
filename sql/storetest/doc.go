// Package storetest has what the tests of connectors for external stores share. It is not part of the public API.
//
// Reading order: checks.go, query.go, jobs.go and session.go (SQL), subtask.go (one reader or writer, driven by the test),
// speed.go (benchmarks), bundle.go (the connectors that each test has). The package runs on the test's goroutine.
package storetest
