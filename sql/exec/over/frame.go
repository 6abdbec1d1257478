package over

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file slides the frame of a partition over its rows. v.accs has the accumulators of the current frame. If the
// frame is bounded, v.frame has its rows, so that they can be retracted when they leave. spec.Rows is set for a ROWS
// frame, and not for RANGE. spec.Preceding is the frame's reach, in rows or in milliseconds.

// advanceAll computes the results of sorted rows, one group of peers at a time.
func (o *overAggregate) advanceAll(v *partition, rows []rowdata.SortedRow, emit func(row, result string)) {
	if o.spec.Span != nil { // a frame that does not end with the current row
		o.advanceSpan(rows, emit)
		return
	}
	for from := 0; from < len(rows); {
		to := from + 1
		for to < len(rows) && rows[to].SortKey == rows[from].SortKey {
			to++
		}
		o.advance(v, rows[from:to], emit)
		from = to
	}
}

// advance slides the frame over a group of peers, and calls emit with each row and its packed result. In a RANGE frame
// all peers enter together and get the same result, unless rows are processed on arrival.
func (o *overAggregate) advance(v *partition, rows []rowdata.SortedRow, emit func(row, result string)) {
	if v.accs == nil {
		v.accs = o.aggs.NewGroup()
	}
	o.results += len(rows)
	together := !o.spec.Rows && o.spec.Time != opspec.ByArrival
	if together {
		o.shrinkFrame(v, rows[0])
	}
	for _, r := range rows {
		if !together {
			o.shrinkFrame(v, r)
		}
		o.load(&o.current, r.Row)
		o.aggs.AddRow(v.accs, &o.current, 0)
		if o.hasBoundedFrame() {
			v.frame = append(v.frame, r)
		}
		if !together {
			emit(r.Row, o.resultOf(v))
		}
	}
	if together {
		result := o.resultOf(v)
		for _, r := range rows {
			emit(r.Row, result)
		}
	}
}

// shrinkFrame retracts the oldest rows of the frame, as far as they are out of reach of the row that is about to enter.
func (o *overAggregate) shrinkFrame(v *partition, entering rowdata.SortedRow) {
	if !o.hasBoundedFrame() {
		return
	}
	n := 0 // the number of rows that leave
	if o.spec.Rows {
		n = max(0, len(v.frame)-int(o.spec.Preceding))
	} else {
		for n < len(v.frame) && !o.inRange(v.frame[n], entering) {
			n++
		}
	}
	for _, r := range v.frame[:n] {
		o.load(&o.leaving, r.Row)
		o.aggs.RetractRow(v.accs, &o.leaving, 0)
	}
	const shortFrame = 8 // rows; moving so few is cheaper than allocating a new array every few rows
	if cap(v.frame) <= shortFrame {
		v.frame = slices.Delete(v.frame, 0, n)
	} else {
		clear(v.frame[:n])
		v.frame = v.frame[n:]
	}
	v.stacks.Evicted += n // refreshFloats drops them later
}

// inRange reports whether an earlier row is in the bounded RANGE frame of a row. Only a time attribute is sure to be a timestamp and
// not NULL.
func (o *overAggregate) inRange(earlier, row rowdata.SortedRow) bool {
	s := &o.spec
	if s.Time == opspec.OnEveryChange {
		if s.Preceding == 0 || len(s.By) == 0 {
			return earlier.SortKey == row.SortKey
		}
		if k := s.By[0].Column; !s.Types[k].IsTimestamp() || o.rowForm.IsNull(earlier.Row, k) || o.rowForm.IsNull(row.Row, k) {
			pair := o.rangeValuesOf([]rowdata.SortedRow{earlier, row})
			return pair.search(1, -s.Preceding, atOrAfter) == 0
		}
	}
	distance := int64(o.timeOf(row.Row) - o.timeOf(earlier.Row))
	if s.By[0].Desc {
		distance = -distance
	}
	return distance <= s.Preceding
}

// resultOf returns the packed results of a partition's accumulators. Without keepsResults they are valid until o.packed
// is used again.
func (o *overAggregate) resultOf(v *partition) string {
	if o.floats != nil {
		o.refreshFloats(v)
	}
	o.accs[0] = v.accs
	o.aggs.Results(o.accs[:], o.value.Columns)
	o.packed = o.resultForm.Append(o.packed[:0], &o.value, o.allValues, 0)
	if o.keepsResults {
		return string(o.packed)
	}
	return rowdata.View(o.packed)
}

// refreshFloats computes the floating-point aggregates from the rows in the frame, because retracting from them would
// accumulate rounding errors. v.stacks caches partial results, so that few rows are read.
func (o *overAggregate) refreshFloats(v *partition) {
	o.floats.Refresh(&v.stacks, v.accs, len(v.frame), func(k int) (*column.Batch, int) {
		rowdata.Reset(&o.framed)
		o.rowForm.Unpack(v.frame[k].Row, o.framed.Columns, 0)
		o.framed.N = 1
		return &o.framed, 0
	})
}

// load unpacks a row as row 0 of the batch to, and makes that batch the input of the aggregates.
func (o *overAggregate) load(to *column.Batch, row string) {
	rowdata.Reset(to)
	o.rowForm.Unpack(row, to.Columns, 0)
	to.N = 1
	o.aggs.SetInput(to)
}
