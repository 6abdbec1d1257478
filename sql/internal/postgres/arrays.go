package postgres

import (
	"errors"
	"slices"
	"sort"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// Arrays have one dimension and start at 1. Their elements are stored as columns are: see settle.

func arrayOf(element types.Type) types.Type {
	return types.Type{Kind: types.Array, Elem: new(element.Nullable())}
}

// array binds the constructs and functions of arrays.
func (b *binder) array(name string, args []value) (_ value, ok bool) {
	takes := func(kinds ...types.Kind) bool {
		return slices.EqualFunc(args, kinds, func(a value, k types.Kind) bool { return widens(a.kind, k) })
	}
	switch {
	case name == "ARRAY":
		return b.construct(args), true
	case name == "ELEMENT":
		return b.element(args[0]), true
	case name == "UNNESTED":
		b.elementType(args[0])
		return args[0], true
	case name == "ELEMENTS":
		b.fail("a set-returning function is allowed only in FROM, GROUP BY and the select list")
	case name == "subscript" && len(args) == 2 && args[0].kind == jsonbKind:
		return b.jsonSubscript(args[0], args[1]), true
	case name == "subscript" && takes(types.Array, types.BigInt):
		return b.of(b.call(name, b.elementType(args[0]), func(a []types.Value) (types.Value, error) {
			if list, i := a[0].([]types.Value), a[1].(int64); i >= 1 && i <= int64(len(list)) {
				return list[i-1], nil
			}
			return nil, nil
		}, args[0].x, b.convert(args[1], types.Int).x)), true
	case name == "SLICE":
		return b.slice(args[0], args[1], args[2]), true
	case (name == "&&" || name == "@>" || name == "<@") && takes(types.Array, types.Array):
		return b.overlap(name, b.convert(args[0], types.Array), b.convert(args[1], types.Array)), true
	case name == "width_bucket" && len(args) == 2:
		return b.bucket(args[0], args[1]), true
	case name == "array_remove" && len(args) == 2:
		return b.removed(args[0], args[1]), true
	case name == "cardinality" && takes(types.Array):
		b.elementType(args[0])
		return b.of(b.flinkCall("CARDINALITY", args[0].x)), true
	case (name == "array_length" || name == "array_upper") && takes(types.Array, types.Int):
		b.elementType(args[0])
		return b.of(b.call(name, types.Of(types.Int), func(a []types.Value) (types.Value, error) {
			if n := len(a[0].([]types.Value)); n > 0 && a[1].(int64) == 1 {
				return int64(n), nil
			}
			return nil, nil
		}, args[0].x, b.convert(args[1], types.Int).x)), true
	case name == "array_to_string" && takes(types.Array, types.Varchar):
		return b.joined(args[0], b.known(args[1])), true
	case name == "array_to_string" && takes(types.Array, types.Varchar, types.Varchar) && isPlainText(b.elementType(args[0])):
		complete := b.lenient("replace nulls", arrayOf(text), replaceNulls, args[0].x, b.known(args[2]).x)
		return b.joined(b.of(complete), b.known(args[1])), true
	case name == "string_to_array" && takes(types.Varchar, types.Varchar):
		return b.of(b.lenient(name, arrayOf(text), split, b.known(args[0]).x, b.known(args[1]).x)), true
	}
	return value{}, false
}

// slice is array[first:last]. Bounds outside the array are moved to its ends.
func (b *binder) slice(array, first, last value) value {
	t := arrayOf(b.elementType(array))
	bound := func(v value) expr.Expr {
		if !isNumber(v.kind) && v.kind != unknownKind {
			b.fail("the bound of a slice must be an integer, not %s", nameOf(v.kind))
		}
		return b.convert(v, types.Int).x
	}
	return b.of(b.call("slice", t, func(a []types.Value) (types.Value, error) {
		list := a[0].([]types.Value)
		from, to := max(a[1].(int64), 1)-1, min(a[2].(int64), int64(len(list)))
		if from >= to {
			return []types.Value{}, nil
		}
		return slices.Clone(list[from:to]), nil
	}, array.x, bound(first), bound(last)))
}

// element checks that arrays may hold a value.
func (b *binder) element(v value) value {
	if kindNames[v.kind] == "" && marks[v.kind] == "" || v.kind == intervalKind {
		b.fail("an array of %s is not supported in PostgreSQL's dialect", nameOf(v.kind))
	}
	return b.known(v)
}

// elementType refuses all but the arrays of the dialect.
func (b *binder) elementType(array value) types.Type {
	if array.kind != types.Array {
		b.fail("an array is needed here, not %s", nameOf(array.kind))
	}
	t := array.x.Type().Elem.Nullable()
	b.element(b.of(&expr.Literal{T: t}))
	return t
}

func (b *binder) construct(items []value) value {
	if len(items) == 0 {
		b.fail("cannot determine the type of an empty array: cast it, as in ARRAY[]::integer[]")
	}
	one, all := b.unify("ARRAY", items)
	for i, x := range all {
		one.x = x
		all[i] = b.settle(b.element(one))
	}
	t, _ := types.Common(typesOf(all)...) // they have one kind
	for i, x := range all {
		all[i] = b.flinkCast(x, t.Nullable())
	}
	return b.of(b.lenient("array", arrayOf(t), func(a []types.Value) (types.Value, error) { return slices.Clone(a), nil }, all...))
}

// arrayType returns the engine's type for the result of a cast to the array type to.
func (b *binder) arrayType(to types.Type) types.Type {
	return arrayOf(b.settle(b.cast(value{x: &expr.Literal{}}, *to.Elem)).Type())
}

// castArray casts an array that is not written out.
func (b *binder) castArray(v value, to types.Type) value {
	t := b.arrayType(to)
	switch l, constant := v.x.(*expr.Literal); {
	case v.parameter != nil:
		b.ParameterType(v.parameter, t)
		return b.of(&expr.Literal{T: t})
	case constant && l.Value == nil:
		return b.of(&expr.Literal{T: t})
	case v.kind == types.Array && b.elementType(v).IsWhole() && t.Elem.IsWhole():
		return b.of(b.castIntegers(v.x, t))
	case v.kind == types.Array && isPlainText(b.elementType(v)) && isPlainText(*t.Elem):
		return b.of(b.castStrings(v.x, t, to.Elem.Interval == ast.UUID))
	case v.kind == types.Array && convertsElements(b.elementType(v), *to.Elem):
		return b.convertElements(v, t)
	case v.kind != types.Array || !types.Same(b.elementType(v), *t.Elem):
		b.fail("this cast to an array is not supported in PostgreSQL's dialect: cast the elements")
	}
	return v
}

func isPlainText(t types.Type) bool { return t.Kind == types.Varchar && t.Mark() == "" }

// castStrings casts an array of strings to another such type, or to one of UUIDs.
func (b *binder) castStrings(x expr.Expr, to types.Type, uuids bool) expr.Expr {
	if types.Same(x.Type(), to) && !uuids {
		return x
	}
	name, cast := "array cast", func(s types.Value) (types.Value, error) { return left(s.(string), int64(to.Elem.Length)), nil }
	if uuids {
		name, cast = "uuid array", parseUUID
	}
	return b.call(name, to, func(a []types.Value) (_ types.Value, err error) {
		elements := slices.Clone(a[0].([]types.Value))
		for i := 0; i < len(elements) && err == nil; i++ {
			if elements[i] != nil {
				elements[i], err = cast(elements[i])
			}
		}
		return elements, err
	}, x)
}

// castIntegers casts an array of integers to another such type.
func (b *binder) castIntegers(x expr.Expr, to types.Type) expr.Expr {
	if types.Same(x.Type(), to) {
		return x
	}
	return b.call("array cast", to, func(a []types.Value) (types.Value, error) {
		for _, v := range a[0].([]types.Value) {
			n, _ := v.(int64)
			if _, err := whole(n, true, to.Elem.Kind); err != nil {
				return nil, err
			}
		}
		return a[0], nil
	}, x)
}

// unifyArrays is unify for arrays, among which NULL and '{}' need no cast.
func (b *binder) unifyArrays(name string, values []value) (alternatives []expr.Expr) {
	t := values[slices.IndexFunc(values, func(v value) bool { return v.kind == types.Array })].x.Type().Nullable()
	for _, v := range values {
		switch l, constant := v.x.(*expr.Literal); {
		case constant && l.Value == nil:
			v.x = &expr.Literal{T: t}
		case constant && l.Value == "{}":
			v.x = &expr.Literal{Value: []types.Value{}, T: t}
		}
		if v.x == nil || v.x.Type().Kind != types.Array {
			v = b.convert(v, types.Array)
		}
		if _, ok := Common(t, v.x.Type(), false); !ok {
			b.fail("%s types %v and %v cannot be matched: cast the elements", name, t, v.x.Type().Nullable())
		}
		alternatives = append(alternatives, v.x)
	}
	return alternatives
}

// contains is x = ANY (array).
func (b *binder) contains(x, array value) value {
	t := b.elementType(array)
	if x.kind == unknownKind {
		x = b.convert(x, b.of(&expr.Literal{T: t}).kind)
	}
	storedAlike := isWhole(x.kind) && t.IsWhole() || x.kind == types.Varchar && t.IsText() || x.kind == t.Kind && types.Same(x.x.Type(), t)
	if !storedAlike || t.IsFloating() || t.Mark() != "" {
		b.fail("comparing %s with an array of %v is not supported: write IN (SELECT unnest(…))", nameOf(x.kind), t)
	}
	return b.of(b.lenient("any", types.Of(types.Boolean), func(a []types.Value) (types.Value, error) {
		list, _ := a[1].([]types.Value)
		switch {
		case a[0] != nil && slices.Contains(list, a[0]):
			return true, nil
		case a[1] == nil, a[0] == nil && len(list) > 0, slices.Contains(list, nil):
			return nil, nil
		}
		return false, nil
	}, x.x, array.x))
}

// overlap is &&, @> or <@ of two arrays. A null element equals nothing.
func (b *binder) overlap(op string, l, r value) value {
	x, y := b.elementType(l), b.elementType(r)
	if alike := x.IsWhole() && y.IsWhole() || x.Kind == types.Varchar && y.Kind == types.Varchar; !alike || x.Mark()+y.Mark() != "" {
		b.fail("%s is supported for two arrays of integers or of strings, not of %v and %v", op, x, y)
	}
	if op == "<@" {
		op, l, r = "@>", r, l
	}
	return b.of(b.call(op, types.Of(types.Boolean), func(a []types.Value) (types.Value, error) {
		all, has := op == "@>", map[types.Value]bool{}
		for _, v := range a[0].([]types.Value) {
			has[v] = v != nil
		}
		return all != slices.ContainsFunc(a[1].([]types.Value), func(v types.Value) bool { return has[v] != all }), nil
	}, l.x, r.x))
}

// removed is array_remove, which also removes nulls.
func (b *binder) removed(array, x value) value {
	t := b.elementType(array)
	k := b.of(&expr.Literal{T: t}).kind
	l, constant := x.x.(*expr.Literal)
	if null := constant && l.Value == nil; !widens(x.kind, k) || !null && !isWhole(k) && k != types.Varchar {
		b.fail("array_remove takes NULL, or an integer or a string of the array's type, not %s", nameOf(x.kind))
	}
	return b.of(b.lenient("array_remove", arrayOf(t), func(a []types.Value) (types.Value, error) {
		if a[0] == nil {
			return nil, nil
		}
		return slices.DeleteFunc(slices.Clone(a[0].([]types.Value)), func(v types.Value) bool { return v == a[1] }), nil
	}, array.x, b.convert(x, k).x))
}

// bucket is width_bucket with an array of lower bounds. The binary search gives PostgreSQL's result for an unsorted array too.
func (b *binder) bucket(x, bounds value) value {
	t := b.elementType(bounds)
	if !t.IsWhole() || !isWhole(x.kind) {
		b.fail("width_bucket is supported for an integer and an array of integers, not for %s and an array of %v", nameOf(x.kind), t)
	}
	return b.of(b.call("width_bucket", types.Of(types.Int), func(a []types.Value) (types.Value, error) {
		list := a[1].([]types.Value)
		if slices.Contains(list, nil) {
			return nil, errors.New("the bounds of width_bucket must not contain NULL")
		}
		return int64(sort.Search(len(list), func(i int) bool { return a[0].(int64) < list[i].(int64) })), nil
	}, x.x, bounds.x))
}

// joined is array_to_string.
func (b *binder) joined(array, separator value) value {
	t := b.elementType(array)
	if !t.IsText() && !t.IsWhole() && t.Kind != types.Date {
		b.fail("array_to_string is supported for strings, integers and dates, not for %s: cast the elements to text", nameOf(t.Kind))
	}
	return b.of(b.call("array_to_string of "+nameOf(t.Kind), text, func(a []types.Value) (types.Value, error) {
		var parts []string
		for _, v := range a[0].([]types.Value) {
			if v != nil {
				parts = append(parts, format(v, t.Kind, nil))
			}
		}
		if len(parts)*len(a[1].(string)) > maxText {
			return nil, errLongText
		}
		return strings.Join(parts, a[1].(string)), nil
	}, array.x, separator.x))
}

// split is string_to_array. A null separator gives the characters, and an empty one the whole string.
func split(a []types.Value) (types.Value, error) {
	switch {
	case a[0] == nil:
		return nil, nil
	case a[0] == "":
		return []types.Value{}, nil
	case a[1] == "":
		return []types.Value{a[0]}, nil
	}
	text := a[0].(string)
	separator, _ := a[1].(string)
	n := strings.Count(text, separator) + 1
	return expr.LargeArray{Elements: n, Build: func() (types.Value, error) {
		list := make([]types.Value, 0, n)
		for part := range strings.SplitSeq(text, separator) {
			list = append(list, part)
		}
		return list, nil
	}}, nil
}

// replaceNulls puts its second argument in place of the nulls of an array.
func replaceNulls(a []types.Value) (types.Value, error) {
	if a[0] == nil {
		return nil, nil
	}
	list := slices.Clone(a[0].([]types.Value))
	for i, v := range list {
		if v == nil {
			list[i] = a[1]
		}
	}
	return list, nil
}
