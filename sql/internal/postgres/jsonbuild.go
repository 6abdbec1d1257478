package postgres

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has the functions and aggregates that build JSON. Each writes json, with PostgreSQL's spacing. jsonb is a cast of that.
//
// The names in upper case are operations that the parser generates. It rewrites the aggregates to ARRAY_AGG:
//
//	json_agg(x)            JSON ARRAY(ARRAY_AGG(JSON ENTRY(x)))
//	json_agg(DISTINCT x)   JSON SET(ARRAY_AGG(JSON SET ENTRY(x)))
//	json_object_agg(k, v)  JSON OBJECT(ARRAY_AGG(JSON ENTRY(k, v)))
//
// JSON ROW builds an object from a whole row, and JSON ROW ENTRY is the entry of such an object.

// layout is the punctuation of an array, or of an object if it has a colon.
type layout struct{ open, colon, comma, end string }

var (
	builtArray       = layout{"[", "", ", ", "]"}
	builtObject      = layout{"{", " : ", ", ", "}"}
	aggregatedObject = layout{"{ ", " : ", ", ", " }"}
	compactArray     = layout{"[", "", ",", "]"}
	compactObject    = layout{"{", ":", ",", "}"}
)

// lineBreak precedes an array or a row in the result of json_agg, unless that is the first.
const lineBreak = "\n "

// join writes JSON texts and nulls. For an object, keys and values alternate.
func (l layout) join(items []types.Value) (types.Value, error) {
	b := []byte(l.open)
	for i, item := range items {
		isKey := l.colon != "" && i%2 == 0
		if l.colon != "" && !isKey {
			b = append(b, l.colon...)
		} else if i > 0 {
			b = append(b, l.comma...)
		}
		switch s, ok := item.(string); {
		case len(b)+len(s) > maxText:
			return nil, errLongText
		case isKey && !ok:
			return nil, errors.New("the key of a JSON object must not be null")
		case isKey && s[0] != '"':
			b = appendQuoted(b, s)
		case ok:
			b = append(b, s...)
		default:
			b = append(b, "null"...)
		}
	}
	return string(b) + l.end, nil
}

// scalarJSON returns the JSON text of a scalar that is not null. A numeric must already be in its text form.
func scalarJSON(v types.Value, k types.Kind, zone *time.Location) string {
	s := format(v, k, zone)
	switch {
	case isJSON(k), k == types.Boolean, isNumber(k) && !strings.ContainsAny(s, "NI"): // NaN and Infinity become strings
		return s
	case isMoment(k):
		s = strings.Replace(s, " ", "T", 1)
		if k == types.TimestampLtz && s[len(s)-len(":00")] != ':' {
			s += ":00"
		}
	}
	return string(appendQuoted(nil, s))
}

// toJSON binds to_json(v), which converts a value to its JSON text.
func (b *binder) toJSON(v value) value {
	if v.argument {
		b.fail("a parameter that becomes JSON needs a cast, as in $1::text or $1::jsonb")
	}
	v = b.known(v)
	switch {
	case isJSON(v.kind):
		return b.convert(v, jsonKind)
	case v.kind == types.Array:
		return b.arrayToJSON(v)
	case v.kind == types.Decimal:
		return b.retyped(b.convert(v, types.Varchar), storage(jsonKind))
	case kindNames[v.kind] == "" && v.kind != charKind:
		b.noFunction("to_json", []value{v})
	}
	return b.of(b.open("to_json of "+nameOf(v.kind), storage(jsonKind), true, func(zone *time.Location) expr.Scalar {
		return func(a []types.Value) (types.Value, error) { return scalarJSON(a[0], v.kind, zone), nil }
	}, v.x))
}

func (b *binder) arrayToJSON(v value) value {
	t := b.elementType(v)
	element := b.of(&expr.Literal{T: t})
	if element.vague || t.IsTimestamp() && t.Nanos() {
		b.fail("this array of %v cannot become JSON: round or cast its elements", t)
	}
	return b.of(b.open("to_json of array of "+t.String(), storage(jsonKind), true, func(zone *time.Location) expr.Scalar {
		return func(a []types.Value) (types.Value, error) {
			items := slices.Clone(a[0].([]types.Value))
			for i, item := range items {
				if n, ok := item.(types.Int128); ok {
					items[i] = n.Text(t.Scale)
				} else if item != nil {
					items[i] = scalarJSON(item, element.kind, zone)
				}
			}
			return compactArray.join(items)
		}
	}, v.x))
}

