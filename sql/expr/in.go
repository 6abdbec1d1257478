package expr

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

const (
	// fewItems is the length up to which a list is searched item by item.
	fewItems = 8
	// mostBits is the greatest distance between the integers of a list that is kept as a bit set.
	mostBits = 1 << 16
)

// compileIn looks up its first argument among the others, which are constants of the same type and not null.
func compileIn(c *Call, kernels []Kernel, _ *Env) Kernel {
	t := c.Args[0].Type()
	var items column.Column
	for i, item := range c.Args[1:] {
		items.Append(t, i, item.(*Literal).Value)
	}
	if t.Physical() == types.Texts {
		in := inList(items.Texts)
		return intsTo(kernels[0], func(to []int64, x *column.Column, rows []int32) { in(to, x.Texts, rows) })
	}
	low := slices.Min(items.Ints)
	span := uint64(slices.Max(items.Ints) - low)
	if span >= mostBits {
		in := inList(items.Ints)
		return intsTo(kernels[0], func(to []int64, x *column.Column, rows []int32) { in(to, x.Ints, rows) })
	}
	set := make([]uint64, (span+1)/64+1) // the bit after the last item stands for all other values
	for _, v := range items.Ints {
		set[(v-low)/64] |= 1 << ((v - low) % 64)
	}
	return intsTo(kernels[0], func(to []int64, x *column.Column, rows []int32) {
		for _, r := range rows {
			at := min(uint64(x.Ints[r]-low), span+1)
			to[r] = int64(set[at/64] >> (at % 64) & 1)
		}
	})
}

func inList[T int64 | string](items []T) func(to []int64, values []T, rows []int32) {
	if len(items) <= fewItems {
		return func(to []int64, values []T, rows []int32) {
			for _, r := range rows {
				to[r] = bit(slices.Contains(items, values[r]))
			}
		}
	}
	set := make(map[T]bool, len(items))
	for _, v := range items {
		set[v] = true
	}
	return func(to []int64, values []T, rows []int32) {
		for _, r := range rows {
			to[r] = bit(set[values[r]])
		}
	}
}
