package postgres

import (
	"encoding/json"
	"fmt"
	"math/big"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has the casts and comparisons of json, jsonb and char(n). The engine has no such types, so a column holds their values as a
// VARCHAR whose type carries a mark (types.Marked). Within this package, each mark has a kind of its own.
//
// These kinds are not in kindNames, so a construct refuses them unless it handles them explicitly. An interval is marked only in a column:
// see settle.

const (
	jsonKind  types.Kind = 100
	jsonbKind types.Kind = 101
	charKind  types.Kind = 102
)

var (
	markedKinds = map[string]types.Kind{
		types.PostgresJSON: jsonKind, types.PostgresJSONB: jsonbKind, types.PostgresChar: charKind, types.PostgresInterval: intervalKind,
	}
	marks       = map[types.Kind]string{jsonKind: types.PostgresJSON, jsonbKind: types.PostgresJSONB, charKind: types.PostgresChar}
	markedNames = map[types.Kind]string{jsonKind: "json", jsonbKind: "jsonb", charKind: "character"}
)

func isJSON(k types.Kind) bool { return k == jsonKind || k == jsonbKind }

func kindOf(t types.Type) types.Kind {
	if k, ok := markedKinds[t.Mark()]; ok {
		return k
	}
	return t.Kind
}

// elementMark is the mark of t, or of its elements.
func elementMark(t types.Type) string {
	if t.Elem != nil {
		return t.Elem.Mark()
	}
	return t.Mark()
}

// CheckKey refuses a type whose equal values may have different bytes, such as the jsonb values 1 and 1.0. Operators compare keys by
// their bytes.
func CheckKey(t types.Type, clause string) error {
	if t.Interval == packedMark {
		t = types.Marked(types.PostgresInterval)
	}
	if mark := elementMark(t); mark != "" && (mark != types.PostgresChar || t.Length == types.MaxLength) {
		return fmt.Errorf("%s is not supported for values of type %s: cast them to text", clause, nameOf(markedKinds[mark]))
	}
	return nil
}

// NeedsKey reports whether values of t can be grouped, but only by their SortKey.
func NeedsKey(t types.Type) bool {
	return t.Mark() != "" && t.Mark() != types.PostgresJSON && CheckKey(t, "") != nil
}

// SortKey returns a string that compares as x does, which has a marked type.
func SortKey(x expr.Expr) (expr.Expr, error) {
	k := kindOf(x.Type())
	if k == jsonKind {
		return nil, fmt.Errorf("values of type %s cannot be compared or sorted: cast them to jsonb", nameOf(k))
	}
	key := func(a []types.Value) (types.Value, error) {
		if k == charKind {
			return strings.TrimRight(a[0].(string), " "), nil
		}
		if k == intervalKind {
			v, err := parse(a[0].(string), k, nil)
			if err != nil {
				return nil, err
			}
			return numeric{digits: big.NewInt(intervalOf(v).span())}.key(), nil
		}
		d, err := readDocument(a[0].(string), k)
		if err != nil {
			return nil, err
		}
		return d.key(), nil
	}
	return expr.NewCall(nameOf(k)+" key", ":postgres", []expr.Expr{x}, text, true, func(*expr.Env) expr.Scalar { return key }), nil
}

// sortKeys converts values to the marked kind k, and returns strings whose bytes compare as those values do.
func (b *binder) sortKeys(k types.Kind, values []value) (keys []expr.Expr) {
	for _, v := range values {
		key, err := SortKey(b.convert(v, k).x)
		if err != nil {
			b.fail("%v", err)
		}
		keys = append(keys, key)
	}
	return keys
}

// parseJSON checks a json value, or gives a jsonb value its normal form.
func parseJSON(s string, k types.Kind) (types.Value, error) {
	if k == jsonKind && len(s) <= maxText && json.Valid([]byte(s)) {
		return s, nil
	}
	d, err := readDocument(s, k)
	if err != nil {
		return nil, err
	}
	return d.value(false), nil
}

// retyped gives a string another type, and leaves its value.
func (b *binder) retyped(v value, t types.Type) value {
	return b.of(b.call("retype", t, func(a []types.Value) (types.Value, error) { return a[0], nil }, v.x))
}

// convertMarked converts v to another kind, where at least one of the two kinds is json, jsonb or char(n).
func (b *binder) convertMarked(v value, to types.Kind) value {
	switch {
	case v.kind == charKind:
		return b.convert(b.of(must(SortKey(v.x))), to)
	case to == charKind:
		return b.retyped(b.convert(v, types.Varchar), storage(to))
	case v.kind == jsonKind && to == types.Varchar:
		return b.retyped(v, text)
	case v.kind == jsonbKind && (to == types.Varchar || to == jsonKind):
		return b.onDocument("text", storage(to), v, func(d *document, _ []types.Value) (types.Value, error) { return d.value(false), nil })
	case v.kind == jsonbKind && to == types.Boolean:
		return b.convert(b.scalarOf(v, booleanShape), to)
	case v.kind == jsonbKind && isNumber(to):
		return b.convert(loose(b.scalarOf(v, numberShape).x), to)
	case !isJSON(to) || v.kind != types.Varchar && v.kind != jsonKind:
		b.fail("cannot cast type %s to %s", nameOf(v.kind), nameOf(to))
	}
	return b.of(b.call(nameOf(to), storage(to), func(a []types.Value) (types.Value, error) { return parseJSON(a[0].(string), to) }, v.x))
}

// scalarOf is the text of a jsonb value that must have a certain shape.
func (b *binder) scalarOf(v value, want shape) value {
	return b.onDocument(want.String(), text, v, func(d *document, _ []types.Value) (types.Value, error) {
		if d.shape != want {
			return nil, fmt.Errorf("cannot cast a jsonb %v to a %v", d.shape, want)
		}
		return d.text, nil
	})
}

// castMarked binds a cast to a marked type. A cast to char(n) truncates or pads the value to n characters.
func (b *binder) castMarked(v value, to types.Type) value {
	v = b.convert(v, kindOf(to))
	if to.Length == types.MaxLength {
		return v
	} else if to.Length > maxText {
		b.fail("%v", errLongText)
	}
	return b.of(b.call("character", to, func(a []types.Value) (types.Value, error) {
		s := left(a[0].(string), int64(to.Length))
		return s + strings.Repeat(" ", to.Length-int(length(s))), nil
	}, v.x))
}

// charsAsText converts the arguments of type char(n) of a function of strings. Most functions do not see the padding.
func (b *binder) charsAsText(name string, args []value) {
	for i, v := range args {
		switch {
		case v.kind != charKind:
		case name == "concat", name == "concat_ws" && i > 0, name == "octet_length", strings.Contains(name, "~") && i == 0:
			args[i] = b.retyped(v, text)
		default:
			args[i] = b.convert(v, types.Varchar)
		}
	}
}

// kindBesideChar is the kind in which a string is compared with a char(n). Only text keeps its trailing blanks.
func (b *binder) kindBesideChar(v value) types.Kind {
	if v.argument || v.x.Type().Length < types.MaxLength || v.node != nil && b.ComparesAsChar(v.node) {
		return charKind
	}
	return types.Varchar
}

func isString(k types.Kind) bool { return k == types.Varchar || k == charKind }
