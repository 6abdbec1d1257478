// Package table registers the SQL connector filesystem, and directories as a destination of dead letters.
//
// A table is one file, or a folder that may have subfolders for partitions. Package files finds, splits and commits the
// files. The source here gives it a decoder for the table's format, and adds the columns that no file has: partitions
// and metadata. The sink encodes each row, and chooses the folder of its partition.
//
// Read options.go, filesystem.go, filesource.go and filesink.go.
// The planner runs it through package connector. docs/reference/options.md lists the options.
package table
