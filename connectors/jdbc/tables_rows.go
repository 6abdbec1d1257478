package jdbc

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/sql/types"
)

// argument converts a value of a pipeline for the driver.
func (s *store) argument(f *types.Field, v types.Value) (any, error) {
	if v == nil || f.Type.Kind == types.Varchar || f.Type.IsWhole() {
		return v, nil
	}
	t := f.Type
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

// withIntervals calls work while PostgreSQL parses the intervals of a step correctly, whichever IntervalStyle has printed them. Only
// sql_standard applies the sign of "-1 2:00:00" to the hours too, and the other styles print all signs.
func (s *store) withIntervals(ctx context.Context, step *journal.Step, work func() error) error {
	if !slices.ContainsFunc(step.Fields, func(f types.Field) bool { return strings.HasPrefix(step.Native[f.Name], "interval") }) {
		return work()
	}
	if _, err := s.execInTime(ctx, 0, "SET LOCAL IntervalStyle = sql_standard"); err != nil {
		return err
	}
	if err := work(); err != nil {
		return err
	}
	_, err := s.execInTime(ctx, 0, "SET LOCAL IntervalStyle TO DEFAULT")
	return err
}

func (s *store) write(ctx context.Context, step *journal.Step) error {
	return s.withIntervals(ctx, step, func() error { return s.writeRows(ctx, step) })
}

func (s *store) writeRows(ctx context.Context, step *journal.Step) error {
	table, err := s.relationOf(ctx, s.tx, step.Table)
	if err != nil {
		return err
	}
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
	b.SetClauses(table.child != "", len(table.identities) > 0)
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
