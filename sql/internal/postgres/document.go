package postgres

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// This file has the tree on which the JSON operators work. Columns hold json and jsonb as strings, so an operator parses its operand into
// a document, and prints its result. As in PostgreSQL, json keeps its spelling. jsonb is normalized: numbers lose their exponents, the
// keys of an object are sorted by length and then by bytes, and only the last of equal keys remains.

// shape is the type of a JSON value, in the order in which jsonb sorts.
type shape byte

const (
	nullShape shape = iota
	stringShape
	numberShape
	booleanShape
	arrayShape
	objectShape
)

func (s shape) String() string {
	return [...]string{"null", "string", "number", "boolean", "array", "object"}[s]
}

// document is a parsed json or jsonb value.
type document struct {
	shape shape
	name  string // its key in an object
	text  string // of a scalar; a string has no quotes or escapes
	raw   string // of json, which keeps its spelling; empty for jsonb
	items []*document
}

// documentReader parses text that json.Valid has accepted, so it checks neither syntax nor bounds. binary selects jsonb.
type documentReader struct {
	rest   string
	binary bool
	digits int // of all numbers, which an exponent makes longer than their source
}

// readDocument parses a value of jsonKind or jsonbKind.
func readDocument(s string, k types.Kind) (*document, error) {
	if len(s) > maxText {
		return nil, errLongText
	} else if !json.Valid([]byte(s)) {
		return nil, invalid(s, k)
	}
	return (&documentReader{rest: s, binary: k == jsonbKind}).value()
}

// peek skips blanks and separators.
func (r *documentReader) peek() byte {
	r.rest = strings.TrimLeft(r.rest, " \t\r\n,:")
	return r.rest[0]
}

func (r *documentReader) value() (d *document, err error) {
	first := r.peek()
	d, start := &document{}, r.rest
	switch first {
	case '[':
		d.shape = arrayShape
		err = r.items(d)
	case '{':
		d.shape = objectShape
		err = r.items(d)
	case '"':
		d.shape = stringShape
		d.text, err = r.quoted()
	default:
		err = r.bare(d)
	}
	if !r.binary {
		d.raw = start[:len(start)-len(r.rest)]
	}
	return d, err
}

func (r *documentReader) items(d *document) (err error) {
	r.rest = r.rest[1:]
	for next := r.peek(); next != ']' && next != '}'; next = r.peek() {
		name := ""
		if d.shape == objectShape {
			if name, err = r.quoted(); err != nil {
				return err
			}
		}
		item, err := r.value()
		if err != nil {
			return err
		}
		item.name, d.items = name, append(d.items, item)
	}
	r.rest = r.rest[1:]
	if r.binary && d.shape == objectShape {
		d.sortMembers()
	}
	return nil
}

// bare reads null, a boolean or a number.
func (r *documentReader) bare(d *document) error {
	end := strings.IndexAny(r.rest, " \t\r\n,]}")
	if end < 0 {
		end = len(r.rest)
	}
	d.text, r.rest = r.rest[:end], r.rest[end:]
	switch d.text {
	case "null":
	case "true", "false":
		d.shape = booleanShape
	default:
		d.shape = numberShape
	}
	if d.shape != numberShape || !r.binary || !strings.ContainsAny(d.text, "-eE") && end < maxNumericDigits {
		return nil
	}
	n, err := parse(d.text, types.Decimal, nil)
	if err != nil {
		return err
	}
	d.text = n.(string)
	r.digits += len(d.text)
	if r.digits > maxText {
		return errLongText
	}
	return nil
}

// quoted reads a string. It refuses an escaped NUL and half a surrogate pair. The latter shows as a U+FFFD that the input did not have.
func (r *documentReader) quoted() (s string, _ error) {
	end, escaped, replacements := 1, false, 0
	for ; r.rest[end] != '"'; end++ {
		if r.rest[end] == '\\' {
			end, escaped = end+1, true
			if r.rest[end] == 'u' && strings.EqualFold(r.rest[end+1:end+5], "fffd") {
				replacements++
			}
		}
	}
	raw := r.rest[:end+1]
	r.rest = r.rest[end+1:]
	if !escaped {
		return raw[1:end], nil
	}
	err := json.Unmarshal([]byte(raw), &s) // it turns half a surrogate pair into U+FFFD
	if err != nil || strings.Contains(s, "\x00") || strings.Count(s, "\ufffd") > replacements+strings.Count(raw, "\ufffd") {
		return "", fmt.Errorf("unsupported Unicode escape sequence in the JSON string %.60s", raw)
	}
	return s, nil
}

func byName(a, b *document) int {
	return cmp.Or(len(a.name)-len(b.name), strings.Compare(a.name, b.name))
}

// sortMembers puts an object into the order of jsonb, and keeps the last of equal keys.
func (d *document) sortMembers() {
	slices.Reverse(d.items)
	slices.SortStableFunc(d.items, byName)
	d.items = slices.CompactFunc(d.items, func(a, b *document) bool { return a.name == b.name })
}

