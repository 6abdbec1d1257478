package clickhouse

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file keeps the values of foreign columns: those that others have added to a target.
//
// A pipeline copies a table again by filling a second table, the copy, which a journal.Swap step then puts in the target's place. The
// source has no values for foreign columns, so keepForeign first carries them over, matching rows by key. A column is claimed if the
// source now has a column of that name. A Swap that would lose or overwrite values is refused, unless a user has requested it.
//
// In the functions for a Swap, t is the target and copied is the copy. The checks run on the server: each builds an SQL
// condition for the rows of t whose value would be lost, and passes it to refuseValues. Step.KeepsKey says how far rows
// can be matched. With sameColumns, the key has the same columns in both tables. With sameValues, its values also have
// the same text, so a row that the copy lacks was deleted at the source, and needs no value.

// definedColumn is a column with its default. Kind is empty, DEFAULT, MATERIALIZED, ALIAS or EPHEMERAL.
type definedColumn struct{ Name, Type, Kind, Expression string }

func (s *store) definedColumns(ctx context.Context, name replica.Name) ([]definedColumn, error) {
	return query[definedColumn](ctx, s.client, request{
		text: "SELECT name, type, default_kind AS kind, default_expression AS expression FROM system.columns WHERE database = " +
			literal(name.Database) + " AND table = " + literal(name.Table),
	})
}

func (c definedColumn) writable() bool { return c.Kind == "" || c.Kind == "DEFAULT" }

// differs returns the SQL condition that the column's value differs from an expression. The tuples make NULL
// comparable.
func (c definedColumn) differs(expression string) string {
	return fmt.Sprintf("toString(tuple(%s)) != toString(tuple(CAST(%s, %s)))", identifier(c.Name), expression, literal(c.Type))
}

// isSet returns the SQL condition that the column's value differs from its default.
func (c definedColumn) isSet() string {
	return c.differs(cmp.Or(c.Expression, "defaultValueOfTypeName("+literal(c.Type)+")"))
}

// refuseValues returns a refusal with the given reason if some row of t meets an SQL condition, and has a value in the
// column c that is neither NULL nor the default.
func (s *store) refuseValues(ctx context.Context, t *table, c definedColumn, condition string, reason error) error {
	found, err := s.value(ctx, request{long: true, text: fmt.Sprintf("SELECT '1' AS _weir_value%s AND isNotNull(%s) AND %s AND %s LIMIT 1",
		t.current(), identifier(c.Name), c.isSet(), condition)})
	if err != nil || found == "" {
		return err
	}
	return journal.Refusef("%w", reason)
}

// checkFill is for a step that adds a column, and sets it to the SQL expression value in all existing rows. It refuses
// the step if the table already has a column of that name, with other values that would be overwritten.
func (s *store) checkFill(ctx context.Context, step *journal.Step, value string) error {
	columns, err := s.definedColumns(ctx, step.Table)
	at := slices.IndexFunc(columns, func(c definedColumn) bool { return c.Name == step.Edit.Field.Name })
	if err != nil || at < 0 || step.Copy {
		return err
	}
	t, err := s.existing(ctx, step.Table)
	if err != nil {
		return err
	}
	return s.refuseValues(ctx, t, columns[at], columns[at].differs(value), replica.OverwritesValues(columns[at].Name))
}

// keyTexts returns an SQL expression for a row's key as one string. It matches the rows of two tables even if their
// keys have different types.
func keyTexts(shape *journal.Shape) string {
	var texts []string
	for _, at := range shape.Key {
		texts = append(texts, "toString("+identifier(shape.Fields[at].Name)+")")
	}
	return "toString([" + strings.Join(texts, ", ") + "])"
}

// keepForeign gives the copy of a Swap the foreign columns of its table, with their values. It refuses an unrequested Swap that would
// lose some.
func (s *store) keepForeign(ctx context.Context, step *journal.Step) error {
	t, err := s.existing(ctx, step.Table)
	if err != nil || step.Was == nil { // any column may then have been the pipeline's
		return err
	}
	copied, err := s.existing(ctx, step.From)
	if err != nil {
		return err
	}
	columns, err := s.definedColumns(ctx, step.Table)
	if err != nil {
		return err
	}
	var carried []definedColumn
	kept := step.Names(nil)
	for _, c := range columns {
		var carries bool
		switch {
		case slices.Contains([]string{t.version, t.deleted, rowColumn}, c.Name):
		case step.Claims(c.Name):
			err = s.checkClaimed(ctx, step, t, copied, c)
		case step.Foreign(c.Name):
			carries, err = s.prepareForeign(ctx, step, t, copied, c)
			if !carries && c.writable() { // a default such as today() would move the row to another partition
				kept = append(kept, c.Name)
			}
		}
		if err != nil {
			return err
		}
		if carries {
			carried = append(carried, c)
		}
	}
	if carried == nil {
		return nil
	}
	return s.carry(ctx, step, t, copied, kept, carried)
}

