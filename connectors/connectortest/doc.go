// Package connectortest drives connectors through their contract as the engine would, with restores and crashes at every
// step, and compares what comes out. A connector is done when it passes VerifySource or VerifySink.
//
// Read in this order: source.go, sink.go; then outage.go and link.go, for a server that is slow, fails and comes back.
//
// Who runs it: tests, on one goroutine. A Link has goroutines, which end with the test.
package connectortest
