package database

import (
	"cmp"
	"context"
	"database/sql"
	"strings"
	"sync/atomic"

	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// spelling is how PostgreSQL spells a table and its columns. It folds names that are not quoted to lower case, and Flink does not quote:
// a column userId of a Flink table is the column userid.
type spelling struct {
	table string // as it was given
	known atomic.Pointer[catalogNames]
}

type catalogNames struct {
	table   string // quoted
	columns map[string]bool
}

// FoldNames lets the DB find a table of PostgreSQL and its columns also as if their names were not quoted. An exact match goes first.
// Call it before any other method. It takes effect within Again, which asks the server once.
func (d *DB) FoldNames(table string) {
	if d.syntax.foldsNames() {
		d.syntax.spelling = &spelling{table: table}
	}
}

// learn asks the catalog. If that knows nothing, names stay as they were given, and the statement that follows says what is wrong.
func (s *spelling) learn(ctx context.Context, db *sql.DB) error {
	if s == nil || s.known.Load() != nil {
		return nil
	}
	names := &catalogNames{columns: map[string]bool{}}
	err := names.read(ctx, db, s.table)
	if err != nil && (dbserver.Temporary(err) || ctx.Err() != nil) {
		return err
	}
	s.known.Store(names)
	return nil
}

func (n *catalogNames) read(ctx context.Context, db *sql.DB, table string) error {
	query := "SELECT attrelid::regclass::text, attname FROM pg_attribute WHERE attrelid = COALESCE(to_regclass($1), to_regclass($2))"
	args := []any{postgresSQL.quote(table), table}
	if isSubquery(table) {
		query, args = "SELECT * FROM "+table+" LIMIT 0", nil
	}
	rows, err := db.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	var columns []string
	if isSubquery(table) {
		columns, err = rows.Columns()
	}
	for err == nil && rows.Next() {
		columns = append(columns, "")
		err = rows.Scan(&n.table, &columns[len(columns)-1])
	}
	for _, c := range columns {
		n.columns[c] = true
	}
	return cmp.Or(err, rows.Err())
}

func (s *spelling) names() catalogNames {
	if s == nil || s.known.Load() == nil {
		return catalogNames{}
	}
	return *s.known.Load()
}

// column is the name that the table has for a column.
func (n catalogNames) column(name string) string {
	for _, as := range []string{name, strings.ToLower(name), strings.Trim(name, `"`)} {
		if n.columns[as] {
			return as
		}
	}
	return name
}
