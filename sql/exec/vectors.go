package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/slicepool"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// This file has the memory of the batches in exchanges. All exchanges of a process share it, so only the batches that are in flight take
// any. A job with hundreds of exchanges would otherwise keep megabytes for each that has once been busy.

var (
	intVectors   slicepool.Pool[int64]
	floatVectors slicepool.Pool[float64]
	textVectors  slicepool.Pool[string]
)

// copyRows sets out, whose vectors were released, to a copy of some rows of b.
func copyRows(out, b *column.Batch, form rowdata.Form, rows []int32) {
	out.Columns = rowdata.Resize(out.Columns, len(b.Columns))
	for k := range out.Columns {
		switch c := &out.Columns[k]; form[k] {
		case types.Ints:
			c.Ints = intVectors.Get(len(rows))
		case types.Floats:
			c.Floats = floatVectors.Get(len(rows))
		default:
			c.Texts = textVectors.Get(len(rows))
		}
	}
	rowdata.CopyRows(out, b, form, rows)
}

// appendRows appends rows of b to out, and returns the bytes of their strings.
func appendRows(out, b *column.Batch, form rowdata.Form, rows []int32) (bytes int) {
	for k := range b.Columns {
		to, from := &out.Columns[k], &b.Columns[k]
		switch form[k] {
		case types.Ints:
			to.Ints = pickLast(intVectors.Extend(to.Ints, len(rows)), from.Ints, rows)
		case types.Floats:
			to.Floats = pickLast(floatVectors.Extend(to.Floats, len(rows)), from.Floats, rows)
		default:
			to.Texts = pickLast(textVectors.Extend(to.Texts, len(rows)), from.Texts, rows)
			bytes += textBytes(to.Texts[out.N:])
		}
		if from.Nulls == nil {
			continue
		}
		for i, r := range rows {
			if from.Null(int(r)) {
				to.SetNull(out.N + i)
			}
		}
	}
	if b.Ops != nil && out.Ops == nil {
		out.Ops = make([]operators.Op, out.N, out.N+len(rows)) // the earlier rows are inserts
	}
	if out.Ops != nil {
		out.Ops = append(out.Ops, make([]operators.Op, len(rows))...)
	}
	if b.Ops != nil {
		pickLast(out.Ops, b.Ops, rows)
	}
	out.N += len(rows)
	return bytes
}

// pickLast sets the last elements of to, one for each row, and returns to.
func pickLast[T any](to, from []T, rows []int32) []T {
	last := to[len(to)-len(rows):][:len(rows)]
	for i, r := range rows {
		last[i] = from[r]
	}
	return to
}

// releaseFrame releases the batches of a frame that its consumer is done with. Any goroutine may call it.
func releaseFrame(frame flow.Batch) {
	if r, ok := frame.(*flow.Records[column.Batch]); ok {
		for i := range r.Values {
			releaseVectors(&r.Values[i])
		}
	}
}

// releaseVectors gives up the vectors of a batch that copyRows has made. A second call does nothing.
func releaseVectors(b *column.Batch) {
	for k := range b.Columns {
		c := &b.Columns[k]
		clear(c.Texts) // no memory budget counts the strings
		intVectors.Put(c.Ints)
		floatVectors.Put(c.Floats)
		textVectors.Put(c.Texts)
		*c = column.Column{}
	}
}
