// Package connector shows how to write custom connectors: a source and a sink that use only the interfaces of package
// connectors.
//
// Reading order: command.go (the smallest source), gaps.go (a source of numbers, with splits), ledger.go (an
// exactly-once sink for a transactional store), connector_test.go (both driven manually with a restore in between, and
// by connectortest).
//
// The engine makes all calls, as package connectors describes. The package starts no goroutines.
package connector
