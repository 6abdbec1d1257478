package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
)

// A value is nil, a bool, an int64, a string, a time (times.go), an array ([]any), or one of the following types.
type (
	// vector is an int2vector or an oidvector. Its subscripts begin at 0.
	vector []any
	// record is a result of _pg_expandarray.
	record map[string]any
	// objectName is a regclass, regtype or regnamespace: an OID that is shown as a name.
	objectName struct {
		oid  int64
		name string
	}
)

func typeOfConstant(v any) uint32 {
	switch v := v.(type) {
	case bool:
		return boolean
	case int64:
		if int64(int32(v)) != v {
			return bigint
		}
		return integer
	}
	return 0
}

// ParseBool reads a boolean as PostgreSQL does.
func ParseBool(s string) (value, ok bool) {
	s = strings.ToLower(strings.TrimSpace(s))
	value = slices.Contains([]string{"t", "true", "y", "yes", "on", "1"}, s)
	return value, value || slices.Contains([]string{"f", "false", "n", "no", "off", "0"}, s)
}

func isTrue(v any) bool {
	b, ok := v.(bool)
	if !ok && v != nil {
		if b, ok = ParseBool(toText(v)); !ok {
			fail("22P02", "cannot parse %.40q as boolean", toText(v))
		}
	}
	return b
}

func toInt(v any) int64 {
	switch v := v.(type) {
	case int64:
		return v
	case objectName:
		return v.oid
	case bool:
		if v {
			return 1
		}
		return 0
	}
	n, err := strconv.ParseInt(strings.TrimSpace(toText(v)), 10, 64)
	if err != nil {
		fail("22P02", "cannot parse %.40q as integer", toText(v))
	}
	return n
}

var arrayEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func toText(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	case bool:
		return strconv.FormatBool(v)[:1]
	case objectName:
		return v.name
	case time.Time:
		return v.UTC().Format(timeLayout)
	case time.Duration:
		return intervalText(v)
	case vector:
		return joined(v, " ")
	case record:
		return "(" + toText(v["x"]) + "," + toText(v["n"]) + ")"
	case []any:
		texts := make([]string, len(v))
		for i, element := range v {
			if texts[i] = toText(element); element == nil {
				texts[i] = "NULL"
			} else if t := texts[i]; t == "" || strings.EqualFold(t, "null") || strings.ContainsAny(t, "{},\"\\"+arraySpace) {
				texts[i] = `"` + arrayEscapes.Replace(t) + `"`
			}
		}
		return "{" + strings.Join(texts, ",") + "}"
	}
	return fmt.Sprint(v)
}

// ArrayText is the text of an array, given those of its elements, with nil for null.
func ArrayText(texts []any) string { return toText(texts) }

// joined concatenates the values that are not null.
func joined(values []any, separator string) string {
	var texts []string
	for _, v := range withoutNulls(values) {
		texts = append(texts, toText(v))
	}
	return strings.Join(texts, separator)
}

func withoutNulls(values []any) []any {
	return slices.DeleteFunc(slices.Clone(values), func(v any) bool { return v == nil })
}

func toArray(v any) []any {
	switch v := v.(type) {
	case nil:
		return nil
	case []any:
		return v
	case vector:
		return v
	}
	array, ok := ParseArray(toText(v))
	if !ok {
		fail("22P02", "cannot parse %.40q as an array", toText(v))
	}
	return array
}

const arraySpace = " \t\n\r\v\f"

// ParseArray reads the text of an array of one dimension. Its elements are strings or nil. As in PostgreSQL, and unlike
// in pgtype, spaces around an element do not count.
func ParseArray(text string) (array []any, ok bool) {
	rest, ok := strings.CutPrefix(strings.Trim(text, arraySpace), "{")
	if !ok || strings.TrimLeft(rest, arraySpace) == "}" {
		return []any{}, ok
	}
	for {
		var element any
		element, rest, ok = parseElement(strings.TrimLeft(rest, arraySpace))
		if !ok {
			return nil, false
		}
		array, rest = append(array, element), strings.TrimLeft(rest, arraySpace)
		if !strings.HasPrefix(rest, ",") {
			return array, rest == "}"
		}
		rest = rest[1:]
	}
}

func parseElement(text string) (element any, rest string, ok bool) {
	var b []byte
	text, quoted := strings.CutPrefix(text, `"`)
	literal := 0 // the bytes of b up to its last escape
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			b = append(b, text[i])
			literal = len(b)
		case quoted && c == '"':
			return string(b), text[i+1:], true
		case !quoted && strings.IndexByte(`{}",`, c) >= 0:
			value := string(b[:literal]) + strings.TrimRight(string(b[literal:]), arraySpace)
			return when(literal > 0 || !strings.EqualFold(value, "null"), value), text[i:], value != ""
		default:
			b = append(b, c)
		}
	}
	return nil, "", false
}

func arrayFrom(texts []string) (array []any) {
	for _, t := range texts {
		array = append(array, t)
	}
	return array
}

func lowerBound(array any) int64 {
	_, fromZero := array.(vector)
	return toInt(!fromZero)
}

// compare orders two values, with null last. A string takes the type of the other value.
func compare(a, b any) int {
	if a == nil || b == nil {
		return int(toInt(a == nil) - toInt(b == nil))
	}
	for _, v := range [...]any{a, b} {
		switch v.(type) {
		case int64, objectName:
			return cmp.Compare(toInt(a), toInt(b))
		case bool:
			return int(toInt(isTrue(a)) - toInt(isTrue(b)))
		case time.Time:
			return toTime(a).Compare(toTime(b))
		case time.Duration:
			return cmp.Compare(toInterval(a), toInterval(b))
		case []any, vector:
			return slices.CompareFunc(toArray(a), toArray(b), compare)
		}
	}
	return strings.Compare(toText(a), toText(b))
}

// keyOf is equal for equal values.
func keyOf(values ...any) string {
	var key []byte
	for _, v := range values {
		if o, ok := v.(objectName); ok {
			v = o.oid
		}
		if key = append(key, ','); v != nil {
			key = strconv.AppendQuote(key, toText(v))
		}
	}
	return string(key)
}

func (r *run) cast(v any, oid uint32) any {
	b, isBool := v.(bool)
	switch {
	case v == nil:
		return nil
	case oid == boolean:
		return isTrue(v)
	case oid == pgtype.Int2OID || oid == integer || oid == bigint || oid == pgtype.OIDOID:
		return toInt(v)
	case oid == pgtype.IntervalOID:
		return toInterval(v)
	case isObjectName(oid):
		found := r.object(v, oid)
		if found == nil {
			fail("42P01", "%.80q does not exist", toText(v))
		}
		return found
	case ElementOf(oid) != 0:
		elements := slices.Clone(toArray(v))
		for i, element := range elements {
			elements[i] = r.cast(element, ElementOf(oid))
		}
		return elements
	case isBool:
		return strconv.FormatBool(b)
	}
	return toText(v)
}