func appendQuoted(b []byte, s string) []byte {
	b = append(b, '"')
	for _, c := range []byte(s) {
		if c >= ' ' && c != '"' && c != '\\' {
			b = append(b, c)
		} else if i := strings.IndexByte("\"\\\b\f\n\r\t", c); i >= 0 {
			b = append(b, '\\', `"\bfnrt`[i])
		} else {
			b = fmt.Appendf(b, `\u%04x`, c)
		}
	}
	return append(b, '"')
}

func (d *document) appendTo(b []byte) []byte {
	brackets := "[]"
	switch d.shape {
	case stringShape:
		return appendQuoted(b, d.text)
	case objectShape:
		brackets = "{}"
	case arrayShape:
	default:
		return append(b, d.text...)
	}
	b = append(b, brackets[0])
	for i, item := range d.items {
		if i > 0 {
			b = append(b, ", "...)
		}
		if d.shape == objectShape {
			b = append(appendQuoted(b, item.name), ": "...)
		}
		b = item.appendTo(b)
	}
	return append(b, brackets[1])
}

// value is d, which may be nil, as a json or jsonb value. If unquoted is set, it is the text that ->> gives.
func (d *document) value(unquoted bool) types.Value {
	switch {
	case d == nil || unquoted && d.shape == nullShape:
		return nil
	case unquoted && d.shape == stringShape:
		return d.text
	case d.raw != "":
		return d.raw
	}
	return string(d.appendTo(nil))
}

// key returns a string that compares as jsonb values do.
func (d *document) key() string {
	if d.shape == arrayShape && len(d.items) == 0 { // at the top level, PostgreSQL sorts it before all scalars
		return ""
	}
	return string(d.appendKey(nil))
}

func (d *document) appendKey(b []byte) []byte {
	b = append(b, '0'+byte(d.shape))
	if d.shape == numberShape {
		return append(append(b, numericOf(d.text).key()...), 0)
	} else if d.shape < arrayShape {
		return append(append(b, d.text...), 0)
	}
	b = fmt.Appendf(b, "%08d", len(d.items))
	for _, item := range d.items {
		b = item.appendKey(append(append(b, item.name...), 0))
	}
	return b
}

// asArray returns the elements of an array, or else d alone.
func (d *document) asArray() []*document {
	if d.shape == arrayShape {
		return d.items
	}
	return []*document{d}
}

// elementAt counts a negative index from the end. It returns nil for an index that is out of range.
func elementAt(items []*document, i int64) *document {
	if i < 0 {
		i += int64(len(items))
	}
	if i < 0 || i >= int64(len(items)) {
		return nil
	}
	return items[i]
}

// follow returns the value at a path of keys and indexes, or nil. Of duplicate keys, it takes the last under which the path exists.
func (d *document) follow(path []types.Value) *document {
	if d == nil || len(path) == 0 {
		return d
	}
	step, ok := path[0].(string)
	if d.shape == arrayShape {
		i, err := strconv.ParseInt(strings.TrimLeft(step, blanks), 10, 32)
		if err != nil { // an array has no such key
			return nil
		}
		return elementAt(d.items, i).follow(path[1:])
	}
	for _, item := range slices.Backward(d.items) {
		if ok && item.name == step {
			if found := item.follow(path[1:]); found != nil {
				return found
			}
		}
	}
	return nil
}

// contains is @> below the top level, where an array does not contain a scalar.
func (d *document) contains(part *document) bool {
	switch {
	case d.shape != part.shape:
		return false
	case d.shape == numberShape && strings.Contains(d.text+part.text, "."):
		return numericOf(d.text).equals(numericOf(part.text))
	}
	if len(part.items) == 0 {
		return d.text == part.text
	}
	candidates := map[string][]*document{}
	for _, item := range d.items {
		candidates[item.searchKey()] = append(candidates[item.searchKey()], item)
	}
	for _, wanted := range part.items {
		matches := func(item *document) bool { return item.name == wanted.name && item.contains(wanted) }
		if !slices.ContainsFunc(candidates[wanted.searchKey()], matches) {
			return false
		}
	}
	return d.text == part.text
}

// searchKey is equal for two items of which one contains the other. Numbers may differ in the zeros at their end.
func (d *document) searchKey() string { return d.name + "\x00" + strings.TrimRight(d.text, ".0") }

// has is the operator ?.
func (d *document) has(key string) bool {
	if d.shape == objectShape {
		return d.follow([]types.Value{key}) != nil
	}
	return slices.ContainsFunc(d.asArray(), func(item *document) bool { return item.shape == stringShape && item.text == key })
}

func (d *document) stripNulls() {
	d.items = slices.DeleteFunc(d.items, func(item *document) bool { return d.shape == objectShape && item.shape == nullShape })
	for _, item := range d.items {
		item.stripNulls()
	}
}
