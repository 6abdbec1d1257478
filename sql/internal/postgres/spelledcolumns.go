package postgres

import (
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// The digits of a quotient depend on the number of decimals of its operands, which a DECIMAL column does not keep for each value. So a
// subquery may pass a numeric as a spelled column, which has its text. An expression reads such a column through Unspelled. That is a
// DECIMAL to all who do not know better, and binder.of takes the text out of it again.

const (
	spelledMark   = "spelled" // in the field Interval of a VARCHAR, whose Scale is that of the DECIMAL
	unspelledCall = "numeric of text"
)

// IsSpelled reports whether t is the type of a spelled column.
func IsSpelled(t types.Type) bool { return t.Kind == types.Varchar && t.Interval == spelledMark }

// IsVague reports whether t is a DECIMAL that has lost the number of decimals of its values.
func IsVague(t types.Type) bool { return t.Kind == types.Decimal && t.Interval == vagueMark }

// Unspelled returns a spelled column as the DECIMAL that it would otherwise be. It returns any other expression as it is.
func Unspelled(x expr.Expr) expr.Expr {
	if !IsSpelled(x.Type()) {
		return x
	}
	t := types.Type{Kind: types.Decimal, Precision: types.MaxDigits, Scale: x.Type().Scale, Interval: vagueMark}
	convert := func(a []types.Value) (types.Value, error) { return numericOf(a[0]).exactly(t) }
	return expr.NewCall(unspelledCall, ":postgres "+t.String(), []expr.Expr{x}, t, true, func(*expr.Env) expr.Scalar { return convert })
}

// ofUnspelled is binder.of for a result of Unspelled.
func (b *binder) ofUnspelled(x expr.Expr) (_ value, ok bool) {
	c, ok := x.(*expr.Call)
	if !ok || c.Name != unspelledCall {
		return value{}, false
	}
	v := loose(b.retyped(value{x: c.Args[0]}, text).x)
	v.scale = c.T.Scale
	return v, true
}

// spelledColumn is settle for a column that is to be spelled. That takes an exact number whose decimals are known.
func (b *binder) spelledColumn(v value) expr.Expr {
	if v.kind != types.Decimal && !isWhole(v.kind) || v.vague {
		return b.settle(v)
	}
	v = b.spell(v)
	t := text
	t.Scale, t.Interval = min(v.scale, looseScale), spelledMark
	return b.retyped(v, t).x
}

// needsDecimals reports whether a quotient is likely to depend on the decimals that an operand has lost. Every quotient of ordinary size
// has more than half of quotientDigits.
func (v value) needsDecimals() bool { return v.vague && !v.plain && v.scale > quotientDigits/2 }
