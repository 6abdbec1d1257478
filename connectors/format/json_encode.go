package format

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strings"
	"unicode/utf8"
)

// sliceWriter lets a json.Encoder append to a slice.
type sliceWriter struct{ buf []byte }

func (w *sliceWriter) Write(b []byte) (int, error) {
	w.buf = append(w.buf, b...)
	return len(b), nil
}

func newJSONEncoder[T any]() Encoder[T] {
	var w sliceWriter
	enc := json.NewEncoder(&w)
	enc.SetEscapeHTML(false)
	return func(buf []byte, v *T) ([]byte, error) {
		w.buf = buf
		if err := enc.Encode(v); err != nil {
			if path := findField(reflect.ValueOf(v).Elem(), isNoNumber, 0); path != "" {
				return buf, fmt.Errorf("field %s is NaN or infinite, which JSON has no number for", path)
			}
			return buf, err
		}
		out := w.buf[:len(w.buf)-1] // the line end
		if bytes.Contains(out[len(buf):], replaced) {
			if path := findField(reflect.ValueOf(v).Elem(), isNoText, 0); path != "" {
				return buf, fmt.Errorf("field %s is %w", path, ErrNotUTF8)
			}
		}
		return out, nil
	}
}

// replaced is what encoding/json writes for a byte that is not valid UTF-8.
var replaced = []byte("\ufffd")

func isNoNumber(v reflect.Value) bool {
	return v.CanFloat() && (math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0))
}

func isNoText(v reflect.Value) bool {
	return v.Kind() == reflect.String && !utf8.ValidString(v.String())
}

// maxDepth is how deep findField looks; a record that refers to itself would have no end.
const maxDepth = 100

// findField returns where in v the first bad value is, as in "order.items.2.price"; "." for v itself and "" for nowhere.
func findField(v reflect.Value, bad func(reflect.Value) bool, depth int) string {
	if depth > maxDepth || !v.IsValid() {
		return ""
	}
	if bad(v) {
		return "."
	}
	under := func(name string, e reflect.Value) string {
		path := findField(e, bad, depth+1)
		switch path {
		case "":
			return ""
		case ".":
			return name
		}
		return name + "." + path
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return findField(v.Elem(), bad, depth+1)
	case reflect.Struct:
		return findInStruct(v, under)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if path := under(fmt.Sprint(i), v.Index(i)); path != "" {
				return path
			}
		}
	case reflect.Map:
		first := "" // in order, so that the same record always gives the same message
		for iter := v.MapRange(); iter.Next(); {
			path := under(fmt.Sprint(iter.Key()), iter.Value())
			if path == "" && bad(iter.Key()) {
				path = fmt.Sprintf("%q", iter.Key())
			}
			if path != "" && (first == "" || path < first) {
				first = path
			}
		}
		return first
	}
	return ""
}

func findInStruct(v reflect.Value, under func(string, reflect.Value) string) string {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || !f.IsExported() && !f.Anonymous {
			continue
		}
		if name == "" {
			name = f.Name
		}
		if path := under(name, v.Field(i)); path != "" {
			return path
		}
	}
	return ""
}
