package results

import (
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// table draws the whole result when it is complete.
type table struct {
	w       io.Writer
	options Options
	fields  []types.Field
	ts      []types.Type
	folded  folded
}

func (t *table) Begin(columns []types.Field, _ bool) error {
	t.fields, t.ts, t.folded = columns, typesOf(columns), folded{}
	return nil
}

func (t *table) Rows(b *column.Batch) error {
	t.folded.apply(t.ts, b)
	return nil
}

func (t *table) End(err error) error {
	if err != nil && len(t.folded.rows) == t.folded.gone {
		return nil
	}
	widths := make([]int, len(t.fields))
	names := make([]string, len(t.fields))
	for i, f := range t.fields {
		names[i] = clean(f.Name, t.options.MaxWidth)
		widths[i] = Width(names[i])
	}
	var rows [][]string
	_ = t.folded.each(func(row []types.Value) error { // the function has no errors
		cells := make([]string, len(row))
		for i, v := range row {
			cells[i] = clean(Text(t.ts[i], v, t.options), t.options.MaxWidth)
			widths[i] = max(widths[i], Width(cells[i]))
		}
		rows = append(rows, cells)
		return nil
	})
	var b strings.Builder
	b.WriteString(ruler(widths))
	drawRow(&b, widths, nil, names)
	b.WriteString(ruler(widths))
	for _, r := range rows {
		drawRow(&b, widths, t.ts, r)
	}
	b.WriteString(ruler(widths))
	fmt.Fprintf(&b, "%s\n", count(len(rows), "row", "rows"))
	_, err = io.WriteString(t.w, b.String())
	return err
}

func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

const nullText = "<NULL>"

// Text is a value as people read it.
func Text(t types.Type, v types.Value, o Options) string {
	if v == nil && o.BlankNulls {
		return ""
	}
	if v == nil {
		return nullText
	}
	if t.IsBytes() {
		return "x'" + hex.EncodeToString([]byte(v.(string))) + "'"
	}
	return valueText(t, v, o.Zone)
}

// valueText is types.Text, but with all digits of a TIME.
func valueText(t types.Type, v types.Value, zone *time.Location) string {
	if t.Kind == types.Time {
		return types.TimeText(v.(int64), t.Precision)
	}
	return types.Text(t, v, zone)
}

// clean keeps a cell on its line, and within its width.
func clean(s string, width int) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
	if Width(s) <= width {
		return s
	}
	var b strings.Builder
	n := 0
	for _, r := range s {
		if n += runeWidth(r); n > width-3 {
			break
		}
		b.WriteRune(r)
	}
	return b.String() + "..."
}

// Width is how many columns of a terminal a text takes.
func Width(s string) int {
	n := 0
	for _, r := range s {
		n += runeWidth(r)
	}
	return n
}

// runeWidth is 2 for the signs of East Asia and for emoji.
func runeWidth(r rune) int {
	switch {
	case unicode.Is(unicode.Mn, r) || r == 0x200d || r >= 0xfe00 && r <= 0xfe0f:
		return 0
	case r >= 0x1100 && r <= 0x115f, r >= 0x2e80 && r <= 0xa4cf, r >= 0xac00 && r <= 0xd7a3, r >= 0xf900 && r <= 0xfaff,
		r >= 0xfe30 && r <= 0xfe6f, r >= 0xff00 && r <= 0xff60, r >= 0xffe0 && r <= 0xffe6, r >= 0x1f300 && r <= 0x1faff, r >= 0x20000 && r <= 0x3fffd:
		return 2
	}
	return 1
}

func ruler(widths []int) string {
	var b strings.Builder
	for _, w := range widths {
		b.WriteString("+" + strings.Repeat("-", w+2))
	}
	return b.String() + "+\n"
}

