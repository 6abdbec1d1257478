package clickhouse

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/clickhouse/internal/rowbinary"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// This file creates and alters the tables of a pipeline. Each step can be repeated.

var plainTypes = map[types.Kind]string{
	types.Boolean: "Bool", types.TinyInt: "Int8", types.SmallInt: "Int16", types.Int: "Int32", types.BigInt: "Int64",
	types.Float: "Float32", types.Double: "Float64", types.Date: "Date32",
}

func typeOf(t types.Type, nullable bool) string {
	name := cmp.Or(plainTypes[t.Kind], "String")
	switch {
	case t.Kind == types.Array:
		return "Array(" + typeOf(*t.Elem, true) + ")"
	case t.Kind == types.Decimal:
		name = fmt.Sprintf("Decimal(%d, %d)", t.Precision, t.Scale)
	case t.IsTimestamp():
		name = fmt.Sprintf("DateTime64(%d, 'UTC')", max(t.Precision, 6))
	}
	if nullable {
		return "Nullable(" + name + ")"
	}
	return name
}

// definition is what follows the name in a CREATE TABLE.
func definition(step *journal.Step) string {
	var columns []string
	for i, f := range step.Fields {
		columns = append(columns, identifier(f.Name)+" "+typeOf(f.Type, !slices.Contains(step.Key, i)))
	}
	key := step.KeyNames()
	if len(key) == 0 {
		columns, key = append(columns, rowColumn+" UInt64"), []string{rowColumn}
	}
	return fmt.Sprintf(" (%s, %s UInt64, %s UInt8) ENGINE = ReplacingMergeTree(%[2]s, %[3]s) ORDER BY (%s)", strings.Join(columns, ", "),
		versionColumn, deletedColumn, identifiers(key))
}

// createDatabase looks first, because even IF NOT EXISTS needs the privilege to create one.
func (s *store) createDatabase(ctx context.Context, name string) error {
	found, err := s.value(ctx, request{text: "SELECT name AS _weir_value FROM system.databases WHERE name = " + literal(name)})
	if err != nil || found != "" {
		return err
	}
	return s.run(ctx, "CREATE DATABASE IF NOT EXISTS "+identifier(name))
}

func (s *store) define(ctx context.Context, step *journal.Step) error {
	table := quoted(step.Table)
	if err := s.createDatabase(ctx, step.Table.Database); err != nil {
		return err
	}
	switch step.Action {
	case journal.Create:
		return s.run(ctx, "CREATE TABLE "+table+definition(step))
	case journal.CreateCopy:
		return s.createCopy(ctx, step)
	case journal.Truncate:
		return s.truncate(ctx, table)
	case journal.Drop:
		return s.discard(ctx, "DROP TABLE "+table)
	case journal.Rename:
		return s.run(ctx, "RENAME TABLE "+quoted(step.From)+" TO "+table)
	case journal.Swap:
		return s.swap(ctx, step)
	}
	return s.alter(ctx, step)
}

// truncate empties a table, however large that is, and waits for its replicas.
func (s *store) truncate(ctx context.Context, table string) error {
	settings := url.Values{"alter_sync": {"2"}}
	if s.server.release >= withDropSize {
		settings.Set("max_table_size_to_drop", "0")
	}
	return s.exec(ctx, request{text: "TRUNCATE TABLE " + table, settings: settings, long: true})
}

// comment returns the comment of a table, and whether that exists.
func (s *store) comment(ctx context.Context, name replica.Name) (string, bool, error) {
	text, err := s.value(ctx, request{
		text: "SELECT concat('#', comment) AS _weir_value FROM system.tables WHERE database = " + literal(name.Database) +
			" AND name = " + literal(name.Table),
	})
	text, exists := strings.CutPrefix(text, "#")
	return text, exists, err
}

// swap exchanges a table with its copy. The copy has its own name as its comment, which shows whether that has happened.
func (s *store) swap(ctx context.Context, step *journal.Step) error {
	table, copied := quoted(step.Table), quoted(step.From)
	comment, hasTable, err := s.comment(ctx, step.Table)
	if err != nil {
		return err
	}
	other, hasCopy, err := s.comment(ctx, step.From)
	switch {
	case err != nil, !hasCopy:
		return err
	case !hasTable:
		return s.run(ctx, "RENAME TABLE "+copied+" TO "+table, "ALTER TABLE "+table+" MODIFY COMMENT ''")
	case other == step.From.Table:
		if err := s.keepForeign(ctx, step); err != nil {
			return err
		}
		if err := s.run(ctx, "EXCHANGE TABLES "+table+" AND "+copied); err != nil {
			return err
		}
	default:
		comment = other
	}
	if err := s.run(ctx, "ALTER TABLE "+table+" MODIFY COMMENT "+literal(comment)); err != nil {
		return err
	}
	return s.discard(ctx, "DROP TABLE "+copied)
}

