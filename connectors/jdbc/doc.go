// Package jdbc reads and writes tables of PostgreSQL, MySQL and MariaDB for the SQL connector 'jdbc'. It maps batches of
// SQL values to rows; package database does the reading, writing and retrying.
//
// A [Config] names a server and a table. The source turns pushed-down filters into a WHERE clause, and decodes the rows
// of each split into batches. The sink converts batches to the driver's values, and the lookup queries rows by key.
// [Catalog] presents a server's tables to SQL, and [Tables] applies the steps of a pipeline to them.
//
// Read config.go and url.go, then value.go and array.go (the type mapping, which change data capture shares), source.go with
// where.go, sink.go, lookup.go and catalog.go. tables.go and the files tables_*.go are the sink of a pipeline.
//
// Subtasks call the readers, writers and lookups. A reader has a goroutine that waits for the database and ends with
// Close. Writers and lookups block their subtask.
//
//	I1  Rows are in the table at the latest when the next checkpoint completes. After a failure, the rows since that
//	    checkpoint are written again, which changes nothing in a table with a primary key.
package jdbc
