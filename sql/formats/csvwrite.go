package formats

import (
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/weirstream/weir/internal/formula"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

type csvWriter struct {
	options CSVOptions
	columns []types.Field
	null    string
	// safe is the least character that never asks for quotes.
	safe    byte
	scratch []byte
	date    lastDate
}

// longCell is from how many bytes on a text is put in quotes without being looked through, as Flink does.
const longCell = 24

func newCSVWriter(o CSVOptions, s Schema) (Encoder, error) {
	w := &csvWriter{options: o, columns: s.columns(), safe: max(o.Delimiter, o.Quote, o.Escape, '\r') + 1}
	if o.NullLiteral != nil {
		w.null = *o.NullLiteral
	}
	for _, f := range w.columns {
		if k := f.Type.Kind; k == types.Map || k == types.Multiset {
			return nil, fmt.Errorf("column %s: the format csv does not support %s; use json", f.Name, f.Type)
		}
	}
	return w.encode, nil
}

func (w *csvWriter) encode(buf []byte, b *column.Batch, row int) ([]byte, error) {
	for i := range w.columns {
		if i > 0 {
			buf = append(buf, w.options.Delimiter)
		}
		buf = w.cell(buf, &w.columns[i].Type, &b.Columns[i], row)
	}
	return buf, nil
}

func (w *csvWriter) cell(buf []byte, t *types.Type, c *column.Column, row int) []byte {
	if t.Kind == types.Null || c.Null(row) {
		return append(buf, w.null...)
	}
	o, done := &w.options, false
	if !o.general && (t.Kind != types.Decimal || o.Scientific == nil || !*o.Scientific) {
		if buf, done = appendNumber(buf, t, c, row, o.Scientific != nil); done {
			return buf
		}
		w.scratch, done = w.date.appendMoment(w.scratch[:0], t, c, row, false)
	}
	var text string
	switch {
	case done:
		text = str(w.scratch)
	case t.Kind == types.Varchar || t.Kind == types.Char:
		text = c.Texts[row]
	case (t.Kind == types.Row || t.Kind == types.Array) && !o.general:
		w.scratch = w.appendList(w.scratch[:0], t, types.NewUnpacker(c.Texts[row]))
		text = str(w.scratch)
	default:
		if text = w.text(*t, c.Value(*t, row)); t.IsNumber() || t.Kind == types.Boolean {
			return append(buf, text...)
		}
	}
	if o.NoFormulas && formula.In(text) {
		text = "'" + text
	}
	return w.quoted(buf, text)
}

// appendList is text for a packed ROW or ARRAY. It boxes no string.
func (w *csvWriter) appendList(b []byte, t *types.Type, u types.Unpacker) []byte {
	n, elem := len(t.Fields), t.Elem
	if t.Kind == types.Array {
		n = u.Count()
	}
	for i := range n {
		if t.Kind == types.Row {
			elem = &t.Fields[i].Type
		}
		if i > 0 {
			b = append(b, w.options.ArrayDelimiter...)
		}
		switch {
		case u.Null():
			b = append(b, w.null...)
		case elem.Kind == types.Varchar:
			b = append(b, u.Text(elem)...)
		default:
			b = append(b, w.text(*elem, u.Value(elem))...)
		}
	}
	return b
}

// text is a value as it stands in a cell.
func (w *csvWriter) text(t types.Type, v types.Value) string {
	if v == nil {
		return w.null
	}
	switch t.Kind {
	case types.Boolean:
		if v.(bool) {
			return "true"
		}
		return "false"
	case types.Decimal:
		switch x, scientific := v.(types.Int128), w.options.Scientific; {
		case scientific == nil:
			return decimalText(t, x)
		case *scientific:
			return scientificText(t, x)
		default:
			return x.Text(t.Scale)
		}
	case types.Binary, types.Varbinary:
		return base64.StdEncoding.EncodeToString([]byte(v.(string)))
	case types.Date, types.Time, types.Timestamp, types.TimestampLtz:
		return timeText(t, v.(int64), false)
	case types.Array, types.Row:
		list := v.([]types.Value)
		parts := make([]string, len(list))
		for i, x := range list {
			elem := t.Elem
			if t.Kind == types.Row {
				elem = &t.Fields[i].Type
			}
			parts[i] = w.text(*elem, x)
		}
		return strings.Join(parts, w.options.ArrayDelimiter)
	}
	return types.Text(t, v, nil)
}

func (w *csvWriter) quoted(buf []byte, s string) []byte {
	o := &w.options
	if o.Quote == 0 {
		for i := range len(s) {
			if o.Escape != 0 && (s[i] == o.Delimiter || s[i] == o.Escape) {
				buf = append(buf, o.Escape)
			}
			buf = append(buf, s[i])
		}
		return buf
	}
	plain := len(s) <= longCell
	for i := 0; plain && i < len(s); i++ {
		plain = s[i] >= w.safe && s[i] != '\\'
	}
	if plain {
		return append(buf, s...)
	}
	if buf = append(buf, o.Quote); o.Escape == 0 && strings.IndexByte(s, o.Quote) < 0 {
		return append(append(buf, s...), o.Quote)
	}
	for i := range len(s) {
		if s[i] == o.Quote || s[i] == o.Escape && o.Escape != 0 {
			buf = append(buf, s[i])
		}
		buf = append(buf, s[i])
	}
	return append(buf, o.Quote)
}
