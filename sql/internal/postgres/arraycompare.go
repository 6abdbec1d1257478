package postgres

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file compares a value with all elements of an array, and two arrays with each other.

// quantified binds x op ALL (array) for =, <, <=, > and >=. It compares x with the least or the greatest element, so the rules of the
// ordinary comparison apply. The parser has rewritten ANY to a negated ALL.
func (b *binder) quantified(o *ast.Operation) value {
	op, x := o.Args[0].(*ast.Literal).Text, b.bind(o.Args[1])
	array := b.arrayBeside(x, o.Args[2])
	operands := []expr.Expr{array.x}
	if op[0] != '>' {
		operands = append(operands, b.compare(op, x, b.extremeElement(array, -1)).x)
	}
	if op[0] != '<' {
		operands = append(operands, b.compare(op, x, b.extremeElement(array, 1)).x)
	}
	return b.of(b.lenient("all", types.Of(types.Boolean), func(a []types.Value) (types.Value, error) {
		switch list, _ := a[0].([]types.Value); {
		case a[0] != nil && len(list) == 0:
			return true, nil
		case slices.Contains(a[1:], types.Value(false)):
			return false, nil
		case slices.Contains(a[1:], nil), slices.Contains(list, nil):
			return nil, nil
		}
		return true, nil
	}, operands...))
}

// arrayBeside binds the array with whose elements x is compared. If that is a literal without a type, it takes the type of x.
func (b *binder) arrayBeside(x value, array ast.Expr) value {
	untyped, ok := array.(*ast.Operation)
	if !ok || untyped.Name != "UNTYPED ARRAY" {
		return b.bind(array)
	}
	k, elements := b.known(x).kind, b.all(untyped.Args...)
	if len(elements) == 0 {
		return b.of(&expr.Literal{Value: []types.Value{}, T: arrayOf(b.settle(b.constant(value{}, k)).Type()).Required()})
	}
	for i, e := range elements {
		elements[i] = b.convert(e, k)
	}
	return b.construct(elements)
}

// extremeElement is the greatest element that is not null for the sign 1, and the least for -1.
func (b *binder) extremeElement(array value, sign int) value {
	t, order := b.elementType(array), b.elementOrder(array)
	return b.of(b.call(map[int]string{-1: "least element", 1: "greatest element"}[sign], t, func(a []types.Value) (types.Value, error) {
		var best types.Value
		for _, v := range a[0].([]types.Value) {
			if v != nil && (best == nil || order(v, best) == sign) {
				best = v
			}
		}
		return best, nil
	}, array.x))
}

// elementOrder returns the comparison of an array's elements that are not null.
func (b *binder) elementOrder(array value) func(x, y types.Value) int {
	switch t := b.elementType(array); {
	case t.IsWhole() || isMoment(t.Kind) && !t.Nanos():
		return func(x, y types.Value) int { return cmp.Compare(x.(int64), y.(int64)) }
	case t.Kind == types.Varchar && t.Mark() == "":
		return func(x, y types.Value) int { return strings.Compare(x.(string), y.(string)) }
	case t.Kind == types.Decimal:
		return func(x, y types.Value) int {
			return compareNumerics(numericOf(x.(types.Int128).Text(0)), numericOf(y.(types.Int128).Text(0)))
		}
	case t.IsFloating(): // cmp.Compare puts NaN first, and PostgreSQL last
		return func(x, y types.Value) int { return cmp.Compare(-y.(float64), -x.(float64)) }
	case t.Kind == types.Boolean:
		rank := map[types.Value]int{true: 1}
		return func(x, y types.Value) int { return rank[x] - rank[y] }
	default:
		b.fail("comparing the elements of an array of %s is not supported in PostgreSQL's dialect", nameOf(kindOf(t)))
		return nil
	}
}

// equalArrays binds = or <> of two arrays. Unlike elsewhere, two null elements are equal.
func (b *binder) equalArrays(op string, l, r value) value {
	l, r = b.convert(l, types.Array), b.convert(r, types.Array)
	x, y := b.elementType(l), b.elementType(r)
	if kindOf(x) != kindOf(y) || x.Kind == types.Decimal && x.Scale != y.Scale {
		b.fail("%s is supported for two arrays of one type, not of %v and %v: cast the elements", op, x, y)
	}
	order := b.elementOrder(l)
	b.elementOrder(r)
	equal := func(v, w types.Value) bool { return v == nil && w == nil || v != nil && w != nil && order(v, w) == 0 }
	return b.of(b.call("array "+op, types.Of(types.Boolean), func(a []types.Value) (types.Value, error) {
		return slices.EqualFunc(a[0].([]types.Value), a[1].([]types.Value), equal) == (op == "="), nil
	}, l.x, r.x))
}
