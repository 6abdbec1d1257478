package database

import "github.com/weirstream/weir/connectors/internal/dbserver"

// Denies reports whether err is MySQL's answer to a statement for which the user lacks a privilege on a database or a table.
func (d *DB) Denies(err error) bool {
	const tableDenied = 1142
	return dbserver.IsMySQLError(err, dbserver.DatabaseDenied) || dbserver.IsMySQLError(err, tableDenied)
}
