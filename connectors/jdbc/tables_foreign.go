package jdbc

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file keeps the values of foreign columns: those that others have added to a target. If a Swap must insert rows again, it first
// writes those values into the copy. In all statements, t is the table and c is its copy.

// swapping is a Swap with its table, and with the columns that the table and the copy had at its start.
type swapping struct {
	*journal.Step
	table        relation
	have, copied []database.ColumnInfo
	numbered     string // the foreign column with AUTO_INCREMENT, once foreignColumns has found one
}

// stored returns the index in have of the column of a field, or -1. In a repeated step the column may have its new name.
func (w *swapping) stored(field string) int {
	if at := indexOf(w.have, w.OldName(field)); at >= 0 {
		return at
	}
	return indexOf(w.have, field)
}

// exactText returns an expression by which values of any type and collation can be compared.
func (s *store) exactText(value string) string {
	if s.db.IsMySQL() {
		return "CAST(" + value + " AS BINARY)"
	}
	return value + `::text COLLATE "C"`
}

// holds evaluates a condition without a time limit, since it may scan a table.
func (s *store) holds(ctx context.Context, condition string, args ...any) (result bool, err error) {
	err = s.tx.QueryRowContext(ctx, "SELECT "+condition, args...).Scan(&result)
	return result, err
}

// refuseIf returns a refusal if a condition holds.
func (s *store) refuseIf(ctx context.Context, reason error, condition string, args ...any) error {
	if holds, err := s.holds(ctx, condition, args...); err != nil || !holds {
		return err
	}
	return journal.Refusef("%w", reason)
}

// checkClaimed refuses an unrequested Swap that would overwrite a foreign column with a new source column of the same name. A user may
// just have added the column to the target first, so two cases pass: each row has NULL or the same value as its row in the copy, or all
// rows have a single value that also occurs in the copy.
func (s *store) checkClaimed(ctx context.Context, w *swapping) error {
	for _, f := range w.Fields {
		if !w.Claims(f.Name) || indexOf(w.have, f.Name) < 0 || indexOf(w.have, w.OldName(f.Name)) < 0 {
			continue
		}
		condition := fmt.Sprintf(`EXISTS (SELECT 1 FROM (SELECT COUNT(*) AS n, COUNT(%[1]s) AS filled, MIN(%[1]s) AS low, MAX(%[1]s) AS high
			FROM %[2]s t) v WHERE filled > 0 AND (filled < n OR low <> high OR NOT EXISTS (SELECT 1 FROM %[3]s c WHERE %[4]s = v.low)))
			AND EXISTS (SELECT 1 FROM %[3]s)`,
			s.exactText("t."+s.db.Names(f.Name)), w.table.only(), s.quoted(w.From), s.exactText("c."+s.db.Names(f.Name)))
		if err := s.refuseIf(ctx, replica.OverwritesValues(f.Name), condition+" AND "+s.differsByKey(w, f.Name)); err != nil {
			return err
		}
	}
	return nil
}

// differsByKey returns an SQL condition that holds if some row of the table has a value in column, and the copy does not have that value
// under the same key. A row that is known to be deleted does not count.
func (s *store) differsByKey(w *swapping, column string) string {
	join, _ := s.sharedJoin(w)
	if join == "" {
		return "TRUE"
	}
	kind, name := "LEFT JOIN", s.db.Names(column)
	_, sameValues := w.KeepsKey()
	if sameValues {
		kind = "JOIN"
	}
	return fmt.Sprintf("EXISTS (SELECT 1 FROM %s t %s %s c ON %s WHERE t.%s IS NOT NULL AND (c.%[5]s IS NULL OR %s <> %s))",
		w.table.only(), kind, s.quoted(w.From), join, name, s.exactText("t."+name), s.exactText("c."+name))
}

// foreignColumns prepares the copy to receive the values of the foreign columns, and returns the names of those that
// are not generated. Afterwards the copy has all of these, filled with their defaults.
func (s *store) foreignColumns(ctx context.Context, w *swapping) (names []string, _ error) {
	prepare := s.prepareInPostgres
	if s.db.IsMySQL() {
		prepare = s.prepareInMySQL
	}
	for _, c := range w.have {
		if !w.Foreign(c.Name) {
			continue
		}
		generated, err := prepare(ctx, w, c)
		if err != nil {
			return nil, err
		}
		if !generated {
			names = append(names, c.Name)
		}
	}
	return names, nil
}

