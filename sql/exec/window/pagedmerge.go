package window

import (
	"cmp"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// This file merges panes of which some are paged. It reads the union of their ranges in ascending order, and merges that into the target
// in parts of bounded size.

// partBytes bounds the values that are merged at once. Tests lower it.
var partBytes = 256 << 10

// absorb merges panes of a key into the accumulators into, and drops their ranges. The heaviest of all keeps its ranges, so the cost is
// that of the others, and a value is moved only a logarithmic number of times.
func (p *panePages) absorb(key string, v *keyPanes, into unsafe.Pointer, panes []pane) {
	p.mergeUnpageable(into, panes)
	heaviest := slices.MaxFunc(panes, func(a, b pane) int { return cmp.Compare(p.rangesOf(a.accs).weight, p.rangesOf(b.accs).weight) })
	if own, other := p.rangesOf(into), p.rangesOf(heaviest.accs); other.weight > own.weight {
		*own, *other = *other, *own
		for _, c := range p.calls {
			p.aggs.Swap(into, heaviest.accs, c.index)
		}
	}
	p.mergeValues(key, v, into, panes, true)
	for _, x := range panes {
		p.drop(key, x.accs)
	}
}

// union returns the merged accumulators of panes that later windows still need. Only their results can be used.
func (p *panePages) union(key string, v *keyPanes, panes []pane) unsafe.Pointer {
	into := p.aggs.NewGroup()
	p.mergeUnpageable(into, panes)
	p.mergeValues(key, v, into, panes, false)
	p.drop(key, into)
	return into
}

// mergeUnpageable merges the aggregates that are not among the calls.
func (p *panePages) mergeUnpageable(into unsafe.Pointer, panes []pane) {
	isCall := func(i int) bool { return slices.ContainsFunc(p.calls, func(c pagedCall) bool { return c.index == i }) }
	for _, x := range panes {
		p.aggs.MergeExcept(into, x.accs, isCall)
	}
}

// mergeValues merges the calls. Without keepSets, into must be empty, and does not store the values of its sets.
func (p *panePages) mergeValues(key string, v *keyPanes, into unsafe.Pointer, panes []pane, keepSets bool) {
	// The panes that are not paged stay so. A temporary one gets their values.
	rest := p.aggs.NewGroup()
	sources := []unsafe.Pointer{rest}
	for _, x := range panes {
		if p.isPaged(x.accs) {
			sources = append(sources, x.accs)
			continue
		}
		for _, c := range p.calls {
			c.Merge(rest, x.accs, c.offset)
		}
	}
	last := max(p.lastNumber(v), p.rangesOf(into).number)
	p.assignNumber(into, &last)
	p.assignNumber(rest, &last)
	for i := range p.calls {
		p.mergeCall(key, into, sources, &p.calls[i], keepSets)
	}
	p.drop(key, rest)
}

// mergeCall is mergeValues for one call, and for sources that are all paged.
func (p *panePages) mergeCall(key string, into unsafe.Pointer, sources []unsafe.Pointer, c *pagedCall, keepSets bool) {
	const valueOverhead = 32
	part, bytes := p.aggs.NewGroup(), 0
	var ranges []overflow.Range
	var like aggregate.Combiner
	for _, accs := range sources {
		p.pageOut(key, accs, c)
		if c.set != nil { // merging a DISTINCT reads only the set. Zero and NULL stay in memory, so they go to the first part
			c.Merge(part, accs, c.offset)
			ranges = append(ranges, p.rangeOf(key, accs, c, setTree))
		} else if n, _ := c.numbers(accs).Size(); n > 0 {
			like, ranges = c.numbers(accs), append(ranges, p.rangeOf(key, accs, c, numbersTree))
		}
	}
	mergePart := func() {
		p.attach(key, into)
		c.Merge(into, part, c.offset)
		p.detach()
		if c.set != nil && !keepSets { // no later part repeats a value
			c.set.TakeAll(c.in(into), func(string, int64) {})
		}
		p.pageOut(key, into, c)
		part, bytes = p.aggs.NewGroup(), 0
	}
	stored := p.rangeOf(key, into, c, setTree)
	for e := range overflow.Union(ranges) {
		switch {
		case c.set == nil:
			c.numbers(part).Put(like, e.Key, e.N)
		case !keepSets || stored.Get(e.Key) == 0:
			c.set.Put(c.in(part), e.Key, 1)
		}
		bytes += len(e.Key) + valueOverhead
		if bytes >= partBytes {
			mergePart()
		}
	}
	mergePart()
}
