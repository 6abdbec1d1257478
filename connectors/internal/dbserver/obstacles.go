package dbserver

import (
	"errors"
	"slices"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// TimedOutOnLock reports whether a statement has waited too long for the lock of a table or a row.
func TimedOutOnLock(err error) bool {
	pg, ok := errors.AsType[*pgconn.PgError](err)
	return ok && pg.Code == "55P03" || IsMySQLError(err, LockTimeout)
}

// LacksPrivilege reports whether the user may not run a statement on its schema, table or columns.
func LacksPrivilege(err error) bool {
	const tableDenied = 1142
	if my, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return slices.Contains([]uint16{DatabaseDenied, tableDenied, ColumnDenied}, my.Number)
	}
	pg, ok := errors.AsType[*pgconn.PgError](err)
	return ok && pg.Code == "42501"
}
