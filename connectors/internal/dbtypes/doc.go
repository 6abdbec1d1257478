// Package dbtypes maps the column types of PostgreSQL, MySQL and MariaDB to those of SQL, for the JDBC catalog and for pipelines.
//
// table.go has the mappings, with the reason wherever the two differ. dbtypes.go looks a type up.
//
//	I1  Released results do not change: checkpoints and existing targets have them.
package dbtypes
