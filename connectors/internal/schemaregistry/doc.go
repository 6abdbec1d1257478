// Package schemaregistry is the client of a schema registry with Confluent's API, for formats and the Kafka catalog.
//
// Read client.go, whose calls block for at most ten seconds each, then cache.go. Invariant:
//
//	I1  An error is format.Unavailable unless it is the registry's verdict on a schema or a subject.
package schemaregistry
