package catalog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// This file defines the copies of captured tables. A captured table is read from the log of its database. A dataflow keeps that table's
// rows in a hidden stored table, the copy, which its materialized tables read in place of the source. Each of these readers describes the
// copy with an Input.
//
// A copy has all columns of Input.Text, but the source skips the columns that no reader needs. Their stored values are then NULL or
// outdated, so a copy can lose columns, and never gains one.

// CopyScript returns statements that define a captured table and its copy, and the INSERT from one into the other. Both
// have names that are derived from in.From, and the database of the session. in.Columns are those of all readers.
func (s *Session) CopyScript(in Input) (definitions, insert string, err error) {
	own := in
	own.From, own.Capture = "", ""
	e, err := s.keptInput(own, nil)
	if err != nil {
		return "", "", fmt.Errorf("the dataflow reads %s, %w", in.Path[2], err)
	}
	source, stored := []string{DefaultCatalog, DefaultDatabase, CopySource(in.From)}, []string{DefaultCatalog, DefaultDatabase, in.From}
	def := ast.CreateTable{PrimaryKey: e.Table.PrimaryKey, Options: in.Start.applyTo(e.Table.Options)}
	def.Columns = slices.DeleteFunc(slices.Clone(e.Table.Columns), func(c ast.ColumnDef) bool { return c.As != nil })
	skipUnread(&def, in.Columns)
	if in.Assumed != nil {
		list, _ := json.Marshal(in.Assumed)                        // strings always encode
		escaped := strings.ReplaceAll(string(list), "$", `\u0024`) // a label must not be taken for the reference to a secret
		def.Options = merge(def.Options, []ast.Option{{Key: "scan.assumed-types", Value: escaped}})
	}
	if in.Borrows && len(in.Slots) > 0 {
		def.Options = merge(def.Options, []ast.Option{{Key: "slot.name", Value: in.Slots[0].Name}})
	}
	definitions = tableText(source, &def, nil) + ";\n"

	var names []string
	for _, c := range def.Columns {
		names = append(names, c.Name)
	}
	m := Materialized{Copy: true, Selected: in.Columns}
	for _, name := range keyColumns(&def) {
		m.Key = append(m.Key, slices.Index(names, name))
	}
	def.Columns = withoutMetadata(def.Columns)
	definitions += m.definition(stored, def) + ";\n"
	return definitions, fmt.Sprintf("INSERT INTO %s SELECT %s FROM %s;\n", quotePath(stored), quoteAll(names), quotePath(source)), nil
}

// CopiedColumns returns the columns and the key of the copy that an input is read from.
func (in Input) CopiedColumns() (columns []types.Field, key []int, _ error) {
	kept, err := readEntry(in.Path, in.Text)
	if err != nil {
		return nil, nil, err
	}
	columns = Fields(kept.Table)
	for _, name := range keyColumns(kept.Table) {
		key = append(key, slices.IndexFunc(columns, func(f types.Field) bool { return f.Name == name }))
	}
	return columns, key, nil
}

func keyColumns(def *ast.CreateTable) []string {
	if def.PrimaryKey == nil {
		return nil
	}
	return def.PrimaryKey.Columns
}

// CopySource is the name under which CopyScript defines the captured table of a copy.
func CopySource(stored string) string { return stored + "$source" }

// skipUnread makes a captured table read only some columns, unless that list is nil.
func skipUnread(def *ast.CreateTable, read []string) {
	var skipped []string
	for i, c := range def.Columns {
		if read != nil && !c.Metadata && !slices.Contains(read, c.Name) {
			skipped, def.Columns[i].Type = append(skipped, c.Name), c.Type.Nullable()
		}
	}
	if skipped != nil {
		list, _ := json.Marshal(skipped) // strings always encode
		def.Options = merge(def.Options, []ast.Option{{Key: "scan.skipped-columns", Value: string(list)}})
	}
}

// Covers reports whether the copy that in describes has all columns that the reader other needs. Without a key, both must have the same
// columns, because a delete finds its row by all of them.
func (in Input) Covers(other Input) bool {
	if in.Keyless {
		return slices.Equal(slices.Sorted(slices.Values(in.Columns)), slices.Sorted(slices.Values(other.Columns)))
	}
	lacks := func(column string) bool { return !slices.Contains(in.Columns, column) }
	return in.Columns == nil || other.Columns != nil && !slices.ContainsFunc(other.Columns, lacks)
}

