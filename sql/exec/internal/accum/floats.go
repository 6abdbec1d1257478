package accum

import (
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// TwoStacks is the state of the two-stacks algorithm for one frame. The frame's rows are divided into an older part,
// the front, and a newer part, the back. The aggregate of the frame is that of the front merged with that of the back.
//
// The zero value is valid for any frame, so it is not stored in checkpoints.
type TwoStacks struct {
	// front is a stack with one group of accumulators for each row of the older part. Each group covers its row and all
	// newer rows of that part. The top belongs to the oldest row, so evicting a row pops a group.
	front []uint64
	// back is one group of accumulators, which covers the backRows rows of the newer part.
	back     []uint64
	backRows int
	Evicted  int // rows that have left the frame since the last Refresh; the caller counts them
}

// FloatFrames computes the inexact aggregates of an OVER with a sliding frame.
//
// Floating-point sums cannot be undone: after 1e17 or NaN has left the frame, subtracting it does not give the sum of
// the remaining rows. So such aggregates are computed from the rows in the frame alone, with the two-stacks algorithm,
// at a constant amortized cost for each row.
type FloatFrames struct {
	aggs    Aggregator // of the inexact aggregates alone
	offsets []uintptr  // of their accumulators in a group of all the operator's aggregates
	merged  []uint64   // a scratch group of aggs
}

// NewFloatFrames returns nil if no row ever leaves a frame, or if all aggregates are exact.
func NewFloatFrames(spec *opspec.OverSpec, all *Aggregator) *FloatFrames {
	// A spec gives its frame either as a Span, or as the distance Preceding, which is negative for UNBOUNDED PRECEDING.
	unboundedPreceding := spec.Span == nil && spec.Preceding < 0 || spec.Span != nil && spec.Span.From.Unbounded
	if unboundedPreceding {
		return nil
	}
	f := &FloatFrames{}
	var specs []opspec.Aggregate
	for i, s := range all.Specs {
		if s.Func != nil && s.Func.Inexact() {
			specs, f.offsets = append(specs, s), append(f.offsets, all.Offsets[i])
		}
	}
	if specs == nil {
		return nil
	}
	f.aggs = New(specs)
	f.merged = make([]uint64, f.aggs.Words)
	return f
}

// Refresh replaces the inexact accumulators in the group accs by those of a frame of n rows. row returns the batch and
// the index of the frame's row k.
func (f *FloatFrames) Refresh(s *TwoStacks, accs unsafe.Pointer, n int, row func(k int) (*column.Batch, int)) {
	words := f.aggs.Words // the size of one group
	add := func(to []uint64, k int) {
		b, i := row(k)
		f.aggs.SetInput(b)
		f.aggs.AddRow(unsafe.Pointer(&to[0]), b, i)
	}
	if s.back == nil {
		s.back = make([]uint64, words)
	}
	// Pop the evicted rows. If the front has too few, rebuild it from all rows of the frame, the newest first.
	if s.Evicted*words <= len(s.front) {
		s.front = s.front[:len(s.front)-s.Evicted*words]
	} else {
		s.front, s.backRows = s.front[:0], 0
		clear(s.back)
		clear(f.merged)
		for k := n - 1; k >= 0; k-- {
			add(f.merged, k)
			s.front = append(s.front, f.merged...)
		}
	}
	// Add the rows that are new since the last call.
	for k := len(s.front)/words + s.backRows; k < n; k++ {
		add(s.back, k)
		s.backRows++
	}
	s.Evicted = 0
	// Merge the top of the front with the back, and copy the accumulators to their places in accs.
	if len(s.front) == 0 {
		copy(f.merged, s.back)
	} else {
		copy(f.merged, s.front[len(s.front)-words:])
		f.aggs.Merge(unsafe.Pointer(&f.merged[0]), unsafe.Pointer(&s.back[0]))
	}
	for i, spec := range f.aggs.Specs {
		size := spec.Func.Type.Size()
		copy(unsafe.Slice((*byte)(unsafe.Add(accs, f.offsets[i])), size),
			unsafe.Slice((*byte)(unsafe.Add(unsafe.Pointer(&f.merged[0]), f.aggs.Offsets[i])), size))
	}
}
