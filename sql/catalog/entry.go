package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// Entry is a table or a view. Text is its CREATE statement, with the whole name: what SHOW CREATE prints and a Store keeps.
type Entry struct {
	Path  []string
	Text  string
	Table *ast.CreateTable // nil for a view
	View  *ast.CreateView  // nil for a table

	// Materialized is nil unless Table is a materialized table.
	Materialized *Materialized
	query        string // of a materialized table

	refused error // about a clause that an older release ignored; nil for none

	given plan.Connector // of a table that no text describes; nil for others

	// texts are the expressions of computed columns, by the columns' names, and that of the watermark, by none.
	texts map[string]string
}

// usable returns an error if e has a clause that is refused. Such an entry can be listed, shown, changed and dropped.
func (e *Entry) usable(n ast.Node) error {
	if e.refused == nil {
		return nil
	}
	return ast.Errorf(n, "%s has a clause that an older release ignored, so define it again: %v", strings.Join(e.Path, "."), e.refused)
}

// readEntry makes an entry of its text. The nodes have no places: faults in them are not marked in somebody else's script.
func readEntry(path []string, text string) (*Entry, error) {
	d, err := parser.ReadDefinition(text)
	if err != nil {
		return nil, err
	}
	e := &Entry{Path: path, Text: text, texts: map[string]string{}, refused: d.Refused}
	switch s := d.Stored.(type) {
	case *ast.CreateTable:
		e.Table = s
		def := d.Placed.(*ast.CreateTable)
		e.texts = textsOf(text, def.Columns, def.Watermark)
		if def.As != nil {
			start, end := def.As.Span()
			e.query = text[start:end]
			if e.Materialized, err = MaterializedOf(s); err != nil {
				return nil, err
			}
		}
	case *ast.CreateView:
		e.View = s
	default:
		return nil, fmt.Errorf("%T is neither a table nor a view", s)
	}
	return e, nil
}

// ExprText is the expression of a computed column, or that of the watermark for an empty name.
func (e *Entry) ExprText(column string) string { return e.texts[column] }

// textsOf cuts the expressions out of the script that they stand in.
func textsOf(script string, columns []ast.ColumnDef, w *ast.WatermarkDef) map[string]string {
	texts := map[string]string{}
	for _, c := range columns {
		if c.As != nil {
			texts[c.Name] = cut(script, c.As)
		}
	}
	if w != nil {
		texts[""] = cut(script, w.As)
	}
	return texts
}

func cut(script string, x ast.Expr) string {
	start, end := x.(interface{ Span() (start, end ast.Pos) }).Span()
	return script[start:end]
}

