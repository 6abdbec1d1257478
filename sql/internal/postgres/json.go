package postgres

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has the operators and functions that read JSON.

// documentFunc is a function of a JSON value and further arguments. It may change d.
type documentFunc func(d *document, a []types.Value) (types.Value, error)

// onDocument binds a call with the result type t. For each row, the call parses the JSON value v, and passes it to f with the values of
// more.
func (b *binder) onDocument(name string, t types.Type, v value, f documentFunc, more ...expr.Expr) value {
	return b.of(b.call(nameOf(v.kind)+" "+name, t, func(a []types.Value) (types.Value, error) {
		d, err := readDocument(a[0].(string), v.kind)
		if err != nil {
			return nil, err
		}
		return f(d, a[1:])
	}, append([]expr.Expr{v.x}, more...)...))
}

func isTexts(v value) bool { return v.kind == types.Array && v.x.Type().Elem.IsText() }

// isJSONOperator reports whether an operator with these operands is one of JSON.
func isJSONOperator(op string, l, r value) bool {
	switch op {
	case "->", "->>", "#>", "#>>", "@>", "<@", "?", "?|", "?&":
		return true
	case "-":
		return l.kind == jsonbKind
	case "||":
		return (l.kind == jsonbKind || r.kind == jsonbKind) && l.mayBe(jsonbKind) && r.mayBe(jsonbKind)
	}
	return false
}

// mayBe reports whether v has a marked kind, or takes it from its context.
func (v value) mayBe(k types.Kind) bool { return widens(v.kind, k) || v.argument }

func (b *binder) jsonOperator(op string, l, r value) value {
	switch {
	case op == "||" && (l.argument || r.argument):
		b.fail("a parameter that is concatenated with jsonb needs a cast to jsonb or to text")
	case op == "@>" || op == "<@" || op == "||":
		if l.mayBe(jsonbKind) && r.mayBe(jsonbKind) && (l.kind == jsonbKind || r.kind == jsonbKind) {
			return b.ofTwoDocuments(op, b.convert(l, jsonbKind), b.convert(r, jsonbKind))
		}
	case !isJSON(l.kind):
	case op[0] == '#' && isTexts(r), strings.HasPrefix(op, "->") && (widens(r.kind, types.Varchar) || widens(r.kind, types.Int)):
		return b.extract(op, l, b.known(r))
	case l.kind != jsonbKind:
	case op == "?" && widens(r.kind, types.Varchar), (op == "?|" || op == "?&") && isTexts(r):
		return b.onDocument(op, types.Of(types.Boolean), l, func(d *document, a []types.Value) (types.Value, error) {
			all := op == "?&"
			return all != slices.ContainsFunc(listOf(a[0]), func(key types.Value) bool { return key != nil && d.has(key.(string)) != all }), nil
		}, b.known(r).x)
	case op == "-" && (widens(r.kind, types.Varchar) || widens(r.kind, types.Int) || isTexts(r)):
		return b.onDocument(op, storage(jsonbKind), l, without, b.known(r).x)
	}
	if l.kind == types.Varchar {
		b.fail("operator does not exist: text %s %s: cast the string to jsonb, or declare its column as jsonb", op, nameOf(r.kind))
	}
	b.noOperator(op, l, r)
	return value{}
}

// listOf returns the elements of an array, or else v alone.
func listOf(v types.Value) []types.Value {
	if list, ok := v.([]types.Value); ok {
		return list
	}
	return []types.Value{v}
}

// extract is ->, ->>, #> or #>>.
func (b *binder) extract(op string, v, step value) value {
	t, unquoted := storage(v.kind), strings.HasSuffix(op, ">>")
	if unquoted {
		t = text
	}
	return b.onDocument(op, t, v, func(d *document, a []types.Value) (types.Value, error) {
		switch i, isIndex := a[0].(int64); {
		case op[0] == '#', !isIndex && d.shape == objectShape:
			return d.follow(listOf(a[0])).value(unquoted), nil
		case isIndex && (d.shape == arrayShape || d.shape < arrayShape && v.kind == jsonbKind): // jsonb stores a scalar as an array
			return elementAt(d.asArray(), i).value(unquoted), nil
		}
		return nil, nil
	}, step.x)
}

// jsonSubscript is v[step]. Unlike ->, it takes an integer for a key, and a string for an index.
func (b *binder) jsonSubscript(v, step value) value {
	if !widens(step.kind, types.Varchar) && !widens(step.kind, types.Int) {
		b.fail("a subscript of jsonb must be an integer or text, and not %s", nameOf(step.kind))
	}
	return b.onDocument("[]", storage(jsonbKind), v, func(d *document, a []types.Value) (types.Value, error) {
		return d.follow([]types.Value{fmt.Sprint(a[0])}).value(false), nil
	}, b.known(step).x)
}

