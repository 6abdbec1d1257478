package preview

import (
	"cmp"
	"encoding"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits of a value: of a larger map only the size is shown, as its keys would have to be sorted. The depth ends cycles.
const (
	maxEntries = 64
	maxDepth   = 32
)

// Raw is a text that JSON shows as it is.
type Raw string

// JSON is v as JSON, cut off with "…" behind limit bytes. Unlike encoding/json it stops at the limit, shows unexported fields, shows
// bytes as text, and takes every value.
func JSON(v any, limit int) string {
	p := printer{make([]byte, 0, min(limit, 256)), limit}
	p.value(reflect.ValueOf(v), 0)
	return Cut(string(p.buf), limit)
}

// Cut is text with "…" for all behind limit bytes.
func Cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}

type printer struct {
	buf   []byte
	limit int
}

func (p *printer) full() bool { return len(p.buf) > p.limit }

func (p *printer) value(v reflect.Value, depth int) {
	switch kind := v.Kind(); {
	case p.full():
	case kind == reflect.Invalid || depth > maxDepth:
		p.buf = append(p.buf, "null"...)
	case kind == reflect.Pointer || kind == reflect.Interface:
		p.value(v.Elem(), depth+1)
	case v.Type() == reflect.TypeFor[Raw]():
		p.buf = append(p.buf, v.String()...)
	case p.marshaled(v):
	case kind == reflect.Bool:
		p.buf = strconv.AppendBool(p.buf, v.Bool())
	case v.CanInt():
		p.buf = strconv.AppendInt(p.buf, v.Int(), 10)
	case v.CanUint():
		p.buf = strconv.AppendUint(p.buf, v.Uint(), 10)
	case v.CanFloat() && math.Abs(v.Float()) < 1e21:
		p.buf = strconv.AppendFloat(p.buf, v.Float(), 'f', -1, v.Type().Bits())
	case kind == reflect.String:
		p.text(v.String())
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		p.text(string(v.Bytes()[:min(v.Len(), p.limit)]))
	case kind == reflect.Slice || kind == reflect.Array:
		p.list('[', ']', v.Len(), func(i int) { p.value(v.Index(i), depth+1) })
	case kind == reflect.Struct:
		p.fields(v, depth)
	case kind == reflect.Map:
		p.entries(v, depth)
	default:
		p.text(fmt.Sprint(v))
	}
}

// marshaled writes a value that has a text of its own, such as a time, and reports whether v has one.
func (p *printer) marshaled(v reflect.Value) bool {
	if v.CanAddr() {
		v = v.Addr()
	}
	if !v.CanInterface() || v.Type().NumMethod() == 0 {
		return false
	}
	m, ok := v.Interface().(encoding.TextMarshaler)
	if !ok {
		return false
	}
	defer func() { _ = recover() }() // looking at a record must not fail its job; the fields are shown then
	text, err := m.MarshalText()
	if err == nil {
		p.text(string(text))
	}
	return err == nil
}

func (p *printer) list(begin, end byte, n int, item func(i int)) {
	p.buf = append(p.buf, begin)
	for i := 0; i < n && !p.full(); i++ {
		if i > 0 {
			p.buf = append(p.buf, ',')
		}
		item(i)
	}
	p.buf = append(p.buf, end)
}

// fields writes a struct. A field that is tagged `json:"-"` may be a secret: its value is left out.
func (p *printer) fields(v reflect.Value, depth int) {
	p.list('{', '}', v.NumField(), func(i int) {
		f, value := v.Type().Field(i), v.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" {
			name, value = "", reflect.ValueOf("(hidden)")
		}
		p.text(cmp.Or(name, f.Name))
		p.buf = append(p.buf, ':')
		p.value(value, depth+1)
	})
}

func (p *printer) entries(v reflect.Value, depth int) {
	if v.Len() > maxEntries {
		p.text(fmt.Sprintf("(%d entries)", v.Len()))
		return
	}
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	p.list('{', '}', len(keys), func(i int) {
		p.text(fmt.Sprint(keys[i]))
		p.buf = append(p.buf, ':')
		p.value(v.MapIndex(keys[i]), depth+1)
	})
}

func (p *printer) text(s string) {
	p.buf = append(p.buf, '"')
	for _, r := range s {
		switch {
		case p.full():
			return
		case r == '"' || r == '\\':
			p.buf = append(p.buf, '\\', byte(r))
		case r < ' ':
			p.buf = fmt.Appendf(p.buf, `\u%04x`, r)
		default:
			p.buf = utf8.AppendRune(p.buf, r)
		}
	}
	p.buf = append(p.buf, '"')
}

// WithField appends a field to each line that is a JSON object. A Condition prefers an earlier field of the same name.
func WithField(objects, name, value string) string {
	const limit = 256
	lines, field := strings.Split(objects, "\n"), JSON(name, limit)+":"+JSON(value, limit)+"}"
	for i, line := range lines {
		if open, isObject := strings.CutSuffix(line, "}"); line == "{}" {
			lines[i] = open + field
		} else if isObject {
			lines[i] = open + "," + field
		}
	}
	return strings.Join(lines, "\n")
}
