// Package cli implements the commands of a node binary.
//
// A command parses its flags, finds its cluster, calls the HTTP API through package web/client, and prints the answer.
// With --local, a job runs in this process instead. While a job runs, the view shows its progress. Commands are mostly
// independent: to change one, read its file and connect.go.
//
// Reading order: cli.go (the command tree), connect.go (how a command finds its cluster), run.go (running a job on a
// cluster), local.go (running one in this process), view.go and readings.go (the progress display). Commands run on the
// main goroutine. Besides that there is a signal handler, and actors send events to the view.
//
// Invariants:
//
//	I1  An invalid command line (an unknown name, conflicting flags) exits with status 2 before anything is done.
//	    A job that cannot start or fails exits with status 1. Both print an explanation to errOut.
//	I2  The error for an unknown name suggests the closest known one.
//	I3  This package knows a cluster only as a client. Package node passes in the function that starts a node.
package cli
