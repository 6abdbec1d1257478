package jsontext

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/bytescan"
	"github.com/weirstream/weir/sql/types"
)

// Parse is the first value of a text: nil, bool, string, json.Number, []any or map[string]any. What follows it does not count, but a
// number or a word must end where it does: 2024-01-31 is no JSON.
func Parse(s string) (any, error) {
	d := newDecoder(s)
	v, err := d.value(0)
	if err != nil || !ends(v, d.text[d.Pos:]) {
		return nil, errors.New("the string is not valid JSON")
	}
	return v, nil
}

// Outline is Parse, but it returns an empty object or array in place of any other, and builds no tree.
func Outline(s string) (any, error) {
	d := newDecoder(s)
	switch c := d.Peek(); {
	case c == '{' && d.Skip() == nil:
		return map[string]any(nil), nil
	case c == '[' && d.Skip() == nil:
		return []any(nil), nil
	}
	return Parse(s)
}

// ScalarText returns the text of a string, a number or a boolean from Parse.
func ScalarText(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return Number(string(v)), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}

// ends says whether a value may end before rest.
func ends(v any, rest string) bool {
	if rest == "" {
		return true
	}
	next, _ := utf8.DecodeRuneInString(rest)
	switch v.(type) {
	case json.Number:
		return strings.ContainsRune(" \t\r\n", next)
	case bool, nil:
		return !unicode.IsLetter(next) && !unicode.IsDigit(next) && next != '_' && next != '$'
	}
	return true
}

// Raw is JSON that is already written.
type Raw string

// Append writes v behind b. Keys come in their order.
func Append(b []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(b, "null"...)
	case bool:
		return strconv.AppendBool(b, v)
	case json.Number:
		return append(b, Number(string(v))...)
	case string:
		return AppendString(b, v)
	case Raw:
		return append(b, v...)
	case []any:
		b = append(b, '[')
		for i, e := range v {
			if i > 0 {
				b = append(b, ',')
			}
			b = Append(b, e)
		}
		return append(b, ']')
	case map[string]any:
		keys := make([]string, 0, len(v))
		for k := range v {
			keys = append(keys, k)
		}
		slices.Sort(keys)
		b = append(b, '{')
		for i, k := range keys {
			if i > 0 {
				b = append(b, ',')
			}
			b = Append(append(AppendString(b, k), ':'), v[k])
		}
		return append(b, '}')
	}
	return b
}

const hexDigits = "0123456789ABCDEF"

// AppendString writes s in quotes. It may overwrite the capacity of b after its result.
func AppendString(b []byte, s string) []byte { return bytescan.AppendQuoted(b, s, appendEscape) }

// appendEscape writes a quote, a backslash or a control character.
func appendEscape(b []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(b, '\\', c)
	case '\b':
		return append(b, `\b`...)
	case '\f':
		return append(b, `\f`...)
	case '\n':
		return append(b, `\n`...)
	case '\r':
		return append(b, `\r`...)
	case '\t':
		return append(b, `\t`...)
	}
	return append(append(b, `\u00`...), hexDigits[c>>4], hexDigits[c&15])
}

// Quote is s in quotes, with all but ASCII as \u and slashes behind a backslash.
func Quote(s string) string {
	b := make([]byte, 0, len(s)+16)
	for _, r := range string(AppendString(make([]byte, 0, len(s)+bytescan.QuotedRoom), s)) {
		switch {
		case r == '/':
			b = append(b, `\/`...)
		case r < utf8.RuneSelf:
			b = append(b, byte(r))
		case r > 0xffff:
			r -= 0x10000
			b = unicodeEscape(unicodeEscape(b, 0xd800+r>>10), 0xdc00+r&0x3ff)
		default:
			b = unicodeEscape(b, r)
		}
	}
	return string(b)
}

func unicodeEscape(b []byte, r rune) []byte {
	hex := strconv.FormatInt(int64(r), 16)
	return append(append(append(b, `\u`...), "0000"[len(hex):]...), hex...)
}

