// Command connectors measures formats and the Kafka connector against their libraries alone, in CPU time per record: make bench-connectors.
//
// Read in this order: main.go (how is measured), formats.go, kafka.go. The broker is the embedded one, in a child process so that its
// time does not count, or that of -brokers.
package main