// prepareInPostgres adds the foreign column c to the copy, if the table has got it after the copy was created. An
// identity column is always created again, as a plain column that takes its numbers from the table's sequence. A
// generated column is only reported.
func (s *store) prepareInPostgres(ctx context.Context, w *swapping, c database.ColumnInfo) (generated bool, _ error) {
	const text = `SELECT is_generated = 'ALWAYS', is_identity = 'YES', CASE is_identity
			WHEN 'YES' THEN format('nextval(%L)', pg_get_serial_sequence(format('%I.%I', table_schema, table_name), column_name::text))
			ELSE COALESCE(column_default, 'NULL') END
		FROM information_schema.columns WHERE table_schema = $1 AND table_name = $2 AND column_name = $3`
	var isIdentity bool
	var initial string
	err := s.tx.QueryRowContext(ctx, text, w.Table.Database, w.Table.Table, c.Name).Scan(&generated, &isIdentity, &initial)
	if err != nil || generated || !isIdentity && indexOf(w.copied, c.Name) >= 0 {
		return generated, err
	}
	return false, s.exec(ctx, fmt.Sprintf("ALTER TABLE %s DROP COLUMN IF EXISTS %s, ADD COLUMN %[2]s %s DEFAULT %s", s.quoted(w.From),
		s.db.Names(c.Name), c.Type, initial))
}

// prepareInMySQL adds the foreign column c to the copy, if the table has got it after the copy was created. That
// includes a generated column, since the copy may replace the table. An ordinary column that the copy already has is
// reset to its default, because an interrupted Swap may have committed the values of carry.
func (s *store) prepareInMySQL(ctx context.Context, w *swapping, c database.ColumnInfo) (generated bool, _ error) {
	const text = `SELECT COALESCE(generation_expression, '') <> '', extra LIKE '%auto_increment%',
			is_nullable = 'YES' OR column_default IS NOT NULL
		FROM information_schema.columns WHERE table_schema = ? AND table_name = ? AND column_name = ?`
	var numbered, hasDefault bool
	if err := s.tx.QueryRowContext(ctx, text, w.Table.Database, w.Table.Table, c.Name).Scan(&generated, &numbered, &hasDefault); err != nil {
		return false, err
	}
	name, key := s.db.Names(c.Name), ""
	if numbered { // the server requires an index
		w.numbered, key = c.Name, ", ADD UNIQUE ("+name+")"
	}
	switch {
	case indexOf(w.copied, c.Name) < 0:
		definition, err := s.definitionOf(ctx, w.Table, c.Name)
		if err != nil {
			return false, err
		}
		return generated, s.exec(ctx, "ALTER TABLE "+s.quoted(w.From)+" ADD COLUMN "+name+" "+definition+key)
	case generated, numbered, !hasDefault:
		return generated, nil
	}
	return false, s.exec(ctx, "UPDATE "+s.quoted(w.From)+" c SET "+s.onlySetting(w, name+" = DEFAULT"))
}

// onlySetting joins assignments to columns of the copy for MySQL. It assigns the fields too, so that ON UPDATE CURRENT_TIMESTAMP does not
// fire.
func (s *store) onlySetting(w *swapping, sets ...string) string {
	for _, f := range w.Fields {
		sets = append(sets, fmt.Sprintf("%s = c.%[1]s", s.db.Names(f.Name)))
	}
	return "c." + strings.Join(sets, ", c.")
}

// sharedKey returns the fields by which the rows of the table are matched with those of the copy. It prefers the
// table's key, if the copy has all its columns. Otherwise it returns the copy's key, if the table has all of those
// columns, or else nil.
func (w *swapping) sharedKey() []string {
	old := slices.DeleteFunc(w.Names(nil), func(name string) bool { return w.stored(name) < 0 || w.have[w.stored(name)].KeyPosition == 0 })
	switch {
	case len(old) > 0 && len(old) == len(keyOf(w.have)):
		return old
	case slices.ContainsFunc(w.KeyNames(), func(name string) bool { return w.stored(name) < 0 }):
		return nil
	}
	return w.KeyNames()
}