// checkClaimed refuses a Swap that would overwrite the values of a foreign column with a new column of the source. It accepts a column
// that was filled in advance: either each row has the same value as its row in the copy, or all rows share one value that occurs in the
// copy.
func (s *store) checkClaimed(ctx context.Context, step *journal.Step, t, copied *table, c definedColumn) error {
	value := "toString(tuple(" + identifier(c.Name) + "))"
	// A value is at risk if the copy has rows, and either t has several values in the column, or the copy lacks this one.
	condition := fmt.Sprintf("%s AND ((SELECT min(%s) != max(%[2]s)%s) OR %[2]s NOT IN (SELECT %[2]s%[4]s))",
		copied.hasRows(), value, t.current(), copied.current())
	sameColumns, sameValues := step.KeepsKey()
	old, now := keyTexts(step.Was), keyTexts(&step.Shape)
	if sameColumns { // but not if the copy's row with that key has the same value
		condition += fmt.Sprintf(" AND (%s, %s) NOT IN (SELECT %s, %[2]s%[4]s)", old, value, now, copied.current())
	}
	if sameValues { // nor if the copy lacks the key, because that row was deleted
		condition += " AND " + old + " IN (SELECT " + now + copied.current() + ")"
	}
	return s.refuseValues(ctx, t, c, condition, replica.OverwritesValues(c.Name))
}

// hasRows returns the condition that a table is not empty. An empty copy loses no value that a truncation would keep.
func (t *table) hasRows() string { return "(SELECT count() FROM " + quoted(t.name) + ") > 0" }

// prepareForeign adds a foreign column to the copy if that lacks it, and reports whether the column's values can be
// carried over. They cannot if the key has other columns now. Nor can they if the column is part of the partition key
// or the sorting key, because the row that carry inserts would then not replace the copy's row.
//
// It refuses an unrequested Swap if a value would be lost: any value if none can be carried over, and otherwise one
// whose row may have another key text in the copy. A column that the server computes loses nothing.
func (s *store) prepareForeign(ctx context.Context, step *journal.Step, t, copied *table, c definedColumn) (carries bool, err error) {
	if copied.index(c.Name) < 0 {
		err = s.run(ctx, fmt.Sprintf("ALTER TABLE %s ADD COLUMN %s %s %s %s", quoted(copied.name), identifier(c.Name), c.Type, c.Kind,
			c.Expression))
	}
	if err != nil || !c.writable() {
		return false, err
	}
	sameColumns, sameValues := step.KeepsKey()
	places := slices.ContainsFunc(t.columns, func(other column) bool { return other.Name == c.Name && other.Parts+other.Sorts > 0 })
	carries = sameColumns && !places
	if step.Requested || carries && sameValues {
		return carries, nil
	}
	unmatched := copied.hasRows()
	if carries {
		unmatched += " AND " + keyTexts(step.Was) + " NOT IN (SELECT " + keyTexts(&step.Shape) + copied.current() + ")"
	}
	return carries, s.refuseValues(ctx, t, c, unmatched, replica.LosesValues(c.Name))
}

// carry inserts rows of the copy again, with the values that their foreign columns have in t. It skips rows that have only defaults
// there. The columns in kept keep the copy's values. The new rows get the step's version, so the step can be repeated.
func (s *store) carry(ctx context.Context, step *journal.Step, t, copied *table, kept []string, foreign []definedColumn) error {
	names, values := append(slices.Clip(kept), copied.version), []string{identifiers(kept), fmt.Sprint(step.Version)}
	var old, anySet []string
	for i, c := range foreign {
		old = append(old, fmt.Sprintf("%s AS _weir_old%d, %s AS _weir_set%[2]d", identifier(c.Name), i, c.isSet()))
		names, values = append(names, c.Name), append(values, fmt.Sprintf("if(_weir_set%d, _weir_old%[1]d, %s)", i, identifier(c.Name)))
		anySet = append(anySet, fmt.Sprint("_weir_set", i))
	}
	text := fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM (SELECT *, %s AS _weir_key%s) AS _weir_copy "+
		"JOIN (SELECT %s AS _weir_key, %s%s AND (%s)) AS _weir_table USING (_weir_key)",
		quoted(copied.name), identifiers(names), strings.Join(values, ", "), keyTexts(&step.Shape), copied.current(),
		keyTexts(step.Was), strings.Join(old, ", "), t.current(), strings.Join(anySet, " OR "))
	// The join may be larger than the server's memory, so it sorts on disk.
	return s.exec(ctx, request{text: text, long: true, settings: url.Values{
		"join_algorithm": {"full_sorting_merge"}, "max_bytes_before_external_sort": {fmt.Sprint(sortBytes)}, "insert_deduplicate": {"0"},
		anyPartitions: {"0"},
	}})
}

// sortBytes is the memory that a sort may use before it spills.
const sortBytes = 256 << 20
