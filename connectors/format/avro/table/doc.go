// Package table registers the SQL formats avro, avro-registry, avro-confluent and debezium-avro-confluent.
//
// Read avro.go, then registry.go.
// The planner runs it through package connector. docs/reference/options.md lists the options.
package table