// sharedJoin returns the condition that joins the table, before it is reshaped, with its copy, and the table's columns in that
// condition. Both are empty if there is no shared key.
func (s *store) sharedJoin(w *swapping) (join, columns string) {
	var joins, names []string
	for _, name := range w.sharedKey() {
		at := indexOf(w.copied, name)
		if at < 0 {
			return "", ""
		}
		old, now := w.have[w.stored(name)], w.copied[at]
		t, c := "t."+s.db.Names(old.Name), "c."+s.db.Names(name)
		names = append(names, t)
		switch {
		case old.Type == now.Type:
		case !s.db.IsMySQL():
			t, c = s.exactText(t), s.exactText(c)
		case strings.Contains(old.Type, "char"): // one side stays a column, so that its index is used
			c = "CONVERT(" + c + " USING utf8mb4) COLLATE " + s.binary
		case strings.Contains(now.Type, "char"):
			t = "CONVERT(" + t + " USING utf8mb4) COLLATE " + s.binary
		}
		joins = append(joins, t+" = "+c)
	}
	return strings.Join(joins, " AND "), strings.Join(names, ", ")
}

// keepForeign writes the values of the foreign columns into the copy, before a Swap replaces all rows. It returns the
// columns that it has saved, which are none if there is no shared key.
//
// With sameKey, a row that the copy lacks was deleted, so its values may go. Otherwise the row may only have got
// another key. Unless a user has requested the copy, keepForeign then refuses the Swap if a column would lose values:
//
//   - A row with a value other than NULL or the default has no matching row in the copy.
//   - Rows with the same shared key have different values, of which only one could be kept.
func (s *store) keepForeign(ctx context.Context, w *swapping, sameKey bool) ([]string, error) {
	foreign, err := s.foreignColumns(ctx, w)
	if err != nil {
		return nil, err
	}
	join, key := s.sharedJoin(w)
	// Without Was, any column may have been the pipeline's.
	for i := 0; i < len(foreign) && !sameKey && !w.Requested && w.Was != nil; i++ {
		name, copied := s.db.Names(foreign[i]), s.quoted(w.From)
		// rows selects the table's rows whose value is neither NULL nor the default. d supplies the default, which each row
		// of the copy has. If the copy is empty, all rows were deleted, and none is selected.
		rows := fmt.Sprintf("%s t JOIN (SELECT %s FROM %s LIMIT 1) d ON t.%[2]s IS NOT NULL AND (d.%[2]s IS NULL OR %[4]s <> %[5]s)",
			w.table.only(), name, copied, s.exactText("t."+name), s.exactText("d."+name))
		loses := "EXISTS (SELECT 1 FROM " + rows + ")"
		if join != "" {
			count := "(SELECT COUNT(*) FROM (SELECT DISTINCT " + key + " FROM " + rows
			loses = count + ") k) > " + count + " JOIN " + copied + " c ON " + join + ") k)"
			// Several rows of the table may become one.
			loses += fmt.Sprintf(" OR EXISTS (SELECT 1 FROM %s t GROUP BY %s HAVING COUNT(DISTINCT %s) + MAX(CASE WHEN t.%s IS NULL THEN 1 "+
				"ELSE 0 END) > 1)", w.table.only(), key, s.exactText("t."+name), name)
		}
		if err := s.refuseIf(ctx, replica.LosesValues(foreign[i]), loses); err != nil {
			return nil, err
		}
	}
	if join == "" {
		return nil, nil
	}
	return foreign, s.carry(ctx, w, foreign, join)
}

// carry writes the values of the foreign columns from the rows of the table into the rows of the copy that match them
// by the condition join.
func (s *store) carry(ctx context.Context, w *swapping, foreign []string, join string) error {
	if len(foreign) == 0 {
		return nil
	}
	var sets []string
	for _, name := range foreign {
		sets = append(sets, fmt.Sprintf("%s = t.%[1]s", s.db.Names(name)))
	}
	if !s.db.IsMySQL() {
		// A publication of all tables refuses updates of one without a key.
		return s.exec(ctx, "ALTER TABLE "+s.quoted(w.From)+" REPLICA IDENTITY FULL",
			fmt.Sprintf("UPDATE %s c SET %s FROM %s t WHERE %s", s.quoted(w.From), strings.Join(sets, ", "), w.table.only(), join))
	}
	update := fmt.Sprintf("UPDATE %s c JOIN %s t ON %s SET %s", s.quoted(w.From), w.table.quoted, join, s.onlySetting(w, sets...))
	if w.numbered != "" {
		return s.carryNumbers(ctx, w, update)
	}
	return s.exec(ctx, update)
}
