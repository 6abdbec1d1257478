package over

import (
	"cmp"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// This file is OVER with ByChange, where a row may be inserted or retracted anywhere in the order.
//
// The results are those of one pass over the sorted partition. To avoid repeating that pass, some rows carry a mark: the
// accumulators as they were before the row. A change is replayed from the preceding mark, until the accumulators agree with
// a later mark again. So the work follows the number of results that change, and not the size of the partition.

// history is the in-memory form of a partition with ByChange. It is encoded as partition.frame and partition.results;
// everything else is derived, and rebuilt by one full pass after decoding.
type history struct {
	rows   rowstore.Sequence[overRow] // sorted by rowKey
	serial int64                      // of the newest row
	// serials has the serial numbers of equal rows, ascending. It is nil until a retraction meets many peers.
	serials map[string][]int64
	// tail continues the pass after the row numbered tailOf, which was the last one; nil for none.
	tail   *pass
	tailOf int64
}

// rowKey is the place of a row in its partition: peers are in the order of their arrival.
type rowKey struct {
	order  string
	serial int64
}

func (a rowKey) compare(b rowKey) int {
	return cmp.Or(strings.Compare(a.order, b.order), cmp.Compare(a.serial, b.serial))
}

type overRow struct {
	rowKey
	row    string
	result string // that was emitted; empty for none
	mark   *mark
}

// mark is the state of a pass before a row. In a RANGE frame only the first of peers has one.
type mark struct {
	frame     int    // number of preceding rows that are in the frame
	signature string // see over.signature
}

// pass is a walk through the rows of a partition.
type pass struct {
	partition     // accs and frame
	unmarked  int // rows since the last mark
	spacing   int // rows between marks
}

const (
	// markRows is the least spacing of marks.
	markRows = 8
	// fewRows is the number of rows that are cheaper to scan or replay than to index.
	fewRows = 32
	// markBytesPerRow widens the spacing for large accumulators, so that all marks together grow no faster than the rows.
	markBytesPerRow = 8
)

// resultChanges are the changes of the result that a batch causes in one partition.
type resultChanges struct {
	retracted, added []overRow
	dirty            []rowKey // where rows were inserted or removed
	oldest           int64    // serial numbers above this one belong to the current batch
}

// change applies the changes in v.waiting, whose order begins with + or -, and emits the results that differ.
func (o *overAggregate) change(v *partition) {
	c := &o.changes
	if v.history == nil {
		v.history = &history{}
		for i, r := range v.frame {
			v.history.serial++
			v.history.rows.Push(overRow{rowKey: rowKey{r.SortKey, v.history.serial}, row: r.Row, result: v.results[i]})
		}
		v.frame, v.results, c.dirty = nil, nil, append(c.dirty, rowKey{})
	}
	h := v.history
	c.oldest = h.serial
	for _, r := range v.waiting.Recent {
		if r.SortKey[0] == '+' {
			c.dirty = append(c.dirty, h.insert(r.SortKey[1:], r.Row))
		} else if gone, ok := h.remove(r.SortKey[1:], r.Row); ok {
			c.dirty = append(c.dirty, gone.rowKey)
			c.retract(&gone)
		}
	}
	v.waiting.Recent = nil
	dirty := o.dirty[:0]
	for _, key := range c.dirty {
		dirty = append(dirty, h.find(key))
	}
	slices.Sort(dirty)
	for o.dirty = dirty; len(dirty) > 0; {
		dirty = o.replay(h, dirty)
	}
	o.emitChanges()
}

func (c *resultChanges) retract(r *overRow) {
	if r.result != "" {
		c.retracted, r.result = append(c.retracted, *r), ""
	}
}

// find returns the position of the first row that is not before key.
func (h *history) find(key rowKey) int {
	return h.rows.Search(func(r *overRow) bool { return r.compare(key) >= 0 })
}

func (h *history) insert(order, row string) rowKey {
	h.serial++
	key := rowKey{order, h.serial}
	h.rows.Insert(h.find(key), overRow{rowKey: key, row: row})
	if h.serials != nil {
		h.serials[row] = append(h.serials[row], key.serial)
	}
	return key
}

// remove takes out the oldest of the rows that equal the given one.
func (h *history) remove(order, row string) (gone overRow, ok bool) {
	at := h.locate(order, row)
	if at < 0 {
		return gone, false
	}
	gone = *h.rows.At(at)
	h.rows.Remove(at)
	if serials := h.serials[row]; len(serials) > 1 {
		h.serials[row] = serials[1:]
	} else {
		delete(h.serials, row)
	}
	return gone, true
}

// locate returns the position of the oldest row that equals the given one, or -1.
func (h *history) locate(order, row string) int {
	if h.serials == nil {
		first := h.find(rowKey{order: order})
		for at := first; at < first+fewRows; at++ {
			if at == h.rows.Len() || h.rows.At(at).order != order {
				return -1
			}
			if h.rows.At(at).row == row {
				return at
			}
		}
		h.serials = make(map[string][]int64, h.rows.Len())
		for r := range h.rows.From(0) {
			h.serials[r.row] = append(h.serials[r.row], r.serial)
		}
	}
	if serials := h.serials[row]; len(serials) > 0 {
		return h.find(rowKey{order, serials[0]})
	}
	return -1
}

// replay recomputes the results from the first dirty position on, as far as they may differ. A dirty position is that of an
// inserted row, or of the successor of a removed one. It returns those that it has not reached.
func (o *overAggregate) replay(h *history, dirty []int) []int {
	if o.spec.Top != nil && dirty[0] > 0 && h.rows.At(dirty[0]-1).result == "" { // all that is left is beyond the limit
		return nil
	}
	p, at := o.resume(h, dirty[0])
	changed := dirty[0] // the last dirty position that was reached, or else the first one
	for at < h.rows.Len() {
		for ; len(dirty) > 0 && dirty[0] <= at; dirty = dirty[1:] {
			changed = dirty[0]
		}
		if o.updateMark(p, h.rows.At(at), changed < at-len(p.frame)) {
			return dirty
		}
		peers := o.peers(h, at)
		p.unmarked += len(peers)
		beyond := false
		o.advance(&p.partition, peers, func(_, result string) {
			if top := o.spec.Top; top != nil && o.value.Columns[top.Aggregate].Ints[0] > top.Last {
				beyond = true
				return
			}
			if r := h.rows.At(at); r.result != result {
				o.changes.retract(r)
				r.result = result
				o.changes.added = append(o.changes.added, *r)
			}
			at++
		})
		if beyond {
			o.retractFrom(h, at)
			return nil
		}
	}
	h.tail = nil
	if at >= fewRows {
		h.tail, h.tailOf = p, h.rows.At(at-1).serial
	}
	return nil
}

// resume returns a pass that stands at a dirty position or before it, and where it stands.
func (o *overAggregate) resume(h *history, dirty int) (*pass, int) {
	if h.tail != nil && dirty > 0 {
		last := h.rows.At(dirty - 1)
		if last.serial == h.tailOf && (o.spec.Rows || dirty == h.rows.Len() || h.rows.At(dirty).order != last.order) {
			return h.tail, dirty
		}
	}
	for at := dirty - 1; at > 0; at-- {
		m := h.rows.At(at).mark
		if m == nil {
			continue
		}
		p := &pass{spacing: spacingOf(len(m.signature))}
		for r := range h.rows.From(at - m.frame) {
			if len(p.frame) == m.frame {
				break
			}
			p.frame = append(p.frame, rowdata.SortedRow{SortKey: r.order, Row: r.row})
		}
		p.accs = o.accumulatorsOf(m.signature, p.frame)
		return p, at
	}
	if h.rows.Len() > 0 {
		h.rows.At(0).mark = nil // it is stale if the rows before it were retracted
	}
	return &pass{partition: partition{accs: o.aggs.NewGroup()}, spacing: markRows}, 0
}

func spacingOf(size int) int { return max(markRows, size/markBytesPerRow) }

// updateMark updates the mark of the row that a pass has reached, and reports whether the pass can stop there. It can if no
// change is in the frame (settled), and the accumulators are what they were.
func (o *overAggregate) updateMark(p *pass, r *overRow, settled bool) (stop bool) {
	old := r.mark
	if p.unmarked == 0 && !settled { // the pass begins here, so the mark is valid
		return false
	}
	if old == nil && p.unmarked < p.spacing {
		return false
	}
	if old != nil && settled && old.frame == len(p.frame) && old.signature == o.signature(p.accs) {
		return true
	}
	r.mark = nil
	if p.unmarked >= p.spacing/2 {
		r.mark = &mark{frame: len(p.frame), signature: o.signature(p.accs)}
		p.unmarked, p.spacing = 0, spacingOf(len(r.mark.signature))
	}
	return false
}

// signature is equal for accumulators that give the same results from here on, provided that their frames hold the same rows.
// In a bounded frame, collections are left out: their contents follow from the rows, while their layout depends on the rows
// that have left. So are floating-point sums, which are computed from the frame alone.
func (o *overAggregate) signature(accs unsafe.Pointer) string {
	if o.spec.Preceding < 0 {
		return string(o.aggs.Append(nil, accs))
	}
	var buf []byte
	for i := range o.aggs.Specs {
		buf = append(buf, o.sums(accs, i)...)
	}
	return string(buf)
}

// sums is the memory of accumulator i if that is an exact sum, and else nil.
func (o *overAggregate) sums(accs unsafe.Pointer, i int) []byte {
	if o.sumSizes[i] == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(unsafe.Add(accs, o.aggs.Offsets[i])), o.sumSizes[i])
}

