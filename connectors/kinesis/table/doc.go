// Package table registers the SQL connector 'kinesis'. It accepts the options of both of Flink's Kinesis connectors.
//
// Reading order: options.go, table.go. The planner runs this code, except that a sink's subtasks compute the partition
// keys.
package table
