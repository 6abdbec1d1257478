package rowstore

import (
	"math/bits"
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// outputValues is about the most values in a batch of an Output, so a batch of very wide rows has fewer rows.
const outputValues = 64 << 10

// Output builds batches from stored rows, and emits them when they are full. All numeric columns share one slice, and
// all string columns another, so that a row is written by two short loops.
//
// Both slices are in column-major order. Each column takes capacity elements, so the value of row n in the next column
// of the same slice is capacity elements further on.
type Output struct {
	form     rowdata.Form
	words    []int64
	texts    []string
	capacity int            // the number of rows that each column has room for
	offsets  []outputOffset // for each column, and for the end
	ops      []operators.Op
	changes  bool // some op of the batch is not Insert
	batch    column.Batch
	Emit     func(b *column.Batch)
}

// outputOffset is where in Output.words and Output.texts the columns from some column on begin.
type outputOffset struct{ words, texts int }

// NewOutput returns an Output for rows of a form. A batch is valid until emit returns.
func NewOutput(form rowdata.Form, emit func(b *column.Batch)) *Output {
	// A little less than a power of two keeps the columns in different sets of the processor's cache.
	capacity := max(2, min(column.BatchRows-8, outputValues/(len(form)+1)))
	o := &Output{form: form, capacity: capacity, ops: make([]operators.Op, capacity), Emit: emit}
	var next outputOffset
	for _, p := range form {
		o.offsets = append(o.offsets, next)
		if p == types.Texts {
			next.texts += capacity
		} else {
			next.words += capacity
		}
	}
	o.offsets = append(o.offsets, next)
	o.words, o.texts = make([]int64, next.words), make([]string, next.texts)
	o.batch.Columns = make([]column.Column, len(form))
	return o
}

// Put writes the columns of the stored row r, which has the layout l, to the output columns from first on. Call EndRow
// when all columns have a value.
func (o *Output) Put(first int, l *Layout, r Row) {
	n, capacity, words, texts := o.batch.N, o.capacity, o.words, o.texts
	// The numeric columns of r are its words from firstWord on.
	for k, at := l.firstWord, o.offsets[first].words+n; k < l.Words; k, at = k+1, at+capacity {
		words[at] = *r.Word(k)
	}
	for k, at := 0, o.offsets[first].texts+n; k < l.Texts; k, at = k+1, at+capacity {
		texts[at] = *r.Text(k)
	}
	// Mark a null for each bit that is set in the row's null bitmap.
	for k := l.NullWord; k < l.firstWord; k++ {
		for nulls := uint64(*r.Word(k)); nulls != 0; nulls &= nulls - 1 {
			o.batch.Columns[first+(k-l.NullWord)*64+bits.TrailingZeros64(nulls)].SetNull(n)
		}
	}
}

// PutInt writes v to a column.
func (o *Output) PutInt(column int, v int64) { o.words[o.offsets[column].words+o.batch.N] = v }

// EndRow ends a row. The two rows of an update stay in one batch, unless several UpdateBefore rows follow each other.
func (o *Output) EndRow(op operators.Op) {
	o.ops[o.batch.N] = op
	o.changes = o.changes || op != operators.Insert
	o.batch.N++
	if o.batch.N == o.capacity || o.batch.N == o.capacity-1 && op != operators.UpdateBefore { // the last place is reserved for an UpdateAfter
		o.Flush()
	}
}

// Flush emits the rows that are not emitted yet.
func (o *Output) Flush() {
	b := &o.batch
	if b.N == 0 {
		return
	}
	for k, p := range o.form {
		switch c, at := &b.Columns[k], o.offsets[k]; p {
		case types.Ints:
			c.Ints = o.words[at.words:][:b.N:b.N]
		case types.Floats:
			c.Floats = unsafe.Slice((*float64)(unsafe.Pointer(&o.words[at.words])), b.N)
		default:
			c.Texts = o.texts[at.texts:][:b.N:b.N]
		}
	}
	if o.changes {
		b.Ops = o.ops[:b.N]
	}
	o.Emit(b)
	b.N, b.Rows, b.Ops, o.changes = 0, nil, nil, false
	for k := range b.Columns {
		b.Columns[k].Nulls = nil
	}
}