// readsAlike reports whether two inputs are defined alike. An attached table may differ in the columns that neither of them needs.
func (in Input) readsAlike(other Input) bool {
	if in.Attached && other.Attached && in.Text != other.Text {
		needed := slices.Concat(in.neededColumns(), other.neededColumns())
		in.Text, other.Text = in.textOf(needed), other.textOf(needed)
	}
	return in.Name() == other.Name() && in.SameDefinition(other)
}

// neededColumns is Columns, or all those of Text.
func (in Input) neededColumns() []string {
	kept, err := readEntry(in.Path, in.Text)
	if err != nil || kept.Table == nil || in.Columns != nil { // textOf ignores the columns of a text that it cannot read
		return in.Columns
	}
	return namesOf(kept.Table.Columns)
}

// textOf is Text with only some columns.
func (in Input) textOf(columns []string) string {
	kept, err := readEntry(in.Path, in.Text)
	if err != nil || kept.Table == nil { // the whole text is then compared, which is stricter
		return in.Text
	}
	def := *kept.Table
	def.Columns = slices.DeleteFunc(slices.Clone(def.Columns), func(c ast.ColumnDef) bool { return !slices.Contains(columns, c.Name) })
	return tableText(in.Path, &def, kept.texts)
}

// Widened returns in with the columns of another reader of its copy.
func (in Input) Widened(other Input) Input {
	if in.Columns == nil || other.Columns == nil {
		in.Columns = nil
	} else {
		in.Columns = slices.Compact(slices.Sorted(slices.Values(slices.Concat(in.Columns, other.Columns))))
	}
	for _, a := range other.Assumed {
		if !slices.ContainsFunc(in.Assumed, a.Equal) {
			in.Assumed = append(slices.Clip(in.Assumed), a)
		}
	}
	return in
}

// Assuming returns in with the types that its text columns have at the source.
func (in Input) Assuming(sourceTypes map[string]*plan.SourceType) (Input, error) {
	kept, err := readEntry(in.Path, in.Text)
	if err != nil || kept.Table == nil {
		return in, err
	}
	in.Assumed = nil
	for _, c := range kept.Table.Columns {
		if (c.Type.IsText() || c.Type.Kind == types.Array) && (in.Columns == nil || slices.Contains(in.Columns, c.Name)) {
			in.Assumed = append(in.Assumed, sourceTypes[c.Name].Assumed(c.Name))
		}
	}
	return in, nil
}

// narrowedMark ends the Text of a declared table whose copy has lost columns. Release 0.5 does not know Input.Columns, and would give
// that copy to a new reader with the same Text.
const narrowedMark = " /* narrowed */"

// Narrowed returns in with only its key and the columns that are needed, and whether it has lost any.
func (in Input) Narrowed(needed func(column string) bool) (_ Input, lost bool, _ error) {
	kept, err := readEntry(in.Path, in.Text)
	if err != nil || kept.Table == nil || kept.Table.PrimaryKey == nil && (!in.Keyless || in.Capture != "") {
		return in, false, err
	}
	had := in.Columns
	if had == nil {
		had = namesOf(kept.Table.Columns)
	}
	key := keyColumns(kept.Table)
	left := slices.DeleteFunc(slices.Clone(had), func(column string) bool { return !needed(column) && !slices.Contains(key, column) })
	if len(left) == 0 { // the rows are only counted
		left = had[:1]
	}
	if len(left) == len(had) {
		return in, false, nil
	} else if in.Columns == nil && !in.Attached {
		in.Text += narrowedMark
	}
	in.Columns = left
	return in, true, nil
}

// CanCopyAgain reports whether a new copy of a captured table would have all rows that the present one has.
func (s *Session) CanCopyAgain(in Input) bool {
	e, err := s.currentInput(in)
	if err != nil || e == nil || e.Table == nil {
		return false
	}
	options := in.Start.applyTo(e.Table.Options)
	return cmp.Or(OptionOf(options, "scan.startup.mode"), "initial") == "initial" &&
		!slices.Contains([]string{"never", "schema_only"}, OptionOf(options, "debezium.snapshot.mode"))
}
