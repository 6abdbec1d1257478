package aggregate

import (
	"cmp"
	"math"
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Best is the accumulator of MIN and MAX where rows only come.
type Best[T int64 | string] struct {
	Value T
	Some  bool
}

// bindExtreme is MIN or MAX. Doubles are compared as whole numbers of the same order.
func bindExtreme(c Call) (*Function, error) {
	t := c.Args[0].Nullable()
	if t.Kind == types.Null {
		t = types.Of(types.Int)
	}
	if !t.Comparable() {
		return nil, c.wrongType("a type that has an order")
	}
	most := c.Name == "MAX"
	if t.Physical() == types.Texts {
		return extreme(c, t, most, func(c *column.Column, r int32) string { return c.Texts[r] },
			func(out *column.Column, i int, v string) { out.Texts[i] = v }), nil
	}
	if t.Physical() == types.Floats {
		return extreme(c, t, most, func(c *column.Column, r int32) int64 { return ordered(c.Floats[r]) },
			func(out *column.Column, i int, v int64) { out.Floats[i] = unordered(v) }), nil
	}
	f := extreme(c, t, most, func(c *column.Column, r int32) int64 { return c.Ints[r] },
		func(out *column.Column, i int, v int64) { out.Ints[i] = v })
	if !c.Retract {
		f.Add = func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, _ []operators.Op) {
			bestInts(accs, at, args[0], rows, most)
		}
	}
	return f, nil
}

// bestInts adds many whole numbers to accumulators of MAX, or of MIN.
func bestInts(accs []unsafe.Pointer, at uintptr, in *column.Column, rows []int32, most bool) {
	for i, r := range rows {
		switch a, v := (*Best[int64])(unsafe.Add(accs[i], at)), in.Ints[r]; {
		case in.Null(int(r)):
		case !a.Some:
			a.Value, a.Some = v, true
		case most:
			a.Value = max(a.Value, v)
		default:
			a.Value = min(a.Value, v)
		}
	}
}

// ordered is a whole number that orders as f does, with NaN highest.
func ordered(f float64) int64 {
	if f != f {
		return math.MaxInt64
	}
	b := int64(math.Float64bits(f))
	return b ^ b>>63&math.MaxInt64
}

func unordered(v int64) float64 { return math.Float64frombits(uint64(v ^ v>>63&math.MaxInt64)) }

func extreme[T int64 | string](c Call, t types.Type, most bool, get func(c *column.Column, r int32) T, set func(out *column.Column, i int, v T)) *Function {
	before := func(a, b T) bool { return a != b && cmp.Less(a, b) != most }
	if !c.Retract {
		return parts[Best[T]]{result: t, add: func(a *Best[T], args []*column.Column, r int, _ int64) {
			if v := get(args[0], int32(r)); !a.Some || before(v, a.Value) {
				a.Value, a.Some = v, true
			}
		}, merge: func(a, other *Best[T]) {
			if other.Some && (!a.Some || before(other.Value, a.Value)) {
				*a = *other
			}
		}, put: func(a *Best[T], out *column.Column, i int) {
			if a.Some {
				set(out, i, a.Value)
			} else {
				out.SetNull(i)
			}
		}}.make()
	}
	f := parts[Bests[T]]{result: t, codec: newBestsCodec(before), merge: func(a, other *Bests[T]) {
		for _, c := range other.few {
			a.add(c.value, c.n, before)
		}
		for v, n := range other.Counts {
			a.add(v, n, before)
		}
	}, add: func(a *Bests[T], args []*column.Column, r int, n int64) {
		a.add(get(args[0], int32(r)), n, before)
	}, put: func(a *Bests[T], out *column.Column, i int) {
		if v, ok := a.best(before); ok {
			set(out, i, v)
		} else {
			out.SetNull(i)
		}
	}}.make()
	f.NewCounts = func() Counts { return &bestsCounts[T]{most: most, before: before, value: get} }
	return f
}
