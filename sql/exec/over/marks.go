package over

import (
	"unsafe"

	"github.com/weirstream/weir/codec"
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
		var frame []rowdata.SortedRow
		for r := range h.rows.From(at - m.frame) {
			if len(frame) == m.frame {
				break
			}
			frame = append(frame, rowdata.SortedRow{SortKey: r.sortKey, Row: r.row})
		}
		return o.passAt(m, frame), at
	}
	if h.rows.Len() > 0 {
		h.rows.At(0).mark = nil // it is stale if the rows before it were retracted
	}
	return o.newPass(), 0
}

// newPass returns a pass that starts at the first row.
func (o *overAggregate) newPass() *pass {
	return &pass{partition: partition{accs: o.aggs.NewGroup()}, spacing: minMarkSpacing}
}

// passAt returns a pass that starts at a mark, given the rows of its frame.
func (o *overAggregate) passAt(m *mark, frame []rowdata.SortedRow) *pass {
	return &pass{partition: partition{frame: frame, accs: o.accumulatorsOf(m.signature, frame)}, spacing: spacingOf(len(m.signature))}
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
	var buf []byte
	for _, i := range o.signed {
		buf = o.aggs.AppendOne(buf, accs, i)
	}
	return string(buf)
}

// signedAggregates returns the indexes of the aggregates that a signature has.
func (o *overAggregate) signedAggregates() (signed []int) {
	for i, s := range o.spec.Aggregates {
		if !o.hasBoundedFrame() || s.Func != nil && codec.PointerFreeType(s.Func.Type) && !s.Func.Inexact() {
			signed = append(signed, i)
		}
	}
	return signed
}

// accumulatorsOf rebuilds accumulators from their signature and the rows of their frame, which is empty unless it is bounded.
func (o *overAggregate) accumulatorsOf(signature string, frame []rowdata.SortedRow) unsafe.Pointer {
	accs := o.aggs.NewGroup()
	for _, r := range frame {
		o.load(&o.current, r.Row)
		o.aggs.AddRow(accs, &o.current, 0)
	}
	d := rowdata.Decoder{Buf: []byte(signature)}
	for _, i := range o.signed {
		o.aggs.ReadOne(&d, accs, i)
	}
	if d.Damaged {
		o.ctx.Fail(state.ErrDamaged)
	}
	return accs
}
