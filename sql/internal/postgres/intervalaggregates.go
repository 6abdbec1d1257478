package postgres

import (
	"fmt"
	"math"
	"math/big"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file lets the engine's aggregates compute those of intervals. For a sum, the three parts of an interval are packed into the digits
// of one DECIMAL. For min and max, its text gets a prefix that sorts by its length.

// packedMark is in the field Interval of a DECIMAL that holds an interval, or a sum of those.
const packedMark = "packed interval"

// The microseconds and the days each have more digits than PostgreSQL allows a sum of them, so they do not run into the next part.
var (
	microsField = new(big.Int).Exp(big.NewInt(10), big.NewInt(21), nil)
	daysField   = big.NewInt(1e11)
)

// packed returns an interval as a number, such that the sum of those numbers is that of the intervals.
func (b *binder) packed(v value) value {
	t := types.Type{Kind: types.Decimal, Precision: types.MaxDigits, Interval: packedMark}
	return b.of(b.call("packed interval", t, func(a []types.Value) (types.Value, error) {
		i := intervalOf(a[0])
		n := big.NewInt(i.months)
		n.Mul(n, daysField).Add(n, big.NewInt(i.days))
		return numeric{digits: n.Mul(n, microsField).Add(n, big.NewInt(i.micros))}.exactly(t)
	}, v.x))
}

func isPacked(v value) bool { return v.x != nil && v.x.Type().Interval == packedMark }

// unpack returns the interval whose parts are in n.
func unpack(n *big.Int) (interval, error) {
	days := nearest(n, microsField)
	micros := new(big.Int).Sub(n, new(big.Int).Mul(days, microsField))
	months := nearest(days, daysField)
	days = new(big.Int).Sub(days, new(big.Int).Mul(months, daysField))
	if !micros.IsInt64() || days.CmpAbs(big.NewInt(math.MaxInt32)) > 0 {
		return interval{}, errIntervalRange
	}
	return interval{months.Int64(), days.Int64(), micros.Int64()}, nil
}

// ofPacked is sum or avg of intervals, given the sum of their packed values and their count.
func (b *binder) ofPacked(name string, sum, count value) value {
	x := b.call(name+" of intervals", storage(intervalKind), func(a []types.Value) (types.Value, error) {
		i, err := unpack(numericOf(a[0]).digits)
		switch {
		case err != nil:
			return nil, err
		case name == "SUM":
			return i.value()
		}
		return i.scaled(func(part float64) float64 { return part / float64(a[1].(int64)) })
	}, b.spell(b.total(sum, count)).x, count.x)
	return value{x: x, kind: intervalKind}
}

// spanDigits is the length of the prefix that withSpan adds.
const spanDigits = 16

// withSpan returns the text of an interval after a prefix whose bytes sort as the interval does. x has the type PG_INTERVAL.
func withSpan(x expr.Expr) expr.Expr {
	prefixed := func(a []types.Value) (types.Value, error) {
		v, err := parse(a[0].(string), intervalKind, nil)
		if err != nil {
			return nil, err
		}
		return fmt.Sprintf("%0*x%s", spanDigits, uint64(intervalOf(v).span())+1<<63, a[0]), nil
	}
	return expr.NewCall("interval with span", ":postgres", []expr.Expr{x}, text, true, func(*expr.Env) expr.Scalar { return prefixed })
}

// WithoutSpan is the reverse of the operation WITH SPAN, which calls withSpan.
func WithoutSpan(x expr.Expr) expr.Expr {
	rest := func(a []types.Value) (types.Value, error) { return a[0].(string)[spanDigits:], nil }
	t := types.Marked(types.PostgresInterval)
	return expr.NewCall("interval without span", ":postgres", []expr.Expr{x}, t, true, func(*expr.Env) expr.Scalar { return rest })
}
