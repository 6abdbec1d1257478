package over

import (
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// In the mode OnEveryChange, a partition's history has all its rows in order, and a pass slides the frame over them to
// compute their results. This file saves the state of a pass at every few rows, as a mark. After a change at some
// position, called dirty, a pass resumes from the preceding mark, and stops at a later mark that it agrees with.

// mark is the saved state of a pass just before a row. In a RANGE frame only the first of a group of peers has one.
type mark struct {
	frame     int    // number of preceding rows that are in the frame
	signature string // the accumulators: see overAggregate.signature
}

// pass is the state of an iteration over the rows of a partition.
type pass struct {
	partition     // only accs, frame and stacks are used
	unmarked  int // rows since the last mark
	spacing   int // rows between marks
}

const (
	// minMarkSpacing is the minimum number of rows between marks.
	minMarkSpacing = 8
	// fewRows is the number of rows that are cheaper to scan or replay than to index.
	fewRows = 32
	// markBytesPerRow widens the spacing for large accumulators, so that all marks together grow no faster than the rows.
	markBytesPerRow = 8
)

// resume returns a pass that starts at or before the dirty position, and the position at which it starts.
func (o *overAggregate) resume(h *history, dirty int) (*pass, int) {
	if h.tail != nil && dirty > 0 {
		last := h.rows.At(dirty - 1)
		// h.tail is the pass that last reached the end. It can continue if it ended just before the change, unless the
		// changed row is a peer of its last row in a RANGE frame, where peers share their result.
		if last.serial == h.tailOf && (o.spec.Rows || dirty == h.rows.Len() || h.rows.At(dirty).sortKey != last.sortKey) {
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
			p.frame = append(p.frame, rowdata.SortedRow{SortKey: r.sortKey, Row: r.row})
		}
		p.accs = o.accumulatorsOf(m.signature, p.frame)
		return p, at
	}
	if h.rows.Len() > 0 {
		h.rows.At(0).mark = nil // it is stale if the rows before it were retracted
	}
	return &pass{partition: partition{accs: o.aggs.NewGroup()}, spacing: minMarkSpacing}, 0
}

// spacingOf returns the number of rows between marks whose signatures have the given size.
func spacingOf(size int) int { return max(minMarkSpacing, size/markBytesPerRow) }

// updateMark updates the mark of the row that a pass has reached, and reports whether the pass can stop there. It can
// if no changed row is in the frame (frameUnchanged), and the accumulators equal those in the mark.
func (o *overAggregate) updateMark(p *pass, r *overRow, frameUnchanged bool) (stop bool) {
	old := r.mark
	if p.unmarked == 0 && !frameUnchanged { // the pass begins here, so the mark is valid
		return false
	}
	if old == nil && p.unmarked < p.spacing { // no mark is due yet
		return false
	}
	if old != nil && frameUnchanged && old.frame == len(p.frame) && old.signature == o.signature(p.accs) {
		return true
	}
	// Replace the outdated mark, or drop it if it is too close to the previous one.
	r.mark = nil
	if p.unmarked >= p.spacing/2 {
		r.mark = &mark{frame: len(p.frame), signature: o.signature(p.accs)}
		p.unmarked = 0
		p.spacing = spacingOf(len(r.mark.signature))
	}
	return false
}

// signature encodes accumulators for a mark. Equal signatures give equal results from here on, provided that the frames
// hold the same rows.
//
// In a bounded frame, it has only the exact accumulators of fixed size, such as COUNT or an integer SUM. The others
// follow from the rows of the frame, and their bytes could differ for equal results: the layout of a collection depends
// on the rows that have left, and so does the rounding of a floating-point sum.
func (o *overAggregate) signature(accs unsafe.Pointer) string {
	if !o.hasBoundedFrame() {
		return string(o.aggs.Append(nil, accs))
	}
	var buf []byte
	for i := range o.aggs.Specs {
		buf = append(buf, o.exactSum(accs, i)...)
	}
	return string(buf)
}

// exactSum returns the memory of accumulator i if it is an exact sum, and otherwise nil.
func (o *overAggregate) exactSum(accs unsafe.Pointer, i int) []byte {
	if o.sumSizes[i] == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(unsafe.Add(accs, o.aggs.Offsets[i])), o.sumSizes[i])
}

// sumSizes returns the size of each accumulator that is exact and has no pointers, and 0 for the others.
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
	if !o.hasBoundedFrame() {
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
		o.aggs.AddRow(accs, &o.current, 0)
	}
	for i := range o.aggs.Specs { // overwrite the exact sums with their saved bytes
		n := copy(o.exactSum(accs, i), signature)
		signature = signature[n:]
	}
	return accs
}
