package database

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
)

// mysqlDialect is the dialect of MySQL and MariaDB.
type mysqlDialect struct{}

func (mysqlDialect) identifier(name string) string {
	return "`" + strings.ReplaceAll(name, "`", "``") + "`"
}

func (mysqlDialect) holder(int) string { return "?" }

// argument converts an Instant to the session's time zone, in which the server reads every timestamp.
func (mysqlDialect) argument(_ int, v any) (place string, arg any) {
	if t, ok := v.(Instant); ok {
		return "CONVERT_TZ(?, '+00:00', @@session.time_zone)", t.UTC()
	} else if r, ok := v.(rezoned); ok {
		return r.expression, r.value
	}
	return "?", v
}

func (mysqlDialect) exact(column string) string {
	return "CONVERT(" + column + " USING utf8mb4) COLLATE utf8mb4_bin"
}

func (mysqlDialect) uncached(args []any) []any                  { return args }
func (mysqlDialect) stabilize(context.Context, *sql.Conn) error { return nil }
func (mysqlDialect) foldsNames() bool                           { return false }
func (mysqlDialect) insertIfAbsent(into string) string          { return "INSERT IGNORE INTO " + into }

func (mysqlDialect) onConflict(t *table) string {
	sets := append(t.keyAssignments(), t.assignments("%s = VALUES(%[1]s)")...)
	if len(sets) == 0 {
		sets = []string{fmt.Sprintf("%s = %[1]s", t.syntax.names(t.keyNames()[:1]))}
	}
	return "ON DUPLICATE KEY UPDATE " + strings.Join(sets, ", ")
}
