// Package storetest has what the tests of the connectors for MongoDB, Redis and Cassandra share.
//
// Reading order: checks.go, jobs.go (SQL scripts), subtask.go (one reader or writer, driven by the test), speed.go
// (benchmarks). The package runs on the test's goroutine.
package storetest
