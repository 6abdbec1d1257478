package jdbc

import (
	"context"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/sql/types"
)

// A delete in a table without a key scans the table, so one statement deletes as many rows as it can.

// maxDeleteArguments is below what the protocols of PostgreSQL and MySQL allow.
const maxDeleteArguments = 60_000

// deleteEqual deletes one equal row for each of rows, which it overwrites.
func (s *store) deleteEqual(ctx context.Context, step *journal.Step, rows [][]any) error {
	compared, remove := step.Compared(), s.deleteInPostgres
	for i, row := range rows {
		rows[i] = make([]any, len(compared))
		for c, at := range compared {
			rows[i][c] = row[at]
		}
	}
	if s.db.IsMySQL() {
		remove = s.deleteInMySQL
	}
	return remove(ctx, step, rows)
}

// deleteSome executes a statement that is to delete so many rows.
func (s *store) deleteSome(ctx context.Context, step *journal.Step, rows int, statement string, args []any) error {
	result, err := s.tx.ExecContext(ctx, statement, args...)
	if err != nil {
		return err
	}
	n, err := result.RowsAffected()
	if err == nil && n < int64(rows) {
		return step.Missing()
	}
	return err
}

func (s *store) deleteInPostgres(ctx context.Context, step *journal.Step, rows [][]any) error {
	columns, err := s.columns(ctx, step.Table)
	if err != nil {
		return err
	}
	table, err := s.relationOf(ctx, s.tx, step.Table)
	if err != nil {
		return err
	}
	var declared []string
	for _, name := range step.Names(step.Compared()) {
		if indexOf(columns, name) < 0 {
			return journal.Refusef("it has no column %s", name)
		}
		declared = append(declared, columns[indexOf(columns, name)].Type)
	}
	most := maxDeleteArguments / len(declared)
	for part := range slices.Chunk(rows, most) {
		size := min(most, 1<<bits.Len(uint(len(part)-1))) // there are few sizes, because the connection keeps each statement prepared
		padding := slices.Concat(part[:size-len(part)]...)
		args := slices.Concat(slices.Concat(part...), padding, []any{len(part)})
		if err := s.deleteSome(ctx, step, len(part), s.postgresDelete(step, table, declared, size), args); err != nil {
			return err
		}
	}
	return nil
}

// postgresDelete takes n rows, and then how many of them to delete. It compares their texts, because not every type has an equality.
func (s *store) postgresDelete(step *journal.Step, table relation, declared []string, n int) string {
	var rows, columns []string
	for i := range n {
		places := make([]string, len(declared))
		for c := range places {
			places[c] = s.place(i*len(declared)+c+1, declared[c])
		}
		rows = append(rows, fmt.Sprintf("(%d, ROW(%s)::text)", i, strings.Join(places, ", ")))
	}
	for _, name := range step.Names(step.Compared()) {
		columns = append(columns, "t."+s.db.Names(name))
	}
	return fmt.Sprintf(`DELETE FROM %s WHERE (tableoid, ctid) IN (SELECT part, place FROM (
		SELECT t.tableoid AS part, t.ctid AS place, d.n, row_number() OVER (PARTITION BY d.k) AS i FROM %[1]s t
		JOIN (SELECT k, count(*) AS n FROM (VALUES %s) v(at, k) WHERE at < %s GROUP BY k) d ON d.k = ROW(%s)::text) found WHERE i <= n)`,
		table.only(), strings.Join(rows, ", "), s.place(n*len(declared)+1, "int"), strings.Join(columns, ", "))
}

// deleteInMySQL groups the distinct rows by their NULLs, which IN cannot find, and by how often each is deleted.
func (s *store) deleteInMySQL(ctx context.Context, step *journal.Step, rows [][]any) error {
	copies, texts := map[string]int{}, make([]string, len(rows))
	for i, row := range rows {
		texts[i] = fmt.Sprintf("%#v", row)
		copies[texts[i]]++
	}
	groups, counts := map[string][][]any{}, map[string]int{}
	for i, row := range rows {
		if copies[texts[i]] == 0 {
			continue
		}
		key := fmt.Sprint(copies[texts[i]])
		for c, v := range row {
			if v == nil {
				key += fmt.Sprint(" ", c)
			}
		}
		groups[key], counts[key], copies[texts[i]] = append(groups[key], row), copies[texts[i]], 0
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		for part := range slices.Chunk(groups[key], maxDeleteArguments/len(rows[0])) {
			if err := s.deleteCopies(ctx, step, part, counts[key]); err != nil {
				return err
			}
		}
	}
	return nil
}

// deleteFanOut is the number of parts into which deleteCopies divides rows that one statement cannot delete.
const deleteFanOut = 8

// deleteCopies deletes so many copies of each of some distinct rows with the same NULLs. MySQL has no address of a row, so one statement
// can delete several of them only if the table has no further copy of any.
func (s *store) deleteCopies(ctx context.Context, step *journal.Step, rows [][]any, copies int) error {
	from, compared, args := s.mysqlEqual(step, rows)
	var found int
	if len(rows) > 2 {
		query := "SELECT IFNULL(MAX(n), 0) FROM (SELECT COUNT(*) AS n " + from + " GROUP BY " + compared + ") counted"
		if err := s.tx.QueryRowContext(ctx, query, args...).Scan(&found); err != nil {
			return err
		}
	}
	if len(rows) == 1 || len(rows) > 2 && found <= copies {
		return s.deleteSome(ctx, step, copies*len(rows), fmt.Sprint("DELETE ", from, " LIMIT ", copies*len(rows)), args)
	}
	for part := range slices.Chunk(rows, (len(rows)+deleteFanOut-1)/deleteFanOut) {
		if err := s.deleteCopies(ctx, step, part, copies); err != nil {
			return err
		}
	}
	return nil
}

// mysqlEqual returns the clauses FROM and WHERE for some rows with the same NULLs, and the expressions that are compared with args.
func (s *store) mysqlEqual(step *journal.Step, rows [][]any) (from, compared string, args []any) {
	var conditions, columns, places []string
	for c, at := range step.Compared() {
		name, place := s.db.Names(step.Fields[at].Name), "?"
		switch t := step.Fields[at].Type; {
		case rows[0][c] == nil:
			conditions = append(conditions, name+" <=> NULL")
			continue
		case s.storesText(t), journal.IsText(t): // a collation takes different strings for equal
			name, place = "CAST(CONVERT("+name+" USING utf8mb4) AS BINARY)", "CAST(? AS BINARY)"
		case t.Kind == types.Time: // MySQL would first read the parameter as a DATETIME, in which 01:02:03 is a day of 2001
			place = "CAST(CAST(? AS CHAR) AS TIME(6))"
		case t.IsBytes():
			place = "CAST(? AS BINARY)"
		case t.Kind == types.Decimal, t.IsTemporal(): // a string would be compared as a double, or as a string
			place = "CAST(? AS " + s.typeOf(&step.Shape, at) + ")"
		}
		columns, places = append(columns, name), append(places, place)
	}
	compared = strings.Join(columns, ", ")
	if columns != nil {
		row := "(" + strings.Join(places, ", ") + ")"
		conditions = append(conditions, "("+compared+") IN ("+row+strings.Repeat(", "+row, len(rows)-1)+")")
	}
	args = slices.DeleteFunc(slices.Concat(rows...), func(v any) bool { return v == nil })
	return "FROM " + s.quoted(step.Table) + " WHERE " + strings.Join(conditions, " AND "), compared, args
}