// sumSizes are the sizes of the accumulators that are exact and have no pointers, and 0 for the others.
func sumSizes(specs []opspec.Aggregate) []uintptr {
	sizes := make([]uintptr, len(specs))
	for i, s := range specs {
		if s.Func != nil && codec.PointerFreeType(s.Func.Type) && !s.Func.Inexact() {
			sizes[i] = s.Func.Type.Size()
		}
	}
	return sizes
}

// accumulatorsOf rebuilds accumulators from their signature and the rows of their frame.
func (o *overAggregate) accumulatorsOf(signature string, frame []rowdata.SortedRow) unsafe.Pointer {
	if o.spec.Preceding < 0 {
		d := rowdata.Decoder{Buf: []byte(signature)}
		accs := o.aggs.Read(&d)
		if d.Damaged {
			o.ctx.Fail(state.ErrDamaged)
		}
		return accs
	}
	accs := o.aggs.NewGroup()
	for _, r := range frame {
		o.load(&o.current, r.Row)
		o.aggs.AddOne(accs, &o.current, 0, false)
	}
	for i := range o.aggs.Specs {
		signature = signature[copy(o.sums(accs, i), signature):]
	}
	return accs
}

// peers returns the rows from a position on that enter the frame together.
func (o *overAggregate) peers(h *history, at int) []rowdata.SortedRow {
	first := h.rows.At(at)
	o.group = append(o.group[:0], rowdata.SortedRow{SortKey: first.order, Row: first.row})
	for at++; !o.spec.Rows && at < h.rows.Len(); at++ {
		r := h.rows.At(at)
		if r.order != first.order {
			break
		}
		o.group = append(o.group, rowdata.SortedRow{SortKey: r.order, Row: r.row})
	}
	return o.group
}

