// Package table registers the SQL formats protobuf and proto-registry.
//
// Read protobuf.go, then registry.go, evolution.go and schema.go.
// The planner runs it through package connector. docs/reference/options.md lists the options.
package table
