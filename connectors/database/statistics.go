package database

import (
	"cmp"
	"context"
	"fmt"
	"strings"
)

// TableStatistics are a server's own estimates for a table, as of its last ANALYZE.
type TableStatistics struct {
	Rows int64
	// Distinct and Nulls have the numbers of different values and of nulls for some columns, by their names in lower case.
	Distinct, Nulls map[string]int64
}

// The queries return the rows of a table with each column, its distinct values and its nulls.
const (
	// A table that was never analyzed has reltuples = -1. A negative n_distinct is a share of the rows.
	postgresStatistics = `SELECT CASE WHEN reltuples < 0 THEN pg_relation_size(c.oid) / 100 ELSE reltuples END::bigint, COALESCE(attname, ''),
			COALESCE(CASE WHEN n_distinct < 0 THEN -n_distinct * reltuples ELSE n_distinct END, 0)::bigint,
			COALESCE(null_frac * reltuples, 0)::bigint
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN pg_stats ON schemaname = nspname AND tablename = relname
		WHERE c.oid = COALESCE(to_regclass($1), to_regclass($2)) AND (relkind IN ('r', 'm') OR reltuples > 0)`
	// MySQL knows the distinct values of the first column of each index.
	mysqlStatistics = `SELECT table_rows, IFNULL(column_name, ''), IFNULL(cardinality, 0), 0
		FROM information_schema.tables t LEFT JOIN information_schema.statistics s
			ON s.table_schema = t.table_schema AND s.table_name = t.table_name AND seq_in_index = 1
		WHERE t.table_schema = IFNULL(NULLIF(?, ''), DATABASE()) AND t.table_name = ? AND table_rows IS NOT NULL`
)

// Statistics asks the server's catalog about a table, whose name may be qualified. It does not retry, and does not read the
// table. Views and subqueries have none.
func (d *DB) Statistics(ctx context.Context, table string) (TableStatistics, error) {
	s := TableStatistics{Distinct: map[string]int64{}, Nulls: map[string]int64{}}
	if isSubquery(table) {
		return s, fmt.Errorf("the subquery %s has no statistics", table)
	}
	query, args := postgresStatistics, []any{postgresSQL.quote(table), table}
	if d.IsMySQL() {
		name := strings.ReplaceAll(table, "`", "")
		query, args = mysqlStatistics, []any{"", name}
		if schema, name, qualified := strings.Cut(name, "."); qualified {
			args = []any{schema, name}
		}
	}
	rows, err := d.QueryContext(ctx, query, args...)
	if err != nil {
		return s, err
	}
	defer rows.Close()
	for err == nil && rows.Next() {
		var column string
		var distinct, nulls int64
		err = rows.Scan(&s.Rows, &column, &distinct, &nulls)
		s.Distinct[strings.ToLower(column)], s.Nulls[strings.ToLower(column)] = distinct, nulls
	}
	if err = cmp.Or(err, rows.Err()); err == nil && len(s.Distinct) == 0 {
		err = fmt.Errorf("the server has no statistics for %s", table)
	}
	return s, err
}
