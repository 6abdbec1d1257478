package formats

import (
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/bytescan"
	"github.com/weirstream/weir/internal/numtext"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
)

// jsonWriter writes rows as objects.
type jsonWriter struct {
	options JSONOptions
	columns []types.Field
	values  []valueWriter // by column
	cell    column.Column // one field or element
	// repairing is set while a row is written again, because it has a string that is not valid UTF-8.
	repairing bool
}

func newJSONWriter(o JSONOptions, s Schema) *jsonWriter {
	w := &jsonWriter{options: o, columns: s.columns(), cell: column.Column{Ints: []int64{0}, Floats: []float64{0}}}
	for i, f := range w.columns {
		w.values = append(w.values, w.newValueWriter(f.Name, &w.columns[i].Type))
	}
	return w
}

func (w *jsonWriter) encode(buf []byte, b *column.Batch, row int) ([]byte, error) {
	out, err := w.appendMembers(buf, b, row, 0, len(w.values))
	if err != nil {
		return buf, err
	}
	return enclose(out, len(buf), '{', '}'), nil
}

// appendMembers writes a range of the columns of a row, each after a comma.
//
// It validates the output as a whole. For short strings that is much faster than to validate each.
func (w *jsonWriter) appendMembers(buf []byte, b *column.Batch, row, from, to int) ([]byte, error) {
	out, err := w.appendColumns(buf, b, row, from, to)
	if err == nil && !bytescan.ValidUTF8(out[len(buf):]) {
		w.repairing = true
		out, err = w.appendColumns(out[:len(buf)], b, row, from, to)
		w.repairing = false
	}
	return out, err
}

func (w *jsonWriter) appendColumns(buf []byte, b *column.Batch, row, from, to int) (_ []byte, err error) {
	for i := from; i < to; i++ {
		c, v := &b.Columns[i], &w.values[i]
		done := true
		switch {
		case c.Null(row):
			if !w.options.IgnoreNullFields {
				buf = append(v.label.Append(buf), "null"...)
			}
		case v.kind == quickText && !w.repairing:
			buf = bytescan.AppendQuoted(v.label.Append(buf), c.Texts[row], appendEscape)
		case v.kind == quickInt:
			buf = numtext.AppendInt(v.label.Append(buf), c.Ints[row])
		case v.kind == quickDouble:
			buf, done = numtext.AppendDouble(v.label.Append(buf), c.Floats[row])
		case v.kind == quickDecimal:
			buf, done = appendNumber(v.label.Append(buf), v.t, c, row, w.options.PlainDecimals)
		default:
			buf, done = v.label.Append(buf), false
		}
		if !done {
			if buf, err = w.appendCell(buf, v, c, row); err != nil {
				return buf, fmt.Errorf("column %s: %w", w.columns[i].Name, err)
			}
		}
		v.end = len(buf)
	}
	return buf, nil
}

// append writes a boxed value.
func (w *jsonWriter) append(b []byte, t types.Type, v types.Value) ([]byte, error) {
	if v == nil {
		return append(b, "null"...), nil
	}
	switch t.Kind {
	case types.Boolean:
		return strconv.AppendBool(b, v.(bool)), nil
	case types.Float, types.Double:
		f := v.(float64)
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return append(append(append(b, '"'), types.FloatText(f, 64)...), '"'), nil
		}
		return append(b, types.FloatText(f, floatBits(t))...), nil
	case types.Decimal:
		if w.options.PlainDecimals {
			return append(b, v.(types.Int128).Text(t.Scale)...), nil
		}
		if w.options.flink {
			return append(b, scientificText(t, v.(types.Int128))...), nil
		}
		return append(b, decimalText(t, v.(types.Int128))...), nil
	case types.Binary, types.Varbinary:
		b = append(b, '"')
		b = base64.StdEncoding.AppendEncode(b, []byte(v.(string)))
		return append(b, '"'), nil
	case types.Variant:
		return append(b, v.(string)...), nil
	case types.Date, types.Time, types.Timestamp, types.TimestampLtz:
		return append(append(append(b, '"'), timeText(t, v.(int64), w.options.ISO8601)...), '"'), nil
	case types.Array:
		return w.appendList(b, t, v.([]types.Value))
	case types.Row:
		return w.appendRow(b, t, v.([]types.Value))
	case types.Map, types.Multiset:
		return w.appendMap(b, t, v.([]types.Entry))
	}
	switch x := v.(type) {
	case int64:
		return strconv.AppendInt(b, x, 10), nil
	case string:
		return w.text(b, x), nil
	}
	return b, fmt.Errorf("the format json does not support %s", t)
}

func floatBits(t types.Type) int {
	if t.Kind == types.Float {
		return 32
	}
	return 64
}

// decimalText is a number without zeros at the end of its decimals.
func decimalText(t types.Type, x types.Int128) string {
	s := x.Text(t.Scale)
	if strings.Contains(s, ".") {
		s = strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
	}
	return s
}

