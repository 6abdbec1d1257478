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

// This file replaces the rows of a target when its source is copied again. createCopy creates a second table, the copy,
// into which the pipeline writes the new snapshot while readers still see the old rows. swap then moves the rows into
// the table, in one of three ways:
//
//   - If the key is unchanged, refill writes only the rows that differ.
//   - If there is no key, or PostgreSQL's table gets another, replaceRows deletes all rows and inserts those of the
//     copy.
//   - If MySQL's table gets another key, or a column loses its values to a new type, exchange renames the copy to the
//     table.
//
// The first two change the table in place, so it keeps its indexes, privileges, views and triggers. tables_foreign.go
// keeps the values of the columns that others have added, and tables_reshape.go finds the DDL. In all statements, t is
// the table and c is its copy.

// checkCascades refuses a table to which a foreign key refers with CASCADE, SET NULL or SET DEFAULT, because a Swap's
// deletes and updates would then change other rows. An ON UPDATE action is allowed if it refers to the primary key,
// which the sink never changes.
func (s *store) checkCascades(ctx context.Context, table replica.Name) error {
	text := `WITH RECURSIVE parts(id) AS (SELECT to_regclass(format('%I.%I', $1::text, $2::text))::oid
			UNION SELECT inhrelid FROM parts JOIN pg_inherits ON inhparent = id JOIN pg_class c ON c.oid = inhrelid AND relispartition)
		SELECT format('%I of %s', conname, conrelid::regclass) FROM pg_constraint f JOIN parts ON id = confrelid
		WHERE contype = 'f' AND (confdeltype IN ('c', 'n', 'd') OR confupdtype IN ('c', 'n', 'd') AND NOT EXISTS (
			SELECT 1 FROM pg_constraint k WHERE k.conrelid = id AND k.contype = 'p' AND k.conkey @> f.confkey)) ORDER BY 1`
	if s.db.IsMySQL() {
		text = `SELECT CONCAT(constraint_name, ' of ', constraint_schema, '.', table_name) FROM information_schema.referential_constraints
			WHERE unique_constraint_schema = ? AND referenced_table_name = ? AND (delete_rule NOT IN ('RESTRICT', 'NO ACTION')
				OR update_rule NOT IN ('RESTRICT', 'NO ACTION') AND unique_constraint_name <> 'PRIMARY') ORDER BY 1`
	}
	var key string
	if err := s.queryValue(ctx, &key, text, table.Database, table.Table); err != nil || key == "" {
		return err
	}
	return journal.Refusef("the foreign key %s refers to %s, and would delete or change rows that the source still has; drop that "+
		"foreign key", key, table)
}

// createCopy creates an empty table like the one that it will replace, so that its rows get the same checks and conversions.
func (s *store) createCopy(ctx context.Context, step *journal.Step) error {
	table, from := s.quoted(step.Table), s.quoted(step.From)
	have, err := s.columns(ctx, step.From)
	if err == nil {
		err = s.exec(ctx, "DROP TABLE IF EXISTS "+table)
	}
	if err == nil {
		err = s.checkCascades(ctx, step.From)
	}
	switch {
	case err != nil:
		return err
	case len(have) == 0:
		return s.create(ctx, step)
	case s.db.IsMySQL():
		err = s.exec(ctx, "CREATE TABLE "+table+" LIKE "+from)
	default:
		err = s.exec(ctx, "CREATE TABLE "+table+" (LIKE "+from+" INCLUDING ALL)")
	}
	if err != nil {
		return err
	}
	r, err := s.reshaping(ctx, step, have)
	if err != nil {
		return err
	}
	return s.exec(ctx, r.statements...)
}

// swap applies a Swap: the table step.Table gets the rows of its finished copy step.From. Usually the rows are changed in place
// (replaceRows). In MySQL, a new key or a type that cannot keep a column's values makes the copy replace the table (exchange). DDL
// commits at once there, so swap may find that an earlier try has done the work.
func (s *store) swap(ctx context.Context, step *journal.Step) error {
	copied, err := s.columns(ctx, step.From)
	if err != nil {
		return err
	}
	refilled, err := s.Load(ctx, refilledKey(step))
	if err != nil {
		return err
	}
	have, err := s.columns(ctx, step.Table)
	switch {
	case err != nil:
		return err
	case len(copied) == 0 && s.db.IsMySQL(), refilled != nil: // it is repeated
		return s.dropLeftovers(ctx, step)
	case len(copied) == 0:
		return journal.Refusef("its new copy %s does not exist", step.From)
	case len(have) == 0:
		return s.rename(ctx, step.From, step.Table)
	}
	if err := s.checkCascades(ctx, step.Table); err != nil {
		return err
	}
	r, err := s.reshaping(ctx, step, have)
	if err != nil {
		return err
	}
	w := &swapping{Step: step, have: have, copied: copied}
	w.table, err = s.relationOf(ctx, s.tx, step.Table)
	if err == nil {
		err = s.checkClaimed(ctx, w)
	}
	if err != nil {
		return err
	}
	if s.db.IsMySQL() && (r.rekeyed || r.voided != nil) {
		return s.exchange(ctx, w, r)
	}
	return s.replaceRows(ctx, w, r)
}

