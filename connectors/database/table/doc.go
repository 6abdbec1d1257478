// Package table registers the SQL connectors postgres-cdc and mysql-cdc.
//
// A table's options configure a source of package database, whose changes are converted to batches of SQL rows. Several
// tables can share one source, which reads the log once and divides the changes among their readers. A catalog presents
// all tables of a database in that form.
//
// Read options.go, cdc.go and rows.go, and then shared.go, which reads several tables through one replication slot.
// sourcetypes.go finds collations and enums, and typewatch.go notices when they change.
// The planner runs it through package connector. docs/reference/options.md lists the options.
package table
