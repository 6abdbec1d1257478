package database

// Denies reports whether err is MySQL's answer to a statement for which the user lacks a privilege on a database or a table.
func (d *DB) Denies(err error) bool {
	const tableDenied = 1142
	return isMySQLError(err, errDatabaseDenied) || isMySQLError(err, tableDenied)
}
