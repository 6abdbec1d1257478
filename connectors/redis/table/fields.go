package table

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/redis"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// checkFields refuses columns that have no form as text.
func checkFields(columns []connector.Column) error {
	for _, c := range columns {
		if t := c.Type; c.Metadata == "" && !t.IsText() && !t.IsBytes() && !t.IsNumber() && !t.IsTemporal() && t.Kind != types.Boolean {
			return fmt.Errorf("column %s: a key or a field of Redis cannot hold %s; for such values, set a 'format'", c.Name, t)
		}
	}
	return nil
}

// text returns a value that is not NULL as Redis stores it. The result does not depend on the session's time zone.
func text(t *types.Type, v types.Value) string {
	switch v := v.(type) {
	case string:
		return v
	case bool:
		return strconv.FormatBool(v)
	case int64:
		switch {
		case t.IsWhole():
			return strconv.FormatInt(v, 10)
		case t.Kind == types.Time:
			return types.TimeText(v, t.Precision)
		case t.Kind == types.TimestampLtz:
			return t.TimestampText(v, 'T') + "Z"
		}
	}
	return types.Text(*t, v, time.UTC)
}

func columnText(t *types.Type, c *column.Column, row int) string {
	if t.Kind == types.Varchar {
		return c.Texts[row]
	} else if t.IsWhole() {
		return strconv.FormatInt(c.Ints[row], 10)
	}
	return text(t, c.Value(*t, row))
}

var integerBits = map[types.Kind]int{types.TinyInt: 8, types.SmallInt: 16, types.Int: 32, types.BigInt: 64}

// setText parses a value into column i of the last row.
func setText(rows *formats.Rows, i int, s string) bool {
	t := &rows.Types[i]
	var n int64
	var ok bool
	switch t.Kind {
	case types.Char, types.Varchar, types.Binary, types.Varbinary:
		rows.SetText(i, s)
		return true
	case types.Float, types.Double:
		bits := 64
		if t.Kind == types.Float {
			bits = 32
		}
		f, err := strconv.ParseFloat(s, bits)
		rows.SetFloat(i, f)
		return err == nil
	case types.Decimal:
		x, ok, fits := types.ParseDecimal(s, t.Scale, t.Precision)
		rows.SetValue(i, x)
		return ok && fits
	case types.Boolean:
		b, ok := types.ParseBool(s)
		rows.SetValue(i, b)
		return ok
	case types.Date:
		at, err := time.Parse(time.DateOnly, s)
		n, ok = types.Days(at.Year(), int(at.Month()), at.Day()), err == nil
	case types.Time:
		n, ok = types.ParseTime(s)
		n -= n % int64(math.Pow10(9-t.Precision))
	case types.Timestamp, types.TimestampLtz:
		layout := "2006-01-02T15:04:05"
		if t.Kind == types.TimestampLtz {
			layout = time.RFC3339
		}
		at, err := time.Parse(layout, strings.Replace(s, " ", "T", 1))
		n, ok = t.OfStd(at), err == nil && t.Holds(types.Days(at.Year(), int(at.Month()), at.Day()))
	default:
		var err error
		n, err = strconv.ParseInt(s, 10, integerBits[t.Kind])
		ok = err == nil
	}
	rows.SetInt(i, n)
	return ok
}

// fieldReader sets the columns that are named like fields.
type fieldReader struct {
	columns []connector.Column
	byName  map[string]int
}

// newFieldReader ignores the fields of metadata columns, and of the columns except.
func newFieldReader(columns []connector.Column, except []int) fieldReader {
	r := fieldReader{columns, map[string]int{}}
	for i, c := range columns {
		if c.Metadata == "" && !slices.Contains(except, i) {
			r.byName[c.Name] = i
		}
	}
	return r
}

// read fills in the last row, and removes it after an error.
func (r fieldReader) read(rows *formats.Rows, fields []redis.Field) (err error) {
	for _, f := range fields {
		if i, ok := r.byName[f.Name]; ok && !setText(rows, i, f.Value) && err == nil {
			err = fmt.Errorf("column %s: cannot parse %.100q as %s", f.Name, f.Value, rows.Types[i].Nullable())
		}
	}
	for i := range r.columns {
		if c := &r.columns[i]; err == nil && c.Type.NotNull && c.Metadata == "" && rows.Batch.Columns[i].Null(rows.Len()-1) {
			err = fmt.Errorf("column %s is NOT NULL, but the field is missing", c.Name)
		}
	}
	if err != nil {
		rows.Undo(rows.Len() - 1)
	}
	return err
}

// writeFields puts some columns of a row into w. Those that are NULL become w.Unset.
func writeFields(w *redis.Write, columns []connector.Column, some []int, b *column.Batch, row int) {
	w.Fields, w.Unset = w.Fields[:0], w.Unset[:0]
	for _, i := range some {
		if c := &b.Columns[i]; c.Null(row) {
			w.Unset = append(w.Unset, columns[i].Name)
		} else {
			w.Fields = append(w.Fields, redis.Field{Name: columns[i].Name, Value: columnText(&columns[i].Type, c, row)})
		}
	}
}

// allBut returns the indexes below n that are not in except.
func allBut(n int, except []int) (indexes []int) {
	for i := range n {
		if !slices.Contains(except, i) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}