func (s *store) alter(ctx context.Context, step *journal.Step) error {
	e, alter := step.Edit, "ALTER TABLE "+quoted(step.Table)
	name, declared := identifier(e.Field.Name), typeOf(e.Field.Type, true)
	switch {
	case e.Change == replica.DropColumn:
		return s.run(ctx, alter+" DROP COLUMN IF EXISTS "+name)
	case slices.Contains(step.KeyNames(), e.Field.Name):
		return s.rebuild(ctx, step)
	case e.Change == replica.RenameColumn:
		return s.run(ctx, alter+" RENAME COLUMN "+identifier(e.OldName)+" TO "+name)
	case e.Change == replica.AlterColumnType:
		t, err := s.existing(ctx, step.Table)
		if err != nil {
			return err
		}
		if to := t.retyped(step); to != "" {
			return s.run(ctx, alter+" MODIFY COLUMN "+name+" "+to)
		}
		return nil
	}
	add := alter + " ADD COLUMN IF NOT EXISTS " + name + " " + declared
	if at := slices.Index(step.Names(nil), e.Field.Name); at > 0 {
		add += " AFTER " + identifier(step.Fields[at-1].Name)
	}
	initial, err := step.Initial()
	if err != nil {
		return err
	} else if initial == nil {
		return s.run(ctx, add)
	}
	parsed, err := rowbinary.Parse(declared, s.server.zone)
	if err != nil {
		return err
	}
	encoded, err := parsed.Append(nil, rowbinary.OfSQL(&e.Field.Type, initial))
	if err != nil {
		return journal.Refusef("the default of column %s: %w", e.Field.Name, err)
	}
	// The server prints the value, because a mutation of a replicated table takes no subquery.
	printed, err := s.value(ctx, request{
		text: fmt.Sprintf("SELECT hex(toString(x)) AS _weir_value FROM format(RowBinary, %s, unhex('%x'))", literal("x "+declared), encoded),
	})
	if err != nil {
		return err
	}
	value := fmt.Sprintf("CAST(unhex('%s') AS %s)", printed, declared)
	if err := s.checkFill(ctx, step, value); err != nil {
		return err
	}
	return s.run(ctx, add, alter+" UPDATE "+name+" = "+value+" WHERE 1")
}

// rebuild renames or widens a column of the sorting key, which ALTER TABLE cannot. Readers see the old table until the new one is full.
func (s *store) rebuild(ctx context.Context, step *journal.Step) error {
	t, err := s.existing(ctx, step.Table)
	if err != nil {
		return err
	}
	if step.Edit.Change == replica.AlterColumnType && t.retyped(step) == "" {
		return nil
	}
	comment, _, err := s.comment(ctx, step.Table)
	if err != nil {
		return err
	}
	text, fresh, err := s.derive(ctx, t, step)
	if err != nil {
		return err
	}
	list := []string{"*"}
	if fresh {
		list = nil
		for _, name := range step.Names(nil) {
			from := name
			if name == step.Edit.Field.Name {
				from = cmp.Or(step.Edit.OldName, name)
			}
			list = append(list, identifier(from)+" AS "+identifier(name))
		}
		list = append(list, versionColumn, deletedColumn)
	}
	return s.discard(ctx, fmt.Sprintf("CREATE OR REPLACE TABLE %s%s COMMENT %s AS SELECT %s FROM %[1]s", quoted(t.name), text,
		literal(comment), strings.Join(list, ", ")))
}

// retyped returns the type that the column of an AlterColumnType must get, or "".
func (t *table) retyped(step *journal.Step) string {
	at := t.index(step.Edit.Field.Name)
	if at < 0 { // the next write refuses the table
		return ""
	}
	return retyped(step, step.IndexOf(step.Edit.Field.Name), t.columns[at].Type)
}
