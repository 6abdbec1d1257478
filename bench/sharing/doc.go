// Command sharing measures a small job and a table's look-ups beside a job that saturates their node, and what fair turns cost.
//
//	make bench NAME=sharing BENCHARGS="-baseline BINARY"
//
// Read main.go, then node.go and probes.go.
//
//	I1  A latency counts only if the busy job has run without a restart. Its rate is reported beside the latency.
//	I2  Rows are sent without waiting for earlier ones, and every row must come back.
package main
