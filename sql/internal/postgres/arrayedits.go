package postgres

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file joins arrays, searches them, and converts their elements.

// editArray binds those functions. It reports false for any other.
func (b *binder) editArray(name string, args []value) (_ value, ok bool) {
	if len(args) != 2 || args[0].kind != types.Array && args[1].kind != types.Array {
		return value{}, false
	}
	l, r := args[0], args[1]
	switch {
	case name == "array_cat", name == "||" && widens(l.kind, types.Array) && widens(r.kind, types.Array):
		return b.catenated(l, r), true
	case (name == "array_append" || name == "||") && l.kind == types.Array:
		return b.catenated(l, b.construct([]value{b.besideElements(r, l)})), true
	case (name == "array_prepend" || name == "||") && r.kind == types.Array:
		return b.catenated(b.construct([]value{b.besideElements(l, r)}), r), true
	case name == "array_position" && l.kind == types.Array:
		return b.position(l, b.besideElements(r, l)), true
	case name == "array_lower" && l.kind == types.Array && widens(r.kind, types.Int):
		b.elementType(l)
		return b.of(b.call(name, types.Of(types.Int), func(a []types.Value) (types.Value, error) {
			if len(a[0].([]types.Value)) > 0 && a[1].(int64) == 1 {
				return int64(1), nil
			}
			return nil, nil
		}, l.x, b.convert(r, types.Int).x)), true
	}
	return value{}, false
}

// besideElements gives a literal without a type that of an array's elements.
func (b *binder) besideElements(x, array value) value {
	if x.kind == unknownKind {
		return b.convert(x, b.of(&expr.Literal{T: b.elementType(array)}).kind)
	}
	return x
}

// catenated is array_cat, which takes a null array for an empty one unless both are null.
func (b *binder) catenated(l, r value) value {
	arrays := b.unifyArrays("array_cat", []value{l, r})
	t, _ := Common(arrays[0].Type(), arrays[1].Type(), false) // unifyArrays has checked that
	t = arrayOf(b.elementType(value{x: &expr.Literal{T: t}, kind: types.Array}))
	if first := arrays[0].Type().Elem; isPlainText(*first) && first.Length < types.MaxLength { // the first operand decides
		t = arrayOf(anyVarchar)
	}
	return b.of(b.lenient("array_cat", t, func(a []types.Value) (types.Value, error) {
		if a[0] == nil && a[1] == nil {
			return nil, nil
		}
		x, _ := a[0].([]types.Value)
		y, _ := a[1].([]types.Value)
		return expr.LargeArray{Elements: len(x) + len(y), Build: func() (types.Value, error) {
			return append(append([]types.Value{}, x...), y...), nil
		}}, nil
	}, arrays...))
}

// position is array_position, which also finds a null.
func (b *binder) position(array, x value) value {
	t := b.elementType(array)
	alike := t.IsWhole() && isWhole(x.kind) || printsElements(t) && x.kind == t.Kind
	if !alike {
		b.fail("array_position is supported for integers, strings and dates, not for %s in an array of %v", nameOf(x.kind), t)
	}
	return b.of(b.lenient("array_position", types.Of(types.Int), func(a []types.Value) (types.Value, error) {
		list, _ := a[0].([]types.Value)
		if i := slices.Index(list, a[1]); i >= 0 {
			return int64(i + 1), nil
		}
		return nil, nil
	}, array.x, x.x))
}

// printsElements reports whether format gives the text of an element of type t in every time zone.
func printsElements(t types.Type) bool { return isPlainText(t) || t.IsWhole() || t.Kind == types.Date }

// convertsElements reports whether convertElements can cast an array of from to one of to.
func convertsElements(from, to types.Type) bool {
	return printsElements(from) && isPlainText(to) && to.Length == types.MaxLength && to.Interval != ast.UUID ||
		isPlainText(from) && (to.IsWhole() || to.Kind == types.Date)
}