// ofTwoDocuments is @>, <@ or ||.
func (b *binder) ofTwoDocuments(op string, l, r value) value {
	t := types.Of(types.Boolean)
	switch op {
	case "<@":
		op, l, r = "@>", r, l
	case "||":
		t = storage(jsonbKind)
	}
	return b.onDocument(op, t, l, func(d *document, a []types.Value) (types.Value, error) {
		other, err := readDocument(a[0].(string), jsonbKind)
		switch {
		case err != nil:
			return nil, err
		case op == "@>" && d.shape == arrayShape && other.shape < arrayShape:
			return d.contains(&document{shape: arrayShape, items: other.asArray()}), nil
		case op == "@>":
			return d.contains(other), nil
		case d.shape == objectShape && other.shape == objectShape:
			d.items = append(d.items, other.items...)
			d.sortMembers()
			return d.value(false), nil
		}
		return (&document{shape: arrayShape, items: append(d.asArray(), other.asArray()...)}).value(false), nil
	}, r.x)
}

// without is the operator -.
func without(d *document, a []types.Value) (types.Value, error) {
	i, isIndex := a[0].(int64)
	if d.shape < arrayShape || isIndex && d.shape == objectShape {
		return nil, fmt.Errorf("cannot delete %.60v from a jsonb %v", a[0], d.shape)
	}
	indexed, keys := elementAt(d.items, i), listOf(a[0])
	d.items = slices.DeleteFunc(d.items, func(item *document) bool {
		switch {
		case isIndex:
			return item == indexed
		case d.shape == objectShape:
			return slices.Contains(keys, types.Value(item.name))
		}
		return item.shape == stringShape && slices.Contains(keys, types.Value(item.text))
	})
	return d.value(false), nil
}

// jsonFamily splits a name such as jsonb_typeof. rest is empty for other names.
func jsonFamily(name string) (k types.Kind, rest string) {
	switch family, rest, _ := strings.Cut(name, "_"); family {
	case "json":
		return jsonKind, rest
	case "jsonb":
		return jsonbKind, rest
	}
	return unknownKind, ""
}

// json binds the operators and functions of JSON.
func (b *binder) json(name string, args []value) (_ value, ok bool) {
	if len(args) == 2 && isJSONOperator(name, args[0], args[1]) {
		return b.jsonOperator(name, args[0], args[1]), true
	} else if v, ok := b.buildJSON(name, args); ok {
		return v, true
	}
	if name == "JSON FIELD" || name == "JSON FIELD TEXT" {
		return b.recordField(name, args[0], args[1]), true
	}
	k, function := jsonFamily(name)
	if function == "" || len(args) == 0 || !args[0].mayBe(k) {
		return value{}, false
	}
	v := b.convert(args[0], k)
	if op := map[string]string{"extract_path": "#>", "extract_path_text": "#>>"}[function]; op != "" && len(args) > 1 {
		return b.jsonOperator(op, v, b.construct(args[1:])), true
	} else if function == "exists" && len(args) == 2 {
		return b.jsonOperator("?", v, args[1]), true
	} else if len(args) > 1 {
		return value{}, false
	}
	switch function {
	case "typeof":
		return b.onDocument(function, text, v, func(d *document, _ []types.Value) (types.Value, error) { return d.shape.String(), nil }), true
	case "array_length":
		return b.onDocument(function, types.Of(types.Int), v, func(d *document, _ []types.Value) (types.Value, error) {
			return int64(len(d.items)), d.expect(arrayShape, name)
		}), true
	case "strip_nulls":
		return b.onDocument(function, storage(k), v, func(d *document, _ []types.Value) (types.Value, error) {
			d.stripNulls()
			return d.value(false), nil
		}), k == jsonbKind
	case "array_elements", "array_elements_text", "object_keys", "each", "each_text":
		return b.jsonRows(name, v), true
	}
	return value{}, false
}

// recordField is a column of jsonb_to_record and its relatives. Unlike ->, it needs an object, and takes a null of JSON for NULL.
func (b *binder) recordField(name string, v, key value) value {
	t, unquoted := storage(v.kind), name == "JSON FIELD TEXT"
	if unquoted {
		t = text
	}
	return b.onDocument(name, t, v, func(d *document, a []types.Value) (types.Value, error) {
		if err := d.expect(objectShape, "a record"); err != nil {
			return nil, err
		} else if field := d.follow(a); field != nil && field.shape != nullShape {
			return field.value(unquoted), nil
		}
		return nil, nil
	}, b.known(key).x)
}

func (d *document) expect(want shape, function string) error {
	if d.shape != want {
		return fmt.Errorf("%s takes a JSON %v, not this %v: test the value with json_typeof or jsonb_typeof", function, want, d.shape)
	}
	return nil
}

// jsonRows returns the rows of a set-returning function as an array.
func (b *binder) jsonRows(name string, v value) value {
	unquoted, keys, pairs := strings.HasSuffix(name, "_text"), strings.HasSuffix(name, "_keys"), strings.Contains(name, "_each")
	t, want := storage(v.kind), arrayShape
	if unquoted || keys {
		t = text
	}
	if keys || pairs {
		want = objectShape
	}
	if pairs {
		t = types.Type{Kind: types.Row, Fields: []types.Field{{Name: "key", Type: text}, {Name: "value", Type: t}}}
	}
	return b.onDocument(name, arrayOf(t), v, func(d *document, _ []types.Value) (types.Value, error) {
		rows := make([]types.Value, len(d.items))
		for i, item := range d.items {
			switch {
			case keys:
				rows[i] = item.name
			case pairs:
				rows[i] = []types.Value{item.name, item.value(unquoted)}
			default:
				rows[i] = item.value(unquoted)
			}
		}
		return rows, d.expect(want, name)
	})
}
