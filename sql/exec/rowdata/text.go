package rowdata

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Limits of what a trace shows: rows of a batch, and bytes of a value and of a key.
const (
	MaxShownRows  = 4
	MaxShownValue = 4 << 10
	MaxShownKey   = 128
)

// ValueText formats row i of a column as JSON. It cuts long values.
func ValueText(c *column.Column, t types.Type, i int) string {
	if i >= len(c.Ints)+len(c.Floats)+len(c.Texts) || c.Null(i) { // a column that nobody reads may be left empty
		return "null"
	}
	text := types.Text(t, c.Value(t, i), time.UTC)
	if t.IsNumber() && json.Valid([]byte(text)) { // not NaN or Infinity
		return text
	}
	return preview.JSON(preview.Cut(text, MaxShownValue), 8*MaxShownValue) // the second limit leaves room for JSON escapes
}

// TupleText joins JSON values into an array. A single value is returned as it is.
func TupleText(values []string) string {
	if len(values) == 1 {
		return values[0]
	}
	return "[" + strings.Join(values, ",") + "]"
}

// FirstValues returns the ValueText of row 0 of each column.
func FirstValues(columns []column.Column, ts []types.Type) []string {
	values := make([]string, len(ts))
	for k, t := range ts {
		values[k] = ValueText(&columns[k], t, 0)
	}
	return values
}

// RowText formats row 0 of some columns as a JSON array.
func RowText(columns []column.Column, ts []types.Type) string {
	return "[" + strings.Join(FirstValues(columns, ts), ",") + "]"
}

// RowsText returns a function for operators.Step.Text. It formats a batch with these columns as one line of JSON for
// each row.
func RowsText(names []string, ts []types.Type) func(v any) string {
	quoted := make([]string, len(names))
	for k, name := range names {
		quoted[k] = preview.JSON(name, MaxShownValue)
	}
	return func(v any) string {
		b, ok := v.(*column.Batch)
		if !ok || len(b.Columns) < len(ts) {
			return preview.JSON(v, MaxShownValue)
		}
		var lines []string
		for _, i := range RowsOf(b) {
			if len(lines) == MaxShownRows {
				lines = append(lines, fmt.Sprintf("… %d rows in all", b.RowCount()))
				break
			}
			var fields []string
			if op := b.Op(int(i)); op != operators.Insert {
				fields = append(fields, `"op":"`+op.String()+`"`)
			}
			for k, t := range ts {
				fields = append(fields, quoted[k]+":"+ValueText(&b.Columns[k], t, int(i)))
			}
			lines = append(lines, "{"+strings.Join(fields, ",")+"}")
		}
		return strings.Join(lines, "\n")
	}
}
