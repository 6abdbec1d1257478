package database

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// postgresDialect is the dialect of PostgreSQL.
type postgresDialect struct{}

func (postgresDialect) identifier(name string) string {
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

func (postgresDialect) holder(n int) string { return "$" + strconv.Itoa(n) }

// argument passes numbers and times as text, which fits a column of any type. The driver would refuse a number for a text column.
func (d postgresDialect) argument(n int, v any) (place string, arg any) {
	switch x := v.(type) {
	case Instant:
		return d.argument(n, x.Time)
	case time.Time: // for a text column the driver would use Go's own format
		if x.Year() >= 1 && x.Year() <= 9999 {
			v = strings.TrimSuffix(strings.TrimSuffix(x.Format("2006-01-02 15:04:05.999999-07:00:00"), ":00"), ":00")
		}
	case int64:
		v = strconv.FormatInt(x, 10)
	case float64:
		v = strconv.FormatFloat(x, 'f', -1, 64)
	case bool:
		v = strconv.FormatBool(x)
	}
	return d.holder(n), v
}

// uncached avoids the driver's statement cache, which would keep the types that the columns had before an ALTER TABLE.
func (postgresDialect) uncached(args []any) []any {
	return append([]any{pgx.QueryExecModeDescribeExec}, args...)
}

// stabilize turns off synchronized and parallel scans. With them a scan may start in the middle of a large table.
func (postgresDialect) stabilize(ctx context.Context, c *sql.Conn) error {
	const text = "SELECT set_config(name, CASE name WHEN 'synchronize_seqscans' THEN 'off' ELSE '0' END, false) FROM pg_settings " +
		"WHERE name IN ('synchronize_seqscans', 'max_parallel_workers_per_gather')" // compatible servers may lack them
	_, err := c.ExecContext(ctx, text)
	return err
}

func (postgresDialect) foldsNames() bool { return true }

// uniqueIndexes only finds the columns that ignore case: ON CONFLICT names the index. Compatible servers may refuse the
// query.
func (postgresDialect) uniqueIndexes(ctx context.Context, db *sql.DB, t *table) (*indexes, error) {
	const text = `SELECT EXISTS (SELECT FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_collation c ON c.oid = attcollation
		WHERE attrelid = to_regclass($1) AND attname = $2 AND (NOT collisdeterministic OR 'citext' IN (typname, typbasetype::regtype::text)))`
	found := &indexes{}
	for _, name := range t.keyNames() {
		var folds bool
		err := db.QueryRowContext(ctx, text, t.syntax.quote(t.name), t.syntax.spelling.names().column(name)).Scan(&folds)
		if err != nil && (dbserver.Temporary(err) || ctx.Err() != nil) {
			return nil, err
		} else if folds {
			found.folded = append(found.folded, strings.ToLower(name))
		}
	}
	return found, nil
}

func (postgresDialect) exact(column string) string { return column + `::text COLLATE "C"` }

func (postgresDialect) onConflict(t *table) string {
	key, sets := t.syntax.names(t.keyNames()), t.assignments("%s = EXCLUDED.%[1]s")
	for _, name := range t.keyNames() {
		if t.folds(name) { // the row takes the new spelling of its key
			sets = append(sets, fmt.Sprintf("%s = EXCLUDED.%[1]s", t.syntax.names([]string{name})))
		}
	}
	if len(sets) > 0 {
		return fmt.Sprintf("ON CONFLICT (%s) DO UPDATE SET %s", key, strings.Join(sets, ", "))
	}
	return fmt.Sprintf("ON CONFLICT (%s) DO NOTHING", key)
}

func (postgresDialect) insertIfAbsent(into string) string {
	return "INSERT INTO " + into + " ON CONFLICT DO NOTHING"
}