// Number is a number as Java writes it: 1e2 is 1E+2, and 0.50 stays.
func Number(s string) string {
	if !strings.ContainsAny(s, ".eE") {
		return s
	}
	mantissa, exp, has := strings.Cut(strings.ToLower(s), "e")
	_, fraction, _ := strings.Cut(mantissa, ".")
	e, err := strconv.ParseInt(cmp.Or(exp, "0"), 10, 32)
	if err != nil { // Java has no spelling for such an exponent
		return s
	}
	scale := len(fraction) - int(e)
	digits := strings.TrimLeft(strings.TrimPrefix(strings.Replace(mantissa, ".", "", 1), "-"), "0")
	if digits == "" {
		digits = "0"
	}
	at := len(digits) - 1 - scale // the exponent, with one digit before the point
	if !has && at >= -6 || scale == 0 {
		return s
	}
	sign := ""
	if s[0] == '-' {
		sign = "-"
	}
	if scale > 0 && at >= -6 {
		digits = strings.Repeat("0", max(0, scale+1-len(digits))) + digits
		return sign + digits[:len(digits)-scale] + "." + digits[len(digits)-scale:]
	}
	if len(digits) > 1 {
		digits = digits[:1] + "." + digits[1:]
	}
	if at >= 0 {
		return sign + digits + "E+" + strconv.Itoa(at)
	}
	return sign + digits + "E" + strconv.Itoa(at)
}

// Of is v, of the type t, for Append. Keys of maps must be texts; ok is false for what JSON cannot hold.
func Of(t types.Type, v types.Value) (out any, ok bool) {
	if v == nil {
		return nil, true
	}
	switch {
	case t.Kind == types.Boolean, t.IsText():
		return v, true
	case t.Kind == types.Variant:
		return Raw(v.(string)), true
	case t.IsNumber():
		return Raw(numberText(t, v)), true
	case t.IsBytes():
		return base64.StdEncoding.EncodeToString([]byte(v.(string))), true
	case t.Kind == types.Timestamp:
		return isoText(t, v.(int64)), true
	case t.Kind == types.TimestampLtz:
		return isoText(t, v.(int64)) + "Z", true
	case t.Kind == types.Date || t.Kind == types.Time || t.IsInterval():
		return types.Text(t, v, nil), true
	case t.Kind == types.Array:
		list := []any{}
		for _, e := range v.([]types.Value) {
			x, ok := Of(*t.Elem, e)
			if !ok {
				return nil, false
			}
			list = append(list, x)
		}
		return list, true
	case t.Kind == types.Row:
		object := map[string]any{}
		for i, e := range v.([]types.Value) {
			x, ok := Of(t.Fields[i].Type, e)
			if !ok {
				return nil, false
			}
			object[t.Fields[i].Name] = x
		}
		return object, true
	case t.Kind == types.Map, t.Kind == types.Multiset:
		return ofEntries(t, v.([]types.Entry))
	}
	return nil, false
}

func ofEntries(t types.Type, entries []types.Entry) (any, bool) {
	key, value := t.Key, t.Elem
	if t.Kind == types.Multiset {
		key, value = t.Elem, &types.Type{Kind: types.BigInt}
	}
	object := map[string]any{}
	for _, e := range entries {
		k, isText := e.Key.(string)
		x, ok := Of(*value, e.Value)
		if !isText || !key.IsText() || !ok {
			return nil, false
		}
		object[k] = x
	}
	return object, true
}

func numberText(t types.Type, v types.Value) string {
	switch {
	case t.Kind == types.Decimal && t.Scale > 0:
		return Number(v.(types.Int128).Text(t.Scale))
	case t.IsFloating():
		s := types.FloatText(v.(float64), 64) // also of a FLOAT, as in Flink
		if strings.ContainsAny(s, "Na") || strings.HasSuffix(s, "y") {
			return `"` + s + `"`
		}
		return Number(s)
	}
	return types.Text(t, v, nil)
}

// isoText is 2025-01-31T10:00:00.123, with as many digits behind the point as are not 0.
func isoText(t types.Type, v int64) string {
	t.Precision = max(t.Precision, 6)
	whole, fraction, _ := strings.Cut(t.TimestampText(v, 'T'), ".")
	if fraction = strings.TrimRight(fraction, "0"); fraction == "" {
		return whole
	}
	return whole + "." + fraction
}

// Record is a row as a JSON object with the fields in their order. A value that JSON cannot hold is written as its text.
func Record(fields []types.Field, value func(field int) types.Value) []byte {
	b := []byte{'{'}
	for i, f := range fields {
		if i > 0 {
			b = append(b, ',')
		}
		v := value(i)
		x, ok := Of(f.Type, v)
		if !ok {
			x = types.Text(f.Type, v, nil)
		}
		b = Append(append(AppendString(b, f.Name), ':'), x)
	}
	return append(b, '}')
}