// scientificText formats a number as Java's BigDecimal does after stripping all trailing zeros: 100 is 1E+2, and 0.0000001 is 1E-7.
func scientificText(t types.Type, x types.Int128) string {
	unscaled := x.Text(0)
	digits := strings.TrimRight(unscaled, "0")
	if digits == "" {
		return "0"
	}
	if exponent := len(unscaled) - len(digits) - t.Scale; exponent != 0 {
		return jsontext.Number(digits + "e" + strconv.Itoa(exponent))
	}
	return digits
}

// timeText writes dates and times as JSON and CSV have them: only the decimals of a second that are not zero.
func timeText(t types.Type, v int64, iso bool) string {
	sep := byte(' ')
	if iso {
		sep = 'T'
	}
	switch t.Kind {
	case types.Date:
		return types.DateText(v)
	case types.Time:
		return trimFraction(types.TimeText(v, 9))
	}
	s := trimFraction(t.TimestampText(v, sep))
	if t.Kind == types.TimestampLtz {
		s += "Z"
	}
	return s
}

func trimFraction(s string) string {
	if !strings.Contains(s, ".") {
		return s
	}
	return strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
}

func (w *jsonWriter) appendList(b []byte, t types.Type, list []types.Value) (_ []byte, err error) {
	b = append(b, '[')
	for i, v := range list {
		if i > 0 {
			b = append(b, ',')
		}
		if b, err = w.append(b, *t.Elem, v); err != nil {
			return b, err
		}
	}
	return append(b, ']'), nil
}

func (w *jsonWriter) appendRow(b []byte, t types.Type, row []types.Value) (_ []byte, err error) {
	b = append(b, '{')
	for i, v := range row {
		if v == nil && w.options.IgnoreNullFields {
			continue
		}
		if b[len(b)-1] != '{' {
			b = append(b, ',')
		}
		b = append(w.text(b, t.Fields[i].Name), ':')
		if b, err = w.append(b, t.Fields[i].Type, v); err != nil {
			return b, err
		}
	}
	return append(b, '}'), nil
}

func (w *jsonWriter) appendMap(b []byte, t types.Type, entries []types.Entry) (_ []byte, err error) {
	key, value := t.Key, t.Elem
	if t.Kind == types.Multiset {
		key, value = t.Elem, &types.Type{Kind: types.Int}
	}
	b = append(b, '{')
	for _, e := range entries {
		name, ok := e.Key.(string)
		switch {
		case !key.IsText():
			return b, fmt.Errorf("the keys of a JSON object are strings, not %s", key)
		case !ok && w.options.MapNullKey == "DROP":
			continue
		case !ok && w.options.MapNullKey == "LITERAL":
			name = w.options.MapNullLiteral
		case !ok:
			return b, errors.New("the map has a null key; 'json.map-null-key.mode' may drop it or give it a name")
		}
		if b[len(b)-1] != '{' {
			b = append(b, ',')
		}
		b = append(w.text(b, name), ':')
		if b, err = w.append(b, *value, e.Value); err != nil {
			return b, err
		}
	}
	return append(b, '}'), nil
}

// text appends a string in quotes.
func (w *jsonWriter) text(b []byte, s string) []byte {
	switch {
	case w.options.flink && strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > 0xffff }):
	case w.options.general, !bytescan.ValidUTF8(bytesOf(s)):
		return appendJSONText(b, s)
	default:
		return bytescan.AppendQuoted(b, s, appendEscape)
	}
	for _, r := range string(jsontext.AppendString(nil, s)) {
		if high, low := utf16.EncodeRune(r); high != utf8.RuneError {
			b = fmt.Appendf(b, `\u%04X\u%04X`, high, low)
		} else {
			b = utf8.AppendRune(b, r)
		}
	}
	return b
}

const hexDigits = "0123456789abcdef"

// appendEscape writes a quote, a backslash or a control character.
func appendEscape(b []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(b, '\\', c)
	case '\n':
		return append(b, '\\', 'n')
	case '\r':
		return append(b, '\\', 'r')
	case '\t':
		return append(b, '\\', 't')
	}
	return append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
}

// appendJSONText writes a text in quotes. Bytes that are no UTF-8 become U+FFFD.
func appendJSONText(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c >= utf8.RuneSelf {
			r, n := utf8.DecodeRuneInString(s[i:])
			if r == utf8.RuneError && n == 1 {
				b = append(append(b, s[start:i]...), "\ufffd"...)
				start = i + 1
			}
			i += n
			continue
		}
		if c >= ' ' && c != '"' && c != '\\' {
			i++
			continue
		}
		b = appendEscape(append(b, s[start:i]...), c)
		i++
		start = i
	}
	return append(append(b, s[start:]...), '"')
}

// JSONValue makes a function that writes single values.
func JSONValue(o JSONOptions) func(buf []byte, t types.Type, v types.Value) ([]byte, error) {
	return (&jsonWriter{options: o}).append
}
