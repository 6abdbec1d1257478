package window

import (
	"math"
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file moves the values that the panes of a large key keep to trees: the sets of DISTINCT, and the numbers of PERCENTILE. A key has
// one tree for each of those, in which each paged pane has a range. As in a GROUP BY, the set in memory is then a cache, to which a value
// returns before a row with that value is added. A paged PERCENTILE works directly on its range.

// valuePages follows overflow.Format in the name of the pages' encoding.
const valuePages = "panevalues1"

// Each aggregate has two trees, because PERCENTILE(DISTINCT) needs both.
const (
	setTree = iota
	numbersTree
	treesPerCall
)

// numberBytes and numberCost are overflow.SetSize's Bytes and ValueCost for a number of PERCENTILE, which is in a map.
const numberBytes, numberCost = 40, 8

// panePages has the trees of an operator's panes.
type panePages struct {
	aggs    *accum.Aggregator
	calls   []pagedCall // nil if no pane can be paged
	offset  uintptr     // of a pane's paneRanges after its accumulators, if there are calls
	trees   *overflow.Store
	sets    overflow.Sets
	limited bool   // the backend has a memory budget
	turn    uint64 // selects the batches in which a key with many panes is measured

	// What is attached for the rows that are being collected.
	attachedPanes   []*paneRanges
	attachedNumbers []attachedNumbers
}

// paneRanges follows the accumulators of a pane.
type paneRanges struct {
	number   int64 // of its ranges, or 0 unless it is paged
	weight   int64 // about how many values and rows those have received
	attached bool
}

type attachedNumbers struct {
	acc     aggregate.Combiner
	backlog *aggregate.Backlog
}

// pagedCall is an aggregate with a set, with numbers, or with both.
type pagedCall struct {
	*aggregate.Function
	index      int
	offset     uintptr
	set        aggregate.Counts // nil without DISTINCT
	setSize    aggregate.Sets
	hasNumbers bool
}

func (c *pagedCall) in(accs unsafe.Pointer) unsafe.Pointer { return unsafe.Add(accs, c.offset) }

func (c *pagedCall) numbers(accs unsafe.Pointer) aggregate.Combiner {
	return c.Pageable(c.in(accs)).(aggregate.Combiner)
}

// open must precede the first pane. The restored trees follow their aggregates to other positions.
func (p *panePages) open(ctx *operators.Context, aggs *accum.Aggregator, kind opspec.WindowKind) error {
	p.aggs = aggs
	for i, a := range aggs.Specs {
		c := pagedCall{Function: a.Func, index: i, offset: aggs.Offsets[i]}
		if c.NewCounts != nil && c.Counting == aggregate.CountsOnce && (c.Unordered || kind == opspec.Tumble) {
			c.set = c.NewCounts()
			c.setSize = c.set.(aggregate.Sets)
		}
		if c.Pageable != nil && (c.set != nil || c.NewCounts == nil) {
			_, c.hasNumbers = c.Pageable(c.New()).(aggregate.Combiner)
		}
		if c.set != nil || c.hasNumbers {
			p.calls = append(p.calls, c)
		}
	}
	if p.calls != nil {
		p.offset = aggs.Extend(reflect.TypeFor[paneRanges]())
		p.sets, p.limited = overflow.NewSets(ctx, len(p.calls)), overflow.Limit(ctx) < math.MaxInt
	}
	written, err := groupstate.WrittenAggregates(ctx, aggs)
	unchanged := slices.Equal(written, rowdata.UpTo(len(aggs.Specs)))
	if err != nil || unchanged && p.calls == nil {
		return err
	}
	p.trees, err = overflow.OpenAs(ctx, "panes.pages", valuePages)
	if err != nil || unchanged {
		return err
	}
	var to []int // negative for the trees of an aggregate that is gone
	for _, i := range written {
		to = append(to, i*treesPerCall+setTree, i*treesPerCall+numbersTree)
	}
	p.trees.Renumber(to)
	return nil
}

func (p *panePages) rangesOf(accs unsafe.Pointer) *paneRanges {
	return (*paneRanges)(unsafe.Add(accs, p.offset))
}

// isPaged reports whether the pane with these accumulators has ranges.
func (p *panePages) isPaged(accs unsafe.Pointer) bool {
	return p.calls != nil && p.rangesOf(accs).number != 0
}

func (p *panePages) anyPaged(panes []pane) bool {
	return p.calls != nil && slices.ContainsFunc(panes, func(x pane) bool { return p.isPaged(x.accs) })
}

// rangeOf returns the range of a paged pane in one of the trees of a call.
func (p *panePages) rangeOf(key string, accs unsafe.Pointer, c *pagedCall, tree int) overflow.Range {
	return p.trees.Tree(key, c.index*treesPerCall+tree).Range(p.rangesOf(accs).number)
}

// prepare must precede each row of the current batch that is added to a paged pane. detach must follow those rows.
func (p *panePages) prepare(key string, accs unsafe.Pointer, row int32) {
	p.rangesOf(accs).weight++
	p.attach(key, accs)
	for i := range p.calls {
		c := &p.calls[i]
		if c.set == nil {
			continue
		}
		value, missing := c.set.Missing(c.in(accs), p.aggs.Args[c.index], int(row))
		if missing && p.rangeOf(key, accs, c, setTree).Get(value) != 0 {
			c.set.Put(c.in(accs), value, 1)
		}
	}
}

// attach lets the paged numbers of a pane take rows. They are collected, so that detach can add them in order.
func (p *panePages) attach(key string, accs unsafe.Pointer) {
	r := p.rangesOf(accs)
	if r.attached {
		return
	}
	r.attached, p.attachedPanes = true, append(p.attachedPanes, r)
	for i := range p.calls {
		c := &p.calls[i]
		if !c.hasNumbers {
			continue
		}
		a := attachedNumbers{c.numbers(accs), new(aggregate.Backlog)}
		if _, paged := a.acc.Size(); paged {
			a.acc.Attach(groupstate.ValueRange{Range: p.rangeOf(key, accs, c, numbersTree)})
			a.acc.Postpone(a.backlog)
			p.attachedNumbers = append(p.attachedNumbers, a)
		}
	}
}

// detach undoes all calls of attach.
func (p *panePages) detach() {
	for _, a := range p.attachedNumbers {
		a.acc.Apply(a.backlog)
		a.acc.Detach()
	}
	for _, r := range p.attachedPanes {
		r.attached = false
	}
	clear(p.attachedNumbers)
	clear(p.attachedPanes)
	p.attachedNumbers, p.attachedPanes = p.attachedNumbers[:0], p.attachedPanes[:0]
}

// review follows some rows of a key. It pages out each aggregate whose values have grown too large, in all panes together.
func (p *panePages) review(key string, v *keyPanes, rows int) {
	if panes := len(v.all); panes > rows { // measuring visits each pane, so do it about once for as many rows
		p.turn++
		if rowdata.MixHash(p.turn, p.turn)>>32%uint64(panes) >= uint64(rows) {
			return
		}
		rows = panes
	}
	for i := range p.calls {
		c := &p.calls[i]
		if !p.sets.IsDue(p.trees.Tree(key, c.index), rows, p.measure(v, c)) {
			continue
		}
		last := p.lastNumber(v)
		for _, x := range v.all {
			p.assignNumber(x.accs, &last)
			p.pageOut(key, x.accs, c)
		}
	}
}

// measure describes the values of a call that a key has in memory.
func (p *panePages) measure(v *keyPanes, c *pagedCall) (size overflow.SetSize) {
	size.ValueCost = numberCost
	if c.set != nil {
		size.ValueCost = c.setSize.EncodingCost()
	}
	for _, x := range v.all {
		size.Paged = size.Paged || p.isPaged(x.accs)
		if c.set != nil {
			size.Values += c.set.Len(c.in(x.accs))
			size.Bytes += c.setSize.Bytes(c.in(x.accs))
		}
		if !c.hasNumbers {
			continue
		}
		if n, paged := c.Pageable(c.in(x.accs)).Size(); !paged {
			size.Values += n
			size.Bytes += n * numberBytes
		}
	}
	return size
}

// lastNumber returns the highest number that the ranges of a key have.
func (p *panePages) lastNumber(v *keyPanes) (last int64) {
	for _, x := range v.all {
		last = max(last, p.rangesOf(x.accs).number)
	}
	return last
}

// assignNumber makes a pane paged, with the number after last, unless it is already.
func (p *panePages) assignNumber(accs unsafe.Pointer, last *int64) {
	if r := p.rangesOf(accs); r.number == 0 {
		*last++
		r.number = *last
	}
}

// pageOut moves the values of a call from the memory of a paged pane to its ranges.
func (p *panePages) pageOut(key string, accs unsafe.Pointer, c *pagedCall) {
	move := func(tree int, take func(store func(value string, n int64))) {
		r := p.rangeOf(key, accs, c, tree)
		w := overflow.Writer{Tree: r.Tree}
		take(func(value string, n int64) {
			w.Set(r.Prefix+value, n)
			p.rangesOf(accs).weight++
		})
		w.Flush()
	}
	if c.set != nil {
		move(setTree, func(store func(string, int64)) { c.set.TakeAll(c.in(accs), store) })
	}
	if !c.hasNumbers {
		return
	}
	if n, paged := c.numbers(accs).Size(); n > 0 && !paged {
		move(numbersTree, c.numbers(accs).PageOut)
	}
}

// drop removes the ranges of a pane, if it has any. Its results stay available.
func (p *panePages) drop(key string, accs unsafe.Pointer) {
	if !p.isPaged(accs) {
		return
	}
	for i := range p.calls {
		for tree := range treesPerCall {
			p.rangeOf(key, accs, &p.calls[i], tree).Drop()
		}
	}
}

// pagedMarker precedes the number of panes or sessions in the encoded state of a key of which some are paged. It is no valid number, so
// earlier releases refuse the state.
const pagedMarker = -2

// readMarker skips a marker, and reports whether it was there.
func readMarker(d *rowdata.Decoder, marker int64) bool {
	peek := *d
	if peek.Int() != marker {
		return false
	}
	*d = peek
	return true
}

// encode appends what each pane has after pagedMarker.
func (p *panePages) encode(buf []byte, accs unsafe.Pointer) []byte {
	r := p.rangesOf(accs)
	return rowdata.AppendInt(rowdata.AppendInt(buf, r.number), r.weight)
}

// decode reads what encode has written. A changed query may no longer need it.
func (p *panePages) decode(d *rowdata.Decoder, accs unsafe.Pointer) {
	r := paneRanges{number: d.Int(), weight: d.Int()}
	if p.calls != nil {
		*p.rangesOf(accs) = r
	}
}