// replaceRows reshapes the table of a Swap, gives it the rows of the copy, and drops the copy.
func (s *store) replaceRows(ctx context.Context, w *swapping, r reshaping) (err error) {
	// matches says that the rows of the table and the copy can be matched by key. before and after enclose the other
	// statements. They lift NOT NULL from the columns that are NULL between their change of type and the refill.
	var before, after, foreign []string
	table, matches := w.table.quoted, len(w.Key) > 0 && !r.rekeyed
	if !matches {
		foreign, err = s.keepForeign(ctx, w, false)
		if err != nil {
			return err
		}
	}
	if !matches && !s.db.IsMySQL() { // so that the rows need not fit the new columns
		before = []string{"DELETE FROM " + w.table.only()}
	} else if !matches { // the statements of MySQL commit, so they come first
		r.statements = append(r.statements, "DELETE FROM "+table)
	}
	for _, c := range r.voided {
		if alter := "ALTER TABLE " + table + " ALTER COLUMN " + s.db.Names(c.Name); c.NotNull && matches {
			before, after = append(before, alter+" DROP NOT NULL"), append(after, alter+" SET NOT NULL")
		}
	}
	if err := s.exec(ctx, append(before, r.statements...)...); err != nil {
		return err
	}
	if values := s.copiedValues(w.Step, w.have, w.copied, r); matches {
		err = s.refill(ctx, w, values)
	} else {
		err = s.exec(ctx, s.insertCopied(w, values, foreign))
	}
	if err != nil {
		return err
	}
	if !s.db.IsMySQL() {
		return s.exec(ctx, append(after, "DROP TABLE "+s.quoted(w.From))...)
	}
	if err := s.Save(ctx, refilledKey(w.Step), []byte{1}); err != nil {
		return err
	}
	return s.dropLeftovers(ctx, w.Step)
}

// refilledKey is the key of an entry which records that a table of MySQL already has the rows of its copy. The DROP
// TABLE of the copy first commits those rows, together with the entry. If the Swap is then repeated, the entry keeps it
// from mistaking the copied values of a new column for values that a user has written.
func refilledKey(step *journal.Step) string {
	return fmt.Sprintf("refilled/%s/%x/", step.From.Table, step.Version)
}

// dropLeftovers ends a Swap in MySQL.
func (s *store) dropLeftovers(ctx context.Context, step *journal.Step) error {
	if err := s.exec(ctx, "DROP TABLE IF EXISTS "+s.quoted(step.From)+", "+s.replaced(step)); err != nil {
		return err
	}
	_, err := s.execInTime(ctx, 0, "DELETE FROM "+s.entries()+" WHERE id = ?", refilledKey(step))
	return err
}

// copiedValues returns an expression for each field of a Swap, over its copy c. The copy has the types of the table, unless release 0.5
// has created it: it may then have text where the table has a type such as uuid, which PostgreSQL converts only by a cast.
func (s *store) copiedValues(step *journal.Step, have, copied []database.ColumnInfo, r reshaping) (values []string) {
	for i, f := range step.Fields {
		value, to, from := "c."+s.db.Names(f.Name), indexOf(have, f.Name), indexOf(copied, f.Name)
		if !s.db.IsMySQL() && to >= 0 && from >= 0 && strings.HasPrefix(copied[from].Type, "text") && indexOf(r.voided, f.Name) < 0 &&
			!strings.HasPrefix(have[to].Type, "character") && !s.retypes(step, i, have[to].Type) { // a cast would cut a string
			value += "::" + have[to].Type
		}
		values = append(values, value)
	}
	return values
}

// insertCopied returns an INSERT of the rows of the copy c, with values for the fields, and with some foreign columns.
func (s *store) insertCopied(w *swapping, values, foreign []string) string {
	values = slices.Clone(values)
	for _, name := range foreign {
		values = append(values, "c."+s.db.Names(name))
	}
	head := w.table.insert(s.db.Names(append(w.Names(nil), foreign...)...))
	return fmt.Sprintf("%s SELECT %s FROM %s c", head, strings.Join(values, ", "), s.quoted(w.From))
}

