package database

import (
	"cmp"
	"context"
	"database/sql"
)

// ColumnInfo describes a column as the server's catalog has it.
type ColumnInfo struct {
	Name string
	// Type is in lower case and has its modifiers, as in "numeric(8,2)", "integer[]" or "int(10) unsigned".
	Type    string
	NotNull bool
	// KeyPosition is the column's place in the primary key, from 1; 0 if it is not part of it.
	KeyPosition int
	Comment     string
}

// catalogQueries ask a server what it contains. columns takes a schema and a table, and returns the fields of ColumnInfo.
type catalogQueries struct{ databases, tables, columns string }

func (postgresDialect) catalogQueries() catalogQueries {
	return catalogQueries{
		databases: "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate",
		tables: `SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
			WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname <> 'information_schema' AND nspname !~ '^pg_'`,
		columns: `SELECT attname, CASE typtype WHEN 'd' THEN format_type(typbasetype, typtypmod) ELSE format_type(atttypid, atttypmod) END ||
				repeat('[]', attndims - 1), attnotnull,
				COALESCE((SELECT array_position(conkey, attnum) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'), 0),
				COALESCE(col_description(c.oid, attnum), '')
			FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_type t ON t.oid = atttypid
			WHERE nspname = $1 AND relname = $2 AND relkind IN ('r', 'p', 'v', 'm', 'f') AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
	}
}

func (mysqlDialect) catalogQueries() catalogQueries {
	return catalogQueries{
		databases: `SELECT schema_name FROM information_schema.schemata
			WHERE schema_name NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys') OR schema_name = DATABASE()`,
		tables: "SELECT '', table_name FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type <> 'SEQUENCE'",
		columns: `SELECT c.column_name, LOWER(column_type), is_nullable = 'NO', IFNULL(seq_in_index, 0), column_comment
			FROM information_schema.columns c LEFT JOIN information_schema.statistics s ON s.table_schema = IFNULL(NULLIF(?, ''), DATABASE())
				AND s.table_name = ? AND BINARY s.table_name = BINARY c.table_name AND s.column_name = c.column_name
				AND index_name = 'PRIMARY'
			WHERE c.table_schema = IFNULL(NULLIF(?, ''), DATABASE()) AND c.table_name = ? ORDER BY ordinal_position`,
	}
}

// Databases returns the names of the server's databases, without templates and system databases.
func (d *DB) Databases(ctx context.Context) ([]string, error) {
	return catalogRows(ctx, d, "list the databases", d.syntax.catalogQueries().databases, func(name *string) []any { return []any{name} })
}

// Tables returns the tables and views of the connection's database, without those of the system.
func (d *DB) Tables(ctx context.Context) ([]TableName, error) {
	return catalogRows(ctx, d, "list the tables", d.syntax.catalogQueries().tables, func(t *TableName) []any {
		return []any{&t.Schema, &t.Name}
	})
}

// Describe returns the columns of a table or view; none if it does not exist.
func (d *DB) Describe(ctx context.Context, t TableName) ([]ColumnInfo, error) {
	args := []any{t.Schema, t.Name}
	if d.IsMySQL() { // its placeholders have no numbers
		args = append(args, args...)
	}
	return catalogRows(ctx, d, "describe "+t.Name, d.syntax.catalogQueries().columns, func(c *ColumnInfo) []any {
		return []any{&c.Name, &c.Type, &c.NotNull, &c.KeyPosition, &c.Comment}
	}, args...)
}

// catalogRows returns the rows of a query. targets returns the places for the columns of one.
func catalogRows[T any](ctx context.Context, d *DB, what, query string, targets func(*T) []any, args ...any) (all []T, err error) {
	read := func(ctx context.Context) (err error) {
		var rows *sql.Rows
		if rows, err = d.QueryContext(ctx, query, args...); err != nil {
			return err
		}
		defer rows.Close()
		for all = nil; err == nil && rows.Next(); {
			var v T
			err = rows.Scan(targets(&v)...)
			all = append(all, v)
		}
		return cmp.Or(err, rows.Err())
	}
	err = d.Again(ctx, what, func(ctx context.Context) error { return d.InTime(ctx, 0, read) })
	return all, err
}
