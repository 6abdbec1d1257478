package jdbc

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/sql/types"
)

// argument converts a value of a pipeline for the driver.
func (s *store) argument(f *types.Field, v types.Value) (any, error) {
	t := f.Type
	if v == nil {
		return nil, nil
	}
	x, isFloat := v.(float64)
	switch infinite := journal.Infinity(t, v) != 0; {
	case s.storesText(t):
		return journal.Text(t, v), nil
	case s.db.IsMySQL() && (infinite || isFloat && (math.IsNaN(x) || math.IsInf(x, 0))):
		return nil, journal.Refusef("column %s has the value %s, which MySQL cannot store; replace it by a projection", f.Name,
			journal.Text(t, v))
	case infinite, s.db.IsMySQL() && t.IsTemporal(): // MySQL's driver would send the first day of the year 1 as the zero date
		return journal.Text(t, v), nil
	case t.Kind == types.Date, t.IsTimestamp(): // the session is in UTC
		return withEra(journal.Text(t, v)), nil
	}
	return toDriver(t, v), nil
}

// place returns the placeholder of argument n, which has a type.
func (s *store) place(n int, declared string) string {
	if s.db.IsMySQL() {
		return "?"
	}
	return s.db.Place(n) + "::" + declared
}

func (s *store) write(ctx context.Context, step *journal.Step) (err error) {
	key := batchKey{step.Target, step.Table}
	b := s.batches[key]
	if b == nil {
		columns, err := s.columns(ctx, step.Table)
		if err != nil {
			return err
		}
		b = &batch{Batch: s.db.NewBatch(s.quoted(step.Table), step.Names(nil), step.Key), declared: map[string]string{}}
		for _, c := range columns {
			b.declared[c.Name] = c.Type
		}
		if b.folded, err = s.foldedKey(ctx, step, b.declared); err != nil {
			return err
		}
	}
	delete(s.batches, key) // after an error it may have rows
	if err := step.CheckRounding(b.declared); err != nil {
		return err
	}
	var deleted [][]any // of a table without a key
	for _, row := range step.Rows {
		values := make([]any, len(row.Values))
		for i, v := range row.Values {
			if values[i], err = s.argument(&step.Fields[i], v); err != nil {
				return err
			}
		}
		if row.Deletes && len(step.Key) == 0 {
			deleted = append(deleted, values)
		} else {
			b.Add(values, row.Deletes)
		}
	}
	if len(deleted) > 0 && step.DeletesFirst() {
		if err := s.deleteEqual(ctx, step, deleted); err != nil {
			return err
		}
		deleted = nil
	}
	if err := s.guardFolded(ctx, step, b, func() error {
		return s.db.InTime(ctx, b.Len(), func(ctx context.Context) error { return b.WriteIn(ctx, s.tx) })
	}); err != nil {
		return err
	}
	s.batches[key] = b
	if len(deleted) == 0 {
		return nil
	}
	return s.deleteEqual(ctx, step, deleted)
}

// Limits of one statement that deletes rows by their values.
const maxDeleteArguments, maxDeleteRows = 60_000, 1000

// deleteEqual deletes one equal row for each of rows.
func (s *store) deleteEqual(ctx context.Context, step *journal.Step, rows [][]any) error {
	compared := step.Compared()
	var declared []string
	statement, most := s.mysqlDelete, 1
	if !s.db.IsMySQL() {
		columns, err := s.columns(ctx, step.Table)
		if err != nil {
			return err
		}
		for _, name := range step.Names(compared) {
			if indexOf(columns, name) < 0 {
				return journal.Refusef("it has no column %s", name)
			}
			declared = append(declared, columns[indexOf(columns, name)].Type)
		}
		statement = func(step *journal.Step, n int) string { return s.postgresDelete(step, declared, n) }
		most = min(maxDeleteRows, maxDeleteArguments/len(compared))
	}
	for part := range slices.Chunk(rows, most) {
		var args []any
		for _, row := range part {
			for _, at := range compared {
				args = append(args, row[at])
			}
		}
		result, err := s.tx.ExecContext(ctx, statement(step, len(part)), args...)
		if err != nil {
			return err
		}
		n, err := result.RowsAffected()
		if err == nil && n < int64(len(part)) {
			err = step.Missing()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// postgresDelete deletes n rows in one scan. It compares their texts, because not every type has an equality.
func (s *store) postgresDelete(step *journal.Step, declared []string, n int) string {
	var rows, columns []string
	for i := range n {
		places := make([]string, len(declared))
		for c := range places {
			places[c] = s.place(i*len(declared)+c+1, declared[c])
		}
		rows = append(rows, "(ROW("+strings.Join(places, ", ")+")::text)")
	}
	for _, name := range step.Names(step.Compared()) {
		columns = append(columns, "t."+s.db.Names(name))
	}
	return fmt.Sprintf(`DELETE FROM %s WHERE (tableoid, ctid) IN (SELECT part, place FROM (
		SELECT t.tableoid AS part, t.ctid AS place, d.n, row_number() OVER (PARTITION BY d.k) AS i FROM %[1]s t
		JOIN (SELECT k, count(*) AS n FROM (VALUES %s) v(k) GROUP BY k) d ON d.k = ROW(%s)::text) found WHERE i <= n)`,
		s.quoted(step.Table), strings.Join(rows, ", "), strings.Join(columns, ", "))
}

// mysqlDelete deletes one row.
func (s *store) mysqlDelete(step *journal.Step, _ int) string {
	var conditions []string
	for _, at := range step.Compared() {
		switch name, t := s.db.Names(step.Fields[at].Name), step.Fields[at].Type; {
		case s.storesText(t), journal.IsText(t): // a collation takes different strings for equal
			conditions = append(conditions, "CAST(CONVERT("+name+" USING utf8mb4) AS BINARY) <=> CAST(? AS BINARY)")
		case t.IsBytes():
			conditions = append(conditions, name+" <=> CAST(? AS BINARY)")
		case t.Kind == types.Decimal, t.IsTemporal(): // a string would be compared as a double, or as a string
			conditions = append(conditions, name+" <=> CAST(? AS "+s.typeOf(step, at)+")")
		default:
			conditions = append(conditions, name+" <=> ?")
		}
	}
	return "DELETE FROM " + s.quoted(step.Table) + " WHERE " + strings.Join(conditions, " AND ") + " LIMIT 1"
}