// retractFrom retracts the results from a position on, which is beyond the limit of OverSpec.Top.
func (o *overAggregate) retractFrom(h *history, at int) {
	h.tail = nil
	for r := range h.rows.From(at) {
		r.mark = nil
		if r.result == "" && r.serial <= o.changes.oldest { // it was beyond the limit before
			break
		}
		o.changes.retract(r)
	}
}

// emitChanges emits the retractions and then the additions, except for those that cancel each other.
func (o *overAggregate) emitChanges() {
	c := &o.changes
	slices.SortFunc(c.retracted, func(a, b overRow) int { return a.compare(b.rowKey) })
	rest := c.added
	for from := 0; from < len(c.retracted); {
		order, to := c.retracted[from].order, from+1
		for to < len(c.retracted) && c.retracted[to].order == order {
			to++
		}
		for len(rest) > 0 && rest[0].order < order {
			rest = rest[1:]
		}
		n := 0
		for n < len(rest) && rest[n].order == order {
			n++
		}
		cancel(c.retracted[from:to], rest[:n])
		from, rest = to, rest[n:]
	}
	for _, r := range c.retracted {
		if r.result != "" {
			o.emitRow(operators.Delete, r.row, r.result)
		}
	}
	for _, r := range c.added {
		if r.result != "" {
			o.emitRow(operators.Insert, r.row, r.result)
		}
	}
	clear(c.retracted)
	clear(c.added)
	clear(c.dirty)
	c.retracted, c.added, c.dirty = c.retracted[:0], c.added[:0], c.dirty[:0]
}

// cancel clears the results of pairs of a retracted and an added row that are equal.
func cancel(retracted, added []overRow) {
	if len(added) == 0 || len(retracted) == 1 && len(added) == 1 && retracted[0].result != added[0].result {
		return
	}
	open := map[[2]string][]int{}
	for i, r := range retracted {
		key := [2]string{r.row, r.result}
		open[key] = append(open[key], i)
	}
	for i, r := range added {
		if key := [2]string{r.row, r.result}; len(open[key]) > 0 {
			retracted[open[key][0]].result, added[i].result = "", ""
			open[key] = open[key][1:]
		}
	}
}

// flat returns the rows and their results, as they are encoded.
func (h *history) flat() (rows []rowdata.SortedRow, results []string) {
	rows, results = make([]rowdata.SortedRow, 0, h.rows.Len()), make([]string, 0, h.rows.Len())
	for r := range h.rows.From(0) {
		rows, results = append(rows, rowdata.SortedRow{SortKey: r.order, Row: r.row}), append(results, r.result)
	}
	return rows, results
}
