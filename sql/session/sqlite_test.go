package session_test

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	_ "modernc.org/sqlite" // what results are compared with

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// querier makes random queries that mean the same to SQLite. Columns are BIGINT or STRING, and all of them may be null.
type querier struct {
	*rand.Rand
	aliases int
	// global says that a part of the query is an aggregate without GROUP BY: a stream has no row of it before there is something to count.
	global bool
}

type kind bool

const (
	integer kind = false
	text    kind = true
)

// source is something that a query reads: its columns are called c0, c1 and so on behind the alias.
type source struct {
	alias string
	kinds []kind
}

func (s source) columns(k kind) (names []string) {
	for i, is := range s.kinds {
		if is == k {
			names = append(names, fmt.Sprintf("%s.c%d", s.alias, i))
		}
	}
	return names
}

func (q *querier) pick(from ...string) string { return from[q.IntN(len(from))] }

func (q *querier) alias() string {
	q.aliases++
	return fmt.Sprintf("s%d", q.aliases)
}

// value makes an expression of a kind over the columns in sight.
func (q *querier) value(k kind, in []source, depth int) string {
	var columns []string
	for _, s := range in {
		columns = append(columns, s.columns(k)...)
	}
	if depth == 0 || q.IntN(3) == 0 {
		if len(columns) > 0 && q.IntN(5) > 0 {
			return q.pick(columns...)
		}
		if k == text {
			return q.pick("'a'", "'b'", "'ab'", "''")
		}
		return fmt.Sprint(q.IntN(7) - 2)
	}
	x, y := q.value(k, in, depth-1), q.value(k, in, depth-1)
	c := q.condition(in, depth-1)
	both := []string{
		"COALESCE(" + x + ", " + y + ")", "NULLIF(" + x + ", " + y + ")", "CASE WHEN " + c + " THEN " + x + " ELSE " + y + " END", "CASE WHEN " + c + " THEN " + x + " END",
	}
	if k == text {
		return q.pick(append(both, "UPPER("+x+")", "("+x+" || "+y+")", "REPLACE("+x+", 'a', 'xy')", "SUBSTR("+x+", 2)", "TRIM("+x+")")...)
	}
	return q.pick(append(both, "("+x+" + "+y+")", "("+x+" - "+y+")", "("+x+" * 3)", "("+x+" / 2)", "("+x+" % 3)", "ABS("+x+")", "(- "+x+")",
		"CASE WHEN "+c+" THEN 1 WHEN NOT "+c+" THEN 0 END")...)
}

// condition makes one, which may be neither true nor false.
func (q *querier) condition(in []source, depth int) string {
	k := kind(q.IntN(2) == 0)
	x, y := q.value(k, in, depth), q.value(k, in, depth)
	if depth > 0 && q.IntN(3) == 0 {
		return "(" + q.condition(in, depth-1) + q.pick(" AND ", " OR ") + q.condition(in, depth-1) + ")"
	}
	switch q.IntN(6) {
	case 0:
		return "(" + x + q.pick(" IS NULL", " IS NOT NULL") + ")"
	case 1:
		return "(" + x + " IN (" + y + ", " + q.value(k, in, 0) + "))"
	case 2:
		return "(" + x + q.pick(" BETWEEN ", " NOT BETWEEN ") + y + " AND " + q.value(k, in, 0) + ")"
	case 3:
		return "(NOT (" + x + " = " + y + "))"
	}
	return "(" + x + q.pick(" = ", " <> ", " < ", " <= ", " > ", " >= ") + y + ")"
}

// from makes what stands behind FROM: a table, a query, or a join.
func (q *querier) from(depth int) (string, []source) {
	one := func() (string, source) {
		a := q.alias()
		if depth == 0 || q.IntN(3) == 0 {
			return q.pick("t", "u") + " AS " + a, source{a, []kind{integer, text, integer}}
		}
		inner, kinds := q.query(depth - 1)
		return "(" + inner + ") AS " + a, source{a, kinds}
	}
	l, ls := one()
	if q.IntN(2) == 0 {
		return l, []source{ls}
	}
	r, rs := one()
	both := []source{ls, rs}
	on := q.condition(both, 0)
	k := kind(q.IntN(2) == 0)
	if a, b := ls.columns(k), rs.columns(k); len(a) > 0 && len(b) > 0 {
		on = q.pick(a...) + " = " + q.pick(b...) + q.pick("", " AND "+on)
	}
	return l + q.pick(" JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN ") + r + " ON " + on, both
}

// query makes a whole query.
func (q *querier) query(depth int) (string, []kind) {
	if depth > 0 && q.IntN(5) == 0 {
		kinds := q.kinds()
		op := q.pick(" UNION ALL ", " UNION ", " INTERSECT ", " EXCEPT ")
		return q.selects(depth-1, kinds) + op + q.selects(depth-1, kinds), kinds
	}
	kinds := q.kinds()
	return q.selects(depth, kinds), kinds
}

