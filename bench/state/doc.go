// Command state measures the backends pebble and runs: against Get and Set on a plain Pebble database, against the heap, and
// against their memory budget. `make bench-state` runs it. flink.py compares both with Flink, on a SQL job.
//
// Read main.go (flags and the table), then cases.go (what is measured) and counters.go (the stores that are compared).
//
//	I1  Each case runs in a process of its own, so that its resident memory is its own.
//	I2  Each case checks the sum of its counters: a store that loses an update has no figure.
package main
