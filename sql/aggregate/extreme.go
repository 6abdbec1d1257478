package aggregate

import (
	"cmp"
	"math"
	"unsafe"

	"github.com/weirstream/weir/internal/prefetch"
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
		f := extreme(c, t, most, func(c *column.Column, r int32) string { return c.Texts[r] },
			func(out *column.Column, i int, v string) { out.Texts[i] = v })
		if add, scan := f.Add, f.scan; c.Retract {
			f.scan = func(s Steps, at uintptr) {
				prefetchBests(s.Accs, at)
				scan(s, at)
			}
			f.Add = func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, ops []operators.Op) {
				prefetchBests(accs[:len(rows)], at)
				add(accs, at, args, rows, ops)
			}
		}
		return f, nil
	}
	if t.Physical() == types.Floats {
		f := extreme(c, t, most, func(c *column.Column, r int32) int64 { return ordered(c.Floats[r]) },
			func(out *column.Column, i int, v int64) { out.Floats[i] = unordered(v) })
		return withBestLoop(c, most, f), nil
	}
	f := extreme(c, t, most, func(c *column.Column, r int32) int64 { return c.Ints[r] },
		func(out *column.Column, i int, v int64) { out.Ints[i] = v })
	return withBestLoop(c, most, f), nil
}

// prefetchBests prefetches the strings that a new value is first compared with.
func prefetchBests(accs []unsafe.Pointer, at uintptr) {
	for _, acc := range accs {
		few := (*Bests[string])(unsafe.Add(acc, at)).few
		for _, c := range few[:min(len(few), fewBests/4)] {
			prefetch.String(c.value)
		}
	}
}

// withBestLoop gives f, a MIN or MAX of numbers, the fast paths for a call without retractions.
func withBestLoop(c Call, most bool, f *Function) *Function {
	if c.Retract {
		return f
	}
	f.merging = keepLeast
	if most {
		f.merging = keepGreatest
	}
	floats := f.Result.IsFloating()
	f.Add = func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, _ []operators.Op) {
		in := args[0]
		for i, r := range rows {
			switch a := (*Best[int64])(unsafe.Add(accs[i], at)); {
			case in.Null(int(r)):
			case floats:
				keepBest(a, ordered(in.Floats[r]), most)
			default:
				keepBest(a, in.Ints[r], most)
			}
		}
	}
	return f
}

// keepBest adds v to an accumulator of MAX, or of MIN. No branch depends on the value.
func keepBest(a *Best[int64], v int64, most bool) {
	switch {
	case !a.Some:
		a.Value, a.Some = v, true
	case most:
		a.Value = max(a.Value, v)
	default:
		a.Value = min(a.Value, v)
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
	f.Prefetch = func(acc unsafe.Pointer) { prefetch.Slice((*Bests[T])(acc).few) }
	f.NewCounts = func() Counts { return &bestsCounts[T]{most: most, before: before, value: get} }
	return f
}
