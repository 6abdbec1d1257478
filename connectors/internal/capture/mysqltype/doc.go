// Package mysqltype describes the columns of MySQL and MariaDB, and converts their values in the binary log to text.
//
// Checkpoints store a Layout for each table. Read columns.go, and then spatial.go.
//
//	I1  A value has the same text whether a query or the log has delivered it.
package mysqltype