func (q *querier) kinds() []kind {
	kinds := make([]kind, 1+q.IntN(3))
	for i := range kinds {
		kinds[i] = q.IntN(3) == 0
	}
	return kinds
}

func (q *querier) selects(depth int, kinds []kind) string {
	from, in := q.from(depth)
	if q.IntN(2) == 0 {
		from += " WHERE " + q.where(in, depth)
	}
	switch q.IntN(3) {
	case 0:
		return q.groups(from, in, kinds)
	case 1:
		if k := in[0].kinds; depth > 0 && len(in) == 1 && len(k) > 0 {
			return q.over(from, in, kinds)
		}
	}
	items := make([]string, len(kinds))
	for i, k := range kinds {
		items[i] = fmt.Sprintf("%s AS c%d", q.value(k, in, 2), i)
		if k == integer && depth > 0 && q.IntN(4) == 0 {
			is := q.member(in)
			items[i] = fmt.Sprintf("CASE WHEN %s THEN 1 WHEN NOT (%[1]s) THEN 0 END AS c%d", is, i)
		}
	}
	return "SELECT " + q.pick("", "", "DISTINCT ") + strings.Join(items, ", ") + " FROM " + from
}

// where makes a condition, some of them over other queries.
func (q *querier) where(in []source, depth int) string {
	if depth == 0 || q.IntN(3) > 0 {
		return q.condition(in, 2)
	}
	return q.member(in)
}

// member makes a condition that asks whether a table has a row.
func (q *querier) member(in []source) string {
	if q.IntN(2) == 0 && len(in[0].columns(integer)) > 0 {
		return q.correlated(in[0])
	}
	a, k := q.alias(), kind(q.IntN(2) == 0)
	of := source{a, []kind{integer, text, integer}}
	column, table := q.pick(of.columns(k)...), q.pick("t", "u")+" AS "+a
	if q.IntN(2) == 0 {
		return q.value(k, in, 1) + q.pick(" IN ", " NOT IN ") + "(SELECT " + column + " FROM " + table + " WHERE " + q.condition([]source{of}, 1) + ")"
	}
	from := " FROM " + table + " WHERE " + q.pick(column, "COALESCE("+column+", "+q.value(k, nil, 0)+")") + q.pick(" = ", " = ", " < ", " <> ") + q.value(k, in, 0)
	if q.IntN(2) == 0 {
		q.global = q.global || !strings.Contains(from[strings.LastIndex(from, " "):], ".") // it names no outer column
		return q.value(integer, in, 0) + " < (SELECT " + q.pick("COUNT(*) - 2", "MAX("+a+".c0)", "COALESCE(SUM("+a+".c2), 1)") + from + ")"
	}
	return q.pick("", "NOT ") + "EXISTS (SELECT 1" + from + ")"
}

// aggregate makes a call for each group.
func (q *querier) aggregate(k kind, in []source) string {
	x := q.value(k, in, 1)
	if k == text {
		return q.pick("MIN", "MAX") + "(" + x + ")"
	}
	call := q.pick("SUM("+x+")", "COUNT("+x+")", "COUNT(*)", "MIN("+x+")", "MAX("+x+")", "COUNT(DISTINCT "+x+")", "SUM(DISTINCT "+x+")")
	if q.IntN(4) == 0 {
		call += " FILTER (WHERE " + q.condition(in, 0) + ")"
	}
	return call
}

func (q *querier) groups(from string, in []source, kinds []kind) string {
	items, keys := make([]string, len(kinds)), []string{}
	for i, k := range kinds {
		if columns := slices.Concat(in[0].columns(k), in[len(in)-1].columns(k)); i == 0 && len(columns) > 0 && q.IntN(4) > 0 {
			keys = append(keys, q.pick(columns...))
			items[i] = fmt.Sprintf("%s AS c%d", keys[0], i)
			continue
		}
		items[i] = fmt.Sprintf("%s AS c%d", q.aggregate(k, in), i)
	}
	out := "SELECT " + strings.Join(items, ", ") + " FROM " + from
	if len(keys) == 0 {
		q.global = true
		return out
	}
	out += " GROUP BY " + strings.Join(keys, ", ")
	if q.IntN(3) == 0 {
		out += " HAVING " + q.aggregate(integer, in) + q.pick(" > 0", " IS NOT NULL", " <> 2")
	}
	return out
}

// over makes calls with OVER. Their order is that of all columns, so that rows that change places are equal.
func (q *querier) over(from string, in []source, kinds []kind) string {
	var all []string
	for i := range in[0].kinds {
		all = append(all, fmt.Sprintf("%s.c%d", in[0].alias, i))
	}
	window := "(PARTITION BY " + q.pick(all...) + " ORDER BY " + strings.Join(all, ", ")
	items := make([]string, len(kinds))
	for i, k := range kinds {
		x := q.value(k, in, 0)
		switch {
		case k == text:
			items[i] = x
		case q.IntN(2) == 0:
			items[i] = q.pick("ROW_NUMBER()", "RANK()", "DENSE_RANK()") + " OVER " + window + ")"
		default:
			items[i] = q.pick("SUM", "COUNT", "MIN", "MAX") + "(" + x + ") OVER " + window + q.pick("", " ROWS BETWEEN 2 PRECEDING AND CURRENT ROW") + ")"
		}
		items[i] += fmt.Sprintf(" AS c%d", i)
	}
	return "SELECT " + strings.Join(items, ", ") + " FROM " + from
}

