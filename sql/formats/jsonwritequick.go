package formats

import (
	"strconv"

	"github.com/weirstream/weir/internal/bytescan"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file has the fast path of writing JSON, which boxes no common value, also within a ROW, an ARRAY or a MAP.

// valueWriter describes a column, or a part of one.
type valueWriter struct {
	t     *types.Type
	label bytescan.Label // of a column or a field: `,"name":`
	kind  quickKind      // quickNone if the options rule out the direct paths
	parts []valueWriter  // the fields of a ROW, the element of an ARRAY, or the value of a MAP
	date  lastDate
	end   int // of a column: where its last value has ended in the output
}

func (w *jsonWriter) newValueWriter(name string, t *types.Type) valueWriter {
	v := valueWriter{t: t, label: bytescan.NewLabel("," + string(w.text(nil, name)) + ":")}
	if !w.options.flink && !w.options.general {
		v.kind = newQuickParser(*t, false).kind
	}
	if t.Kind == types.Array || t.Kind == types.Map && t.Key.IsText() {
		v.parts = []valueWriter{w.newValueWriter("", t.Elem)}
	}
	for i := range t.Fields {
		v.parts = append(v.parts, w.newValueWriter(t.Fields[i].Name, &t.Fields[i].Type))
	}
	return v
}

// enclose puts brackets around the items from start on, each of which begins with a comma.
func enclose(b []byte, start int, opening, closing byte) []byte {
	if len(b) == start {
		return append(b, opening, closing)
	}
	b[start] = opening
	return append(b, closing)
}

// appendCell writes a value of a column that is not NULL.
func (w *jsonWriter) appendCell(b []byte, v *valueWriter, c *column.Column, row int) ([]byte, error) {
	switch t := v.t; {
	case w.options.general, w.options.flink && t.Kind == types.Decimal:
	case v.parts != nil:
		b, _, err := w.appendPacked(b, v, c.Texts[row])
		return b, err
	case t.Kind == types.Date, t.Kind == types.Timestamp, t.Kind == types.TimestampLtz:
		if out, done := v.date.appendMoment(append(b, '"'), t, c, row, w.options.ISO8601); done {
			return append(out, '"'), nil
		}
	default:
		if out, done := appendNumber(b, t, c, row, w.options.PlainDecimals); done {
			return out, nil
		}
	}
	return w.append(b, *v.t, c.Value(*v.t, row))
}

// appendElement writes the field or element with which the packed string s begins, which may be NULL. Like the methods that it
// calls, it returns the rest of s.
func (w *jsonWriter) appendElement(b []byte, v *valueWriter, s string) (_ []byte, rest string, err error) {
	if v.kind == quickText && !w.repairing {
		if text, rest, ok := types.CutShortText(s); ok {
			return bytescan.AppendQuoted(b, text, appendEscape), rest, nil
		}
	}
	u := types.NewUnpacker(s)
	if u.Null() {
		return append(b, "null"...), u.Rest(), nil
	}
	return w.appendPacked(b, v, u.Rest())
}

// appendPacked writes a value that is not NULL.
func (w *jsonWriter) appendPacked(b []byte, v *valueWriter, s string) (_ []byte, rest string, err error) {
	t, u := v.t, types.NewUnpacker(s)
	switch {
	case t.Kind == types.Row:
		return w.appendFields(b, v, s)
	case t.Kind == types.Array:
		start, n := len(b), u.Count()
		for s = u.Rest(); n > 0 && err == nil; n-- {
			b, s, err = w.appendElement(append(b, ','), &v.parts[0], s)
		}
		return enclose(b, start, '[', ']'), s, err
	case v.parts != nil:
		return w.appendEntries(b, v, s)
	case v.kind == quickText:
		b = w.text(b, u.Text(t))
	case t.Kind == types.Boolean:
		b = strconv.AppendBool(b, u.Int(t) != 0)
	case t.Kind == types.Double:
		w.cell.Floats[0] = u.Float()
		b, err = w.appendCell(b, v, &w.cell, 0)
	case t.IsWhole(), t.Kind == types.Date, t.IsTimestamp(), t.Kind == types.Decimal && t.Precision <= types.SmallDecimal:
		w.cell.Ints[0] = u.Int(t)
		b, err = w.appendCell(b, v, &w.cell, 0)
	default:
		b, err = w.append(b, *t, u.Value(t))
	}
	return b, u.Rest(), err
}

// appendFields writes a ROW.
func (w *jsonWriter) appendFields(b []byte, v *valueWriter, s string) (_ []byte, rest string, err error) {
	start := len(b)
	for i := 0; i < len(v.parts) && err == nil; i++ {
		if u := types.NewUnpacker(s); w.options.IgnoreNullFields && u.Null() {
			s = u.Rest()
			continue
		}
		f := &v.parts[i]
		b, s, err = w.appendElement(f.label.Append(b), f, s)
	}
	return enclose(b, start, '{', '}'), s, err
}

// appendEntries writes a MAP. It leaves one with a NULL key to the general path.
func (w *jsonWriter) appendEntries(b []byte, v *valueWriter, packed string) (_ []byte, rest string, err error) {
	u := types.NewUnpacker(packed)
	start, n := len(b), u.Count()
	for rest = u.Rest(); n > 0 && err == nil; n-- {
		key, value, short := types.CutShortText(rest)
		if short && !w.options.flink && !w.repairing {
			b = bytescan.AppendQuoted(append(b, ','), key, appendEscape)
		} else {
			u = types.NewUnpacker(rest)
			if u.Null() {
				u = types.NewUnpacker(packed)
				b, err = w.append(b[:start], *v.t, u.Value(v.t))
				return b, u.Rest(), err
			}
			b = w.text(append(b, ','), u.Text(v.t.Key))
			value = u.Rest()
		}
		b, rest, err = w.appendElement(append(b, ':'), &v.parts[0], value)
	}
	return enclose(b, start, '{', '}'), rest, err
}
