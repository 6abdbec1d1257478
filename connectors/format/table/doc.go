// Package table registers the SQL formats json, json-registry, csv and raw, and the change events in JSON.
//
// Read format.go, then registry.go and jsonschema.go.
// The planner runs it through package connector. docs/reference/options.md lists the options.
package table
