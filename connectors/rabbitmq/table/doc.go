// Package table registers the SQL connector 'rabbitmq'.
//
// Reading order: table.go, metadata.go. The planner runs this code, except that the subtasks of sources and sinks
// handle the metadata columns.
package table
