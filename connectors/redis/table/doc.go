// Package table registers the SQL connector 'redis'.
//
// Reading order: options.go, streams.go, keys.go (strings and hashes), fields.go (columns as text). The planner runs the
// constructors, and subtasks run the conversions.
package table