// refill makes the table t equal to its copy c, which has the same key. It deletes the rows that the copy lacks,
// updates those that differ, and inserts the new ones. values has an expression over c for each field.
//
// The update can violate another unique index, as when two rows have exchanged their values. refill then rolls back,
// saves the foreign columns in the copy, and deletes and inserts the differing rows instead.
func (s *store) refill(ctx context.Context, w *swapping, values []string) error {
	table, copied := w.table.only(), s.quoted(w.From)
	var joins, equal, sets, foreign []string
	for i, f := range w.Fields {
		name := s.db.Names(f.Name)
		if slices.Contains(w.Key, i) {
			joins = append(joins, "t."+name+" = "+values[i])
			if slices.Contains(w.table.identities, w.OldName(f.Name)) { // the server refuses to assign it
				continue
			}
		}
		if s.db.IsMySQL() { // a collation takes different strings for equal, and the text of a FLOAT is rounded
			equal = append(equal, fmt.Sprintf("t.%s <=> %s AND CAST(t.%[1]s AS BINARY) <=> CAST(%[2]s AS BINARY)", name, values[i]))
			sets = append(sets, "t."+name+" = "+values[i])
		} else { // not every type has an equality
			equal = append(equal, fmt.Sprintf(`t.%s::text COLLATE "C" IS NOT DISTINCT FROM %s::text COLLATE "C"`, name, values[i]))
			sets = append(sets, name+" = "+values[i])
		}
	}
	join, same, set := strings.Join(joins, " AND "), strings.Join(equal, " AND "), strings.Join(sets, ", ")
	remove := fmt.Sprintf("DELETE FROM %s t WHERE NOT EXISTS (SELECT 1 FROM %s c WHERE %s", table, copied, join)
	update := fmt.Sprintf("UPDATE %s t SET %s FROM %s c WHERE %s AND NOT (%s)", table, set, copied, join, same)
	if s.db.IsMySQL() { // it resolves the alias of a DELETE in the current database, which the URL always names
		remove = "DELETE t" + strings.TrimPrefix(remove, "DELETE")
		update = fmt.Sprintf("UPDATE %s t JOIN %s c ON %s SET %s WHERE NOT (%s)", table, copied, join, set, same)
	}
	err := s.exec(ctx, "SAVEPOINT weir_refill", remove+")")
	if err == nil && set != "" {
		err = s.exec(ctx, update)
	}
	if s.db.ViolatesUnique(err) { // rows have exchanged the values of another unique index, so they are inserted again
		err = s.exec(ctx, "ROLLBACK TO SAVEPOINT weir_refill")
		if err == nil {
			foreign, err = s.foreignColumns(ctx, w)
		}
		if err == nil {
			err = s.carry(ctx, w, foreign, join)
		}
		if err == nil {
			err = s.exec(ctx, remove+" AND "+same+")")
		}
	}
	if err != nil {
		return err
	}
	return s.exec(ctx, fmt.Sprintf("%s WHERE NOT EXISTS (SELECT 1 FROM %s t WHERE %s)", s.insertCopied(w, values, foreign), table, join))
}

// replaced is the name that exchange gives the old table.
func (s *store) replaced(step *journal.Step) string {
	return s.quoted(replica.Name{Database: step.From.Database, Table: step.From.Table + "_old"})
}

// exchange replaces a table of MySQL with its copy by renaming both. It is used if the key changes or a column loses
// its values, because MySQL cannot make those changes in one transaction with the new rows. It refuses a table with
// triggers or foreign keys, which the copy would lack.
func (s *store) exchange(ctx context.Context, w *swapping, r reshaping) error {
	const attached = `SELECT CONCAT('trigger ', trigger_name) FROM information_schema.triggers
		WHERE event_object_schema = ? AND event_object_table = ?
		UNION ALL SELECT CONCAT('foreign key ', constraint_name) FROM information_schema.referential_constraints
		WHERE constraint_schema = ? AND table_name = ? OR unique_constraint_schema = ? AND referenced_table_name = ?`
	var lost string
	name := []any{w.Table.Database, w.Table.Table}
	if err := s.queryValue(ctx, &lost, attached, slices.Repeat(name, 3)...); err != nil {
		return err
	} else if lost != "" {
		return journal.Refusef("the new copy has another key or type, so it would replace the table, and the %s would be lost; drop that, "+
			"or alter the table yourself: %s", lost, strings.Join(r.statements, "; "))
	}
	if _, err := s.keepForeign(ctx, w, len(w.Key) > 0 && !r.rekeyed); err != nil {
		return err
	}
	if err := s.continueNumbers(ctx, w); err != nil {
		return err
	}
	rename := fmt.Sprintf("RENAME TABLE %s TO %s, %s TO %[1]s", w.table.quoted, s.replaced(w.Step), s.quoted(w.From))
	return s.exec(ctx, rename, "DROP TABLE "+s.replaced(w.Step))
}
