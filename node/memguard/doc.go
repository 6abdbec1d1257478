// Package memguard keeps one job's state from exhausting the memory of its node.
//
// A Guard compares the live heap with the node's limit. Past one threshold it warns, and asks a job to move its state
// to disk (move.go). Past another it fails the job that holds the most memory. While memory is short it keeps a file
// that names that job, so that a node which is killed before it can act does not resume the same job and die again
// and again. Before it moves or fails a job, it ends queries (queries.go).
//
// The Guard has no goroutine and reads no clock. The node calls Step at a fixed interval.
package memguard