// convertElements casts an array of integers or dates to one of strings, or the reverse.
func (b *binder) convertElements(array value, to types.Type) value {
	from := b.elementType(array).Kind
	convert := converter(from, to.Elem.Kind, nil)
	return b.of(b.call("array cast of "+nameOf(from), to, func(a []types.Value) (_ types.Value, err error) {
		elements := slices.Clone(a[0].([]types.Value))
		for i := 0; i < len(elements) && err == nil; i++ {
			if elements[i] != nil {
				elements[i], err = convert(elements[i])
			}
		}
		return elements, err
	}, array.x))
}

var elementEscapes = strings.NewReplacer(`"`, `\"`, `\`, `\\`)

// arrayText is the cast of an array to text.
func (b *binder) arrayText(array value) value {
	t := b.elementType(array)
	if !printsElements(t) {
		b.fail("the cast of an array to text is supported for strings, integers and dates, not for %v", t)
	}
	return b.of(b.call("text of array of "+nameOf(t.Kind), text, func(a []types.Value) (types.Value, error) {
		var parts []string
		for _, v := range a[0].([]types.Value) {
			s := "NULL"
			if v != nil {
				s = format(v, t.Kind, nil)
			}
			if v != nil && (s == "" || strings.EqualFold(s, "NULL") || strings.ContainsAny(s, `{},"\`+blanks)) {
				s = `"` + elementEscapes.Replace(s) + `"`
			}
			parts = append(parts, s)
		}
		return "{" + strings.Join(parts, ",") + "}", nil
	}, array.x))
}

// matchesElements binds x LIKE ANY (array) and its relatives. Its arguments are the operator, x and the array.
func (b *binder) matchesElements(o *ast.Operation) value {
	op, all, args := o.Args[0].(*ast.Literal).Text, o.Name == "MATCHES ALL", b.all(o.Args[1:]...)
	if !widens(args[0].kind, types.Varchar) || !isPlainText(b.elementType(args[1])) {
		b.fail("%s with ANY or ALL takes a string and an array of strings, not %s and %v", op, nameOf(args[0].kind), args[1].x.Type().Nullable())
	}
	match := functions[op][0].f
	return b.of(b.open(o.Name+" "+op, types.Of(types.Boolean), false, func(*time.Location) expr.Scalar {
		var compiled []kept // of each element
		return func(a []types.Value) (types.Value, error) {
			patterns, _ := a[1].([]types.Value)
			compiled = append(compiled, make([]kept, max(0, len(patterns)-len(compiled)))...)
			unknown := a[1] == nil
			for i, pattern := range patterns {
				if a[0] == nil || pattern == nil {
					unknown = true
				} else if found, err := match(arguments{values: []types.Value{a[0], pattern}, kept: &compiled[i]}); err != nil || found != all {
					return found, err
				}
			}
			if unknown {
				return nil, nil
			}
			return all, nil
		}
	}, b.known(args[0]).x, args[1].x))
}

// bitsOf is bit_and, bit_or or bit_xor of the array of a group's values, which has no nulls.
func (b *binder) bitsOf(name string, array value) value {
	t := b.elementType(array)
	if !t.IsWhole() {
		b.fail("%s is supported for integers, not for %v", strings.ToLower(name), t)
	}
	return b.of(b.call(name, t, func(a []types.Value) (types.Value, error) {
		and, or, xor := int64(-1), int64(0), int64(0)
		for _, v := range a[0].([]types.Value) {
			and, or, xor = and&v.(int64), or|v.(int64), xor^v.(int64)
		}
		return map[string]int64{"BIT_AND": and, "BIT_OR": or, "BIT_XOR": xor}[name], nil
	}, array.x))
}

// rowKey returns a string that is equal for two rows exactly if they are not distinct.
func (b *binder) rowKey(fields []value) value {
	keys := make([]expr.Expr, len(fields))
	for i, v := range fields {
		keys[i] = b.comparable(v.kind, []value{v})[0]
	}
	return b.of(b.lenient("row key", text, func(a []types.Value) (types.Value, error) {
		var key []byte
		for _, v := range a {
			key = fmt.Appendf(key, "%#v,", v)
		}
		return string(key), nil
	}, keys...))
}
