// Package table registers the SQL connector 'cassandra'.
//
// Reading order: options.go, table.go, lookup.go; convert.go and nested.go convert between CQL and SQL values. The
// planner runs the constructor, and subtasks run the conversions, once they know the types of the table's columns.
package table
