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
	text  bool           // it is a string, and needs none of Flink's escapes
	parts []valueWriter  // the fields of a ROW, the element of an ARRAY, or the value of a MAP
	date  lastDate
	end   int // of a column: where its last value has ended in the output
}

func (w *jsonWriter) newValueWriter(name string, t *types.Type) valueWriter {
	v := valueWriter{t: t, label: bytescan.NewLabel("," + string(w.text(nil, name)) + ":")}
	v.text = (t.Kind == types.Varchar || t.Kind == types.Char) && !w.options.flink && !w.options.general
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

// quoted is appendJSONText within appendMembers, which validates all strings of a row at once.
func (w *jsonWriter) quoted(b []byte, s string) []byte {
	if w.repairing {
		return appendJSONText(b, s)
	}
	return bytescan.AppendQuoted(b, s, appendEscape)
}

// appendCell writes a value of a column that is not NULL.
func (w *jsonWriter) appendCell(b []byte, v *valueWriter, c *column.Column, row int) ([]byte, error) {
	switch t := v.t; {
	case w.options.general, w.options.flink && t.Kind == types.Decimal:
	case v.parts != nil:
		u := types.NewUnpacker(c.Texts[row])
		return w.appendPacked(b, v, &u)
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

// appendPacked writes the value that u reads next, which is not NULL.
func (w *jsonWriter) appendPacked(b []byte, v *valueWriter, u *types.Unpacker) (_ []byte, err error) {
	switch t, start := v.t, len(b); {
	case v.text:
		return w.quoted(b, u.Text(t)), nil
	case t.Kind == types.Boolean:
		return strconv.AppendBool(b, u.Int(t) != 0), nil
	case t.Kind == types.Array:
		for n := u.Count(); n > 0 && err == nil; n-- {
			b, err = w.appendElement(append(b, ','), &v.parts[0], u)
		}
		return enclose(b, start, '[', ']'), err
	case t.Kind == types.Row:
		for i := 0; i < len(v.parts) && err == nil; i++ {
			if f := &v.parts[i]; !u.Null() {
				b, err = w.appendPacked(f.label.Append(b), f, u)
			} else if !w.options.IgnoreNullFields {
				b = append(f.label.Append(b), "null"...)
			}
		}
		return enclose(b, start, '{', '}'), err
	case v.parts != nil:
		return w.appendEntries(b, v, u)
	case t.Kind == types.Double:
		w.cell.Floats[0] = u.Float()
	case t.IsWhole(), t.Kind == types.Date, t.IsTimestamp(), t.Kind == types.Decimal && t.Precision <= types.SmallDecimal:
		w.cell.Ints[0] = u.Int(t)
	default:
		return w.append(b, *t, u.Value(t))
	}
	return w.appendCell(b, v, &w.cell, 0)
}

func (w *jsonWriter) appendElement(b []byte, v *valueWriter, u *types.Unpacker) ([]byte, error) {
	if u.Null() {
		return append(b, "null"...), nil
	}
	return w.appendPacked(b, v, u)
}

// appendEntries writes a MAP. It leaves one with a NULL key to the general path.
func (w *jsonWriter) appendEntries(b []byte, v *valueWriter, u *types.Unpacker) (_ []byte, err error) {
	start, whole := len(b), *u
	for n := u.Count(); n > 0 && err == nil; n-- {
		if u.Null() {
			*u = whole
			return w.append(b[:start], *v.t, u.Value(v.t))
		}
		if key := u.Text(v.t.Key); w.options.flink {
			b = w.text(append(b, ','), key)
		} else {
			b = w.quoted(append(b, ','), key)
		}
		b, err = w.appendElement(append(b, ':'), &v.parts[0], u)
	}
	return enclose(b, start, '{', '}'), err
}