// Quote writes a name in back quotes.
func Quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func quoteText(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

func quoteAll(names []string) string { return joinQuoted(names, ", ") }

func joinQuoted(names []string, separator string) string {
	quoted := make([]string, len(names))
	for i, n := range names {
		quoted[i] = Quote(n)
	}
	return strings.Join(quoted, separator)
}

func quotePath(path []string) string { return joinQuoted(path, ".") }

// tableText writes CREATE TABLE as Flink's SHOW CREATE TABLE does. Options of OPTIONS whose values are secrets are there, too: see
// Redacted.
func tableText(path []string, t *ast.CreateTable, texts map[string]string) string {
	var b strings.Builder
	b.WriteString("CREATE ")
	if t.Temporary {
		b.WriteString("TEMPORARY ")
	}
	fmt.Fprintf(&b, "TABLE %s (\n", quotePath(path))
	var parts []string
	for _, c := range t.Columns {
		parts = append(parts, columnText(c, texts))
	}
	if w := t.Watermark; w != nil {
		parts = append(parts, fmt.Sprintf("WATERMARK FOR %s AS %s", quotePath(w.Column.Parts), texts[""]))
	}
	if k := t.PrimaryKey; k != nil {
		parts = append(parts, fmt.Sprintf("CONSTRAINT %s PRIMARY KEY (%s) NOT ENFORCED", Quote(k.Name), quoteAll(k.Columns)))
	}
	b.WriteString("  " + strings.Join(parts, ",\n  ") + "\n)")
	if t.Comment != "" {
		b.WriteString("\nCOMMENT " + quoteText(t.Comment))
	}
	if d := t.Distribution; d != nil {
		b.WriteString("\nDISTRIBUTED")
		if len(d.Columns) > 0 {
			fmt.Fprintf(&b, " BY %s(%s)", d.Kind, quoteAll(d.Columns))
		}
		if d.Buckets > 0 {
			fmt.Fprintf(&b, " INTO %d BUCKETS", d.Buckets)
		}
	}
	if len(t.PartitionedBy) > 0 {
		fmt.Fprintf(&b, "\nPARTITIONED BY (%s)", quoteAll(t.PartitionedBy))
	}
	if len(t.Options) > 0 {
		writeOptions(&b, t.Options)
	}
	return b.String()
}

// writeOptions writes a WITH clause. It copies each value once, because that of a large dataflow has many kilobytes.
func writeOptions(b *strings.Builder, options []ast.Option) {
	size := len("\nWITH (\n)")
	for _, o := range options {
		size += len(o.Key) + len(o.Value) + len(",\n  '' = ''")
	}
	b.Grow(size)
	b.WriteString("\nWITH (")
	for i, o := range slices.SortedStableFunc(slices.Values(options), byKey) {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString("\n  " + quoteText(o.Key) + " = '")
		b.WriteString(strings.ReplaceAll(o.Value, "'", "''"))
		b.WriteByte('\'')
	}
	b.WriteString("\n)")
}

func byKey(a, b ast.Option) int { return strings.Compare(a.Key, b.Key) }

// Definition returns what follows the name in CREATE TABLE, for a table without computed columns. watermark is the
// expression of t.Watermark.
func Definition(t *ast.CreateTable, watermark string) string {
	text := tableText(nil, t, map[string]string{"": watermark})
	return text[strings.IndexByte(text, '('):]
}

// typeText is a column's type in a definition. It keeps the mark of a numeric without a precision, which Full omits.
func typeText(t types.Type) string {
	element := t
	for element.Kind == types.Array {
		element = *element.Elem
	}
	if element.Kind == types.Decimal && element.Interval == pgtext.Numeric {
		return strings.Replace(t.Full(), "DECIMAL", "PG_NUMERIC", 1)
	}
	return t.Full()
}

func columnText(c ast.ColumnDef, texts map[string]string) string {
	text := Quote(c.Name) + " "
	if c.As != nil {
		text += "AS " + texts[c.Name]
	} else {
		text += typeText(c.Type)
	}
	if c.Metadata {
		text += " METADATA"
		if c.MetadataKey != c.Name {
			text += " FROM " + quoteText(c.MetadataKey)
		}
		if c.Virtual {
			text += " VIRTUAL"
		}
	}
	if c.Comment != "" {
		text += " COMMENT " + quoteText(c.Comment)
	}
	return text
}

func viewText(path []string, v *ast.CreateView) string {
	var b strings.Builder
	b.WriteString("CREATE ")
	if v.Temporary {
		b.WriteString("TEMPORARY ")
	}
	b.WriteString("VIEW " + quotePath(path))
	if len(v.Columns) > 0 {
		columns := make([]string, len(v.Columns))
		for i, name := range v.Columns {
			columns[i] = Quote(name)
			if v.ColumnComments[name] != "" {
				columns[i] += " COMMENT " + quoteText(v.ColumnComments[name])
			}
		}
		fmt.Fprintf(&b, " (%s)", strings.Join(columns, ", "))
	}
	if v.Comment != "" {
		b.WriteString("\nCOMMENT " + quoteText(v.Comment))
	}
	b.WriteString("\nAS " + v.Text)
	return b.String()
}

// Secret says whether the value of an option or a setting must not be printed.
func Secret(key string) bool { return secret.IsName(key) }

// Redacted is Text with the values of secret options as asterisks.
func (e *Entry) Redacted() string {
	if e.Materialized != nil {
		return secret.Hide("", e.materializedText())
	}
	if e.Table == nil {
		return secret.Hide("", e.Text) // a view may have the hint OPTIONS
	}
	shown := *e.Table
	shown.Options = append([]ast.Option(nil), e.Table.Options...)
	for i, o := range shown.Options {
		shown.Options[i].Value = secret.Hide(o.Key, o.Value)
	}
	return tableText(e.Path, &shown, e.texts)
}