// values makes the rows of a table as VALUES.
func (q *querier) values(n int) string {
	rows := make([]string, n)
	for i := range rows {
		var row []string
		for _, k := range []kind{integer, text, integer} {
			v := q.value(k, nil, 0)
			if q.IntN(5) == 0 {
				v = "NULL"
			}
			row = append(row, "CAST("+v+" AS "+map[kind]string{integer: "BIGINT", text: "VARCHAR"}[k]+")")
		}
		rows[i] = "(" + strings.Join(row, ", ") + ")"
	}
	return "VALUES " + strings.Join(rows, ", ")
}

// lite is the rows that SQLite gives for a query, written as results.Collected does, and sorted.
func lite(db *sql.DB, query string) ([]string, error) {
	rows, err := db.Query(query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	var lines []string
	for rows.Next() {
		row, to := make([]any, len(columns)), make([]any, len(columns))
		for i := range row {
			to[i] = &row[i]
		}
		if err := rows.Scan(to...); err != nil {
			return nil, err
		}
		fields := make([]string, len(row))
		for i, v := range row {
			switch v := v.(type) {
			case nil:
				fields[i] = fmt.Sprintf("%q:null", columns[i])
			case string:
				fields[i] = fmt.Sprintf("%q:%q", columns[i], v)
			default:
				fields[i] = fmt.Sprintf("%q:%v", columns[i], v)
			}
		}
		lines = append(lines, "{"+strings.Join(fields, ",")+"}")
	}
	slices.Sort(lines)
	return lines, rows.Err()
}

// seeds is how many databases are made; a seed makes the same one each time.
var seeds = flag.Uint64("seeds", 4, "random databases whose queries are compared with SQLite")

// TestSQLite compares random queries over bounded tables with SQLite, as batch jobs and as streams.
func TestSQLite(t *testing.T) {
	compareWithSQLite(t, func(q *querier) string {
		text, _ := q.query(2)
		return text
	})
}

func compareWithSQLite(t *testing.T, next func(q *querier) string) {
	t.Helper()
	const queries = 25
	for seed := range *seeds {
		if testing.Short() && seed > 0 {
			break
		}
		q := &querier{Rand: rand.New(rand.NewPCG(seed, 2))}
		db, err := sql.Open("sqlite", ":memory:")
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		db.SetMaxOpenConns(1) // each has a memory of its own
		var got results.Collected
		s := session.New(session.Config{
			Store: catalog.NewMemory(), Engine: engine{t}, Output: func(session.Settings, bool) (results.Output, error) { return &got, nil },
		})
		for _, name := range []string{"t", "u"} {
			rows := q.values(6 + q.IntN(6))
			if _, err := db.Exec("CREATE TABLE " + name + " (c0 BIGINT, c1 TEXT, c2 BIGINT); INSERT INTO " + name + " " + rows); err != nil {
				t.Fatal(err)
			}
			if err := s.Run(context.Background(), "CREATE VIEW "+name+" (c0, c1, c2) AS "+rows); err != nil {
				t.Fatal(err)
			}
		}
		for range queries {
			q.global = false
			both := next(q)
			text := dialects.ReplaceAllString(both, "$1")
			want, err := lite(db, dialects.ReplaceAllString(both, "$2"))
			if err != nil {
				t.Fatalf("seed %d: SQLite: %v\n%s", seed, err, text)
			}
			for _, mode := range []string{"batch", "streaming"} {
				if q.global && mode == "streaming" {
					continue
				}
				if err := s.Run(context.Background(), "SET 'execution.runtime-mode' = '"+mode+"'; "+text); err != nil {
					t.Errorf("seed %d, %s: %v\n%s", seed, mode, err, text)
				} else if lines := got.Lines(false); !slices.Equal(lines, want) {
					t.Errorf("seed %d, %s: %s\n got %s\nwant %s", seed, mode, text, lines, want)
				}
				if mode == "batch" {
					err := s.Run(context.Background(), "EXPLAIN CHANGELOG_MODE "+text)
					if plan := strings.Join(got.Lines(false), "\n"); err != nil || !strings.Contains(plan, "[I]") || strings.Contains(plan, "[I,") {
						t.Errorf("seed %d: an operator of a batch job retracts rows: %v\n%s\n%s", seed, err, text, plan)
					}
					if !testing.Short() {
						compareVariants(t, s, &got, text, want, variants(q.aliases))
					}
				}
			}
		}
	}
}
