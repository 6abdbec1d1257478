package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// maxSeries bounds the rows of generate_series, which are one array.
const maxSeries = 1_000_000

// series returns the rows of generate_series as an array.
func (b *binder) series(args []value) value {
	if len(args) < 2 || len(args) > 3 {
		b.noFunction("generate_series", args)
	}
	k, step := b.operandKind("to", args[0], args[1]), value{x: &expr.Literal{Value: int64(1), T: types.Of(types.Int)}, kind: types.Int}
	if len(args) == 3 {
		step = args[2]
	}
	stepKind := intervalKind
	switch {
	case k == types.Date:
		k = types.TimestampLtz
	case isWhole(k) || k == unknownKind && isWhole(step.kind):
		k = max(k, types.Int)
		if step.kind == types.BigInt {
			k = step.kind
		}
		stepKind = k
	}
	if !isWhole(k) && !isMoment(k) || !widens(step.kind, stepKind) {
		b.noFunction("generate_series", args)
	}
	t := types.Type{Kind: types.Array, Elem: new(types.Of(k))}
	return b.of(b.open("generate_series", t, true, func(zone *time.Location) expr.Scalar {
		return func(a []types.Value) (types.Value, error) { return generate(a[0], a[1].(int64), a[2], k, zone) }
	}, b.convert(args[0], k).x, b.convert(args[1], k).x, b.convert(step, stepKind).x))
}

func generate(v types.Value, last int64, step types.Value, k types.Kind, zone *time.Location) (types.Value, error) {
	size, isNumber := step.(int64)
	if !isNumber {
		size = intervalOf(step).span()
	}
	if size == 0 {
		return nil, errors.New("step size cannot equal zero")
	}
	first, stride := float64(v.(int64)), float64(size)
	if !isNumber {
		// fillSeries reports the error.
		if next, err := shift(v, k, intervalOf(step), zone); err == nil {
			stride = cmp.Or(float64(next.(int64))-first, stride)
		}
	}
	n := int(min(max((float64(last)-first)/stride, 0), maxSeries)) + 1
	return expr.LargeArray{Elements: n, Build: func() (types.Value, error) {
		return fillSeries(make([]types.Value, 0, n), v, last, cmp.Compare(size, 0), func(v types.Value) (types.Value, error) {
			if isNumber {
				return wholeArithmetic("+", v.(int64), size, types.BigInt)
			}
			return shift(v, k, intervalOf(step), zone)
		})
	}}, nil
}

// fillSeries appends the values from v to last. direction is the sign of the step.
func fillSeries(all []types.Value, v types.Value, last int64, direction int,
	next func(types.Value) (types.Value, error)) (_ types.Value, err error) {
	for cmp.Compare(v.(int64), last) != direction {
		all = append(all, v)
		if len(all) > maxSeries {
			return nil, fmt.Errorf("generate_series may have %d rows", maxSeries)
		}
		v, err = next(v)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// subscripts returns the rows of generate_subscripts as an array.
func (b *binder) subscripts(args []value) value {
	if len(args) == 2 {
		args = append(args, b.of(&expr.Literal{Value: false, T: types.Of(types.Boolean).Required()}))
	}
	if len(args) != 3 || args[0].kind != types.Array || !widens(args[1].kind, types.Int) || !widens(args[2].kind, types.Boolean) {
		b.noFunction("generate_subscripts", args)
	}
	b.elementType(args[0])
	return b.of(b.call("generate_subscripts", arrayOf(types.Of(types.Int)), func(a []types.Value) (types.Value, error) {
		positions := []types.Value{}
		if a[1].(int64) != 1 {
			return positions, nil
		}
		for i := range a[0].([]types.Value) {
			positions = append(positions, int64(i+1))
		}
		if a[2].(bool) {
			slices.Reverse(positions)
		}
		return positions, nil
	}, args[0].x, b.convert(args[1], types.Int).x, b.convert(args[2], types.Boolean).x))
}

// Zip returns an array of rows, whose row n has element n of each array. It is as long as the longest array, and the others are padded
// with nulls. That is how PostgreSQL combines the set-returning functions of one select list.
func Zip(arrays []expr.Expr) expr.Expr {
	row := types.Type{Kind: types.Row, NotNull: true}
	for i, a := range arrays {
		row.Fields = append(row.Fields, types.Field{Name: fmt.Sprintf("EXPR$%d", i), Type: a.Type().Elem.Nullable()})
	}
	t := types.Type{Kind: types.Array, Elem: &row}
	return expr.NewCall("zip", fmt.Sprintf(":postgres %v", t), arrays, t, false, func(*expr.Env) expr.Scalar { return zip })
}

func zip(arrays []types.Value) (types.Value, error) {
	lists, longest := make([][]types.Value, len(arrays)), 0
	for i, a := range arrays {
		lists[i], _ = a.([]types.Value) // a null array has no elements
		longest = max(longest, len(lists[i]))
	}
	return expr.LargeArray{Elements: longest * len(lists), Build: func() (types.Value, error) {
		rows := make([]types.Value, longest)
		for n := range rows {
			row := make([]types.Value, len(lists))
			for i, list := range lists {
				if n < len(list) {
					row[i] = list[n]
				}
			}
			rows[n] = row
		}
		return rows, nil
	}}, nil
}