// jsonItems converts the arguments of a builder to those of l.join.
func (b *binder) jsonItems(l layout, args []value) (items []expr.Expr) {
	if l.colon != "" && len(args)%2 != 0 {
		b.fail("a JSON object needs an even number of arguments: keys and values in turn")
	}
	for i, v := range args {
		if l.colon != "" && i%2 == 0 && (isJSON(v.kind) || v.kind == types.Array) {
			b.fail("the key of a JSON object must be a scalar, not %s", nameOf(v.kind))
		}
		items = append(items, b.toJSON(v).x)
	}
	return items
}

// buildJSON binds a function that builds JSON, or one of the parser's operations above. It reports false for any other name. An entry of
// an object is one string: the JSON texts of its key and its value, separated by entrySeparator. A null is empty there.
func (b *binder) buildJSON(name string, args []value) (_ value, ok bool) {
	built := func(l layout) value { return b.of(b.lenient(name, storage(jsonKind), l.join, b.jsonItems(l, args)...)) }
	switch k, function := jsonFamily(name); {
	case len(args) == 1 && (name == "to_json" || name == "array_to_json" && args[0].kind == types.Array):
		return b.toJSON(args[0]), true
	case len(args) == 1 && name == "to_jsonb":
		return b.convert(b.toJSON(args[0]), jsonbKind), true
	case name == "JSON ROW":
		return built(compactObject), true
	case function == "build_object":
		return b.convert(built(builtObject), k), true
	case function == "build_array":
		return b.convert(built(builtArray), k), true
	case name == "JSON ENTRY" && len(args) == 2:
		return b.of(b.lenient(name, text, func(a []types.Value) (types.Value, error) {
			key, _ := a[0].(string)
			item, _ := a[1].(string)
			return key + entrySeparator + item, nil
		}, b.jsonItems(builtObject, args)...)), true
	case name == "JSON ROW ENTRY", name == "JSON ENTRY" && args[0].kind == types.Array:
		broken := func(a []types.Value) (types.Value, error) { return lineBreak + entrySeparator + a[0].(string), nil }
		return b.of(b.call("JSON ROW ENTRY", text, broken, b.toJSON(args[0]).x)), true
	case name == "JSON SET ENTRY" && (args[0].kind == intervalKind || args[0].kind == charKind):
		keyed := func(a []types.Value) (types.Value, error) {
			return keyMark + a[0].(string) + entrySeparator + a[1].(string), nil
		}
		return b.of(b.call(name, text, keyed, must(SortKey(b.settle(args[0]))), b.toJSON(args[0]).x)), true
	case name == "JSON SET ENTRY":
		return b.buildJSON("JSON ENTRY", args)
	case name == "JSON ENTRY":
		return b.retyped(b.toJSON(args[0]), text), true
	case name == "JSON OBJECT":
		return b.of(b.call(name, storage(jsonKind), objectOfEntries, args[0].x)), true
	case name == "JSON ARRAY", name == "JSON SET":
		return b.of(b.call(name, storage(jsonKind), func(a []types.Value) (types.Value, error) {
			return arrayOfEntries(a[0].([]types.Value), name == "JSON SET")
		}, args[0].x)), true
	}
	return value{}, false
}

// entrySeparator occurs in no JSON text. An entry of an array has no key, or lineBreak in its place.
const entrySeparator = "\x01"

// keyMark begins an entry of a set whose equal values may have different JSON, such as the intervals 1 day and 24:00:00. The value's
// SortKey follows, then entrySeparator and the JSON text.
const keyMark = "="

// objectOfEntries joins the entries that ARRAY_AGG has collected in a[0] into a JSON object.
func objectOfEntries(a []types.Value) (types.Value, error) {
	var items []types.Value
	for _, entry := range a[0].([]types.Value) {
		for _, s := range strings.SplitN(entry.(string), entrySeparator, 2) {
			if s == "" {
				items = append(items, nil)
			} else {
				items = append(items, s)
			}
		}
	}
	return aggregatedObject.join(items)
}

// arrayOfEntries joins entries into a JSON array. With distinct, it keeps only the first of the entries that are equal by their
// keys, or else as jsonb.
func arrayOfEntries(entries []types.Value, distinct bool) (types.Value, error) {
	items, seen := make([]types.Value, 0, len(entries)), map[types.Value]bool{}
	for _, item := range entries {
		s, _ := item.(string)
		if rest, breaks := strings.CutPrefix(s, lineBreak+entrySeparator); breaks {
			item = rest
			if len(items) > 0 {
				item = lineBreak + rest
			}
		}
		var key types.Value
		if strings.HasPrefix(s, keyMark) {
			end := strings.LastIndex(s, entrySeparator)
			key, item = s[:end], s[end+len(entrySeparator):]
		} else if distinct && item != nil {
			d, err := readDocument(item.(string), jsonbKind)
			if err != nil {
				return nil, err
			}
			key = d.key()
		}
		if !seen[key] {
			items, seen[key] = append(items, item), distinct
		}
	}
	return builtArray.join(items)
}
