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

// Bests is the accumulator of MIN and MAX where rows may go, too: how often each value is there, and the values as a heap. Values that
// are gone stay in both until they are on top, or until they are half of all.
type Bests[T int64 | string] struct {
	Counts map[T]int64
	Heap   []T
	Gone   int64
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
	return parts[Bests[T]]{result: t, merge: func(a, other *Bests[T]) {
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
}

// add changes how often v is there by n, and keeps the best on top.
func (a *Bests[T]) add(v T, n int64, before func(a, b T) bool) {
	was, known := a.Counts[v]
	now := was + n
	if !known {
		if a.Counts == nil {
			a.Counts = map[T]int64{}
		}
		a.Heap = append(a.Heap, v)
		for i := len(a.Heap) - 1; i > 0 && before(a.Heap[i], a.Heap[(i-1)/2]); i = (i - 1) / 2 {
			a.Heap[i], a.Heap[(i-1)/2] = a.Heap[(i-1)/2], a.Heap[i]
		}
	}
	a.Counts[v] = now
	if (!known || was != 0) && now == 0 {
		a.Gone++
	} else if known && was == 0 && now != 0 {
		a.Gone--
	}
	for len(a.Heap) > 0 && a.Counts[a.Heap[0]] == 0 {
		delete(a.Counts, a.Heap[0])
		a.Gone--
		last := len(a.Heap) - 1
		a.Heap[0] = a.Heap[last]
		a.Heap = a.Heap[:last]
		a.sink(0, before)
	}
	if a.Gone > 16 && a.Gone > int64(len(a.Heap))/2 {
		a.compact(before)
	}
}

// best is the best value that is there. One that has been taken away before it came is not.
func (a *Bests[T]) best(before func(a, b T) bool) (best T, ok bool) {
	if len(a.Heap) == 0 || a.Counts[a.Heap[0]] > 0 {
		if len(a.Heap) > 0 {
			best, ok = a.Heap[0], true
		}
		return best, ok
	}
	for _, v := range a.Heap {
		if a.Counts[v] > 0 && (!ok || before(v, best)) {
			best, ok = v, true
		}
	}
	return best, ok
}

func (a *Bests[T]) sink(i int, before func(a, b T) bool) {
	for {
		child := 2*i + 1
		if child+1 < len(a.Heap) && before(a.Heap[child+1], a.Heap[child]) {
			child++
		}
		if child >= len(a.Heap) || !before(a.Heap[child], a.Heap[i]) {
			return
		}
		a.Heap[i], a.Heap[child] = a.Heap[child], a.Heap[i]
		i = child
	}
}

// compact leaves out the values that are gone.
func (a *Bests[T]) compact(before func(a, b T) bool) {
	live := a.Heap[:0]
	for _, v := range a.Heap {
		if a.Counts[v] != 0 {
			live = append(live, v)
		} else {
			delete(a.Counts, v)
		}
	}
	clear(a.Heap[len(live):])
	a.Heap, a.Gone = live, 0
	for i := len(live)/2 - 1; i >= 0; i-- {
		a.sink(i, before)
	}
}
