package exec

import (
	"unsafe"

	"github.com/weirstream/weir/sql/column"
)

// Floating-point sums cannot be undone: after 1e17 or NaN has left a moving frame, subtracting it does not give the sum
// of the remaining rows. So OVER computes such aggregates from the rows in the frame alone, with two stacks, at a
// constant amortized cost for each row.

// floatFrames computes the aggregates of an OVER that are inexact.
type floatFrames struct {
	aggs   aggregator
	places []uintptr // of their accumulators among all of the step's
	row    column.Batch
	merged []uint64
}

// twoStacks is the derived state of one frame. The zero value is valid for any frame, so it is not stored.
type twoStacks struct {
	// front has the accumulators of each suffix of the frame's older part, one after the other. The last covers all of it.
	front []uint64
	// back accumulates the backRows rows after that part.
	back     []uint64
	backRows int
	left     int // rows that have left the frame since the last result
}

// newFloatFrames returns nil if no row ever leaves a frame, or if all aggregates are exact.
func newFloatFrames(spec *OverSpec, all *aggregator) *floatFrames {
	if spec.Span == nil && spec.Preceding < 0 || spec.Span != nil && spec.Span.From.Unbounded {
		return nil
	}
	f := &floatFrames{row: column.Batch{Columns: make([]column.Column, len(spec.Types))}}
	var specs []Aggregate
	for i, s := range all.specs {
		if s.Func != nil && s.Func.Inexact() {
			specs, f.places = append(specs, s), append(f.places, all.at[i])
		}
	}
	if specs == nil {
		return nil
	}
	f.aggs = newAggregator(specs)
	f.merged = make([]uint64, f.aggs.words)
	return f
}

// refreshPacked is refresh for the rows in v.frame.
func (f *floatFrames) refreshPacked(v *partition, rows Form) {
	f.refresh(&v.stacks, v.accs, len(v.frame), func(k int) (*column.Batch, int) {
		reset(&f.row)
		rows.appendTo(v.frame[k].row, f.row.Columns, 0)
		f.row.N = 1
		return &f.row, 0
	})
}

// refresh replaces the inexact accumulators in accs by those of a frame of n rows. row returns where each of them is.
func (f *floatFrames) refresh(s *twoStacks, accs unsafe.Pointer, n int, row func(k int) (*column.Batch, int)) {
	words := f.aggs.words
	add := func(to []uint64, k int) {
		b, i := row(k)
		f.aggs.use(b)
		f.aggs.single(unsafe.Pointer(&to[0]), b, i, false)
	}
	if s.back == nil {
		s.back = make([]uint64, words)
	}
	if s.left*words <= len(s.front) {
		s.front = s.front[:len(s.front)-s.left*words]
	} else {
		s.front, s.backRows = s.front[:0], 0
		clear(s.back)
		clear(f.merged)
		for k := n - 1; k >= 0; k-- {
			add(f.merged, k)
			s.front = append(s.front, f.merged...)
		}
	}
	for k := len(s.front)/words + s.backRows; k < n; k++ {
		add(s.back, k)
		s.backRows++
	}
	if s.left = 0; len(s.front) == 0 {
		copy(f.merged, s.back)
	} else {
		copy(f.merged, s.front[len(s.front)-words:])
		f.aggs.merge(unsafe.Pointer(&f.merged[0]), unsafe.Pointer(&s.back[0]))
	}
	for i, spec := range f.aggs.specs {
		size := spec.Func.Type.Size()
		copy(unsafe.Slice((*byte)(unsafe.Add(accs, f.places[i])), size),
			unsafe.Slice((*byte)(unsafe.Add(unsafe.Pointer(&f.merged[0]), f.aggs.at[i])), size))
	}
}