// drawRow writes cells side by side: numbers to the right, if types are given.
func drawRow(b *strings.Builder, widths []int, ts []types.Type, cells []string) {
	for i, c := range cells {
		pad := strings.Repeat(" ", max(0, widths[i]-Width(c)))
		if ts != nil && ts[i].IsNumber() {
			fmt.Fprintf(b, "| %s%s ", pad, c)
		} else {
			fmt.Fprintf(b, "| %s%s ", c, pad)
		}
	}
	b.WriteString("|\n")
}

// tableau writes each change as it comes, in columns whose widths the types tell: what Flink's client calls tableau.
type tableau struct {
	w       io.Writer
	options Options
	ops     bool
	fields  []types.Field
	ts      []types.Type
	widths  []int
	rows    int
	begun   bool
}

func (t *tableau) Begin(columns []types.Field, _ bool) error {
	t.fields = append([]types.Field{{Name: "op", Type: types.Type{Kind: types.Varchar, Length: types.MaxLength}}}, columns...)
	t.ts, t.rows, t.begun = typesOf(columns), 0, false
	t.widths = []int{2}
	for _, f := range columns {
		t.widths = append(t.widths, max(Width(f.Name), t.widthOf(f.Type), len(nullText)))
	}
	return nil
}

// widthOf is how wide the values of a type may be.
func (t *tableau) widthOf(ty types.Type) int {
	switch ty.Kind {
	case types.Char, types.Varchar:
		return t.options.MaxWidth // a table may have longer texts than its type says
	case types.Boolean:
		return 6
	case types.TinyInt:
		return 6
	case types.SmallInt:
		return 6
	case types.Int:
		return 11
	case types.BigInt:
		return 20
	case types.Decimal:
		return ty.Precision + 2
	case types.Date:
		return 10
	case types.Time:
		return len(types.TimeText(0, ty.Precision))
	case types.Timestamp, types.TimestampLtz:
		if ty.Precision == 0 {
			return 19
		}
		return 20 + ty.Precision
	}
	return t.options.MaxWidth
}

func (t *tableau) head(b *strings.Builder) {
	if t.begun {
		return
	}
	t.begun = true
	names := make([]string, len(t.fields))
	for i, f := range t.fields {
		names[i] = clean(f.Name, max(t.widths[i], 2))
	}
	b.WriteString(ruler(t.widths))
	for i, n := range names { // names stand to the right, as Flink has them
		fmt.Fprintf(b, "| %s%s ", strings.Repeat(" ", max(0, t.widths[i]-Width(n))), n)
	}
	b.WriteString("|\n" + ruler(t.widths))
}

func (t *tableau) Rows(b *column.Batch) error {
	var out strings.Builder
	t.head(&out)
	for _, i := range b.Selected() {
		cells := []string{OpName(b.Op(int(i)))}
		for c, v := range b.Values(t.ts, int(i)) {
			cells = append(cells, clean(Text(t.ts[c], v, t.options), t.widths[c+1]))
		}
		for c, s := range cells {
			fmt.Fprintf(&out, "| %s%s ", strings.Repeat(" ", max(0, t.widths[c]-Width(s))), s)
		}
		out.WriteString("|\n")
		t.rows++
	}
	_, err := io.WriteString(t.w, out.String())
	return err
}

func (t *tableau) End(error) error {
	var b strings.Builder
	if !t.begun {
		b.WriteString("Empty set\n")
	} else {
		fmt.Fprintf(&b, "%sReceived a total of %s\n", ruler(t.widths), count(t.rows, "row", "rows"))
	}
	_, err := io.WriteString(t.w, b.String())
	return err
}

// Text shows a text of several lines as it is.
func (t *table) Text(text string) error { return writeText(t.w, text) }

// Text shows a text of several lines as it is.
func (t *tableau) Text(text string) error { return writeText(t.w, text) }

func writeText(w io.Writer, text string) error {
	_, err := io.WriteString(w, strings.TrimRight(text, "\n")+"\n")
	return err
}
