package rowdata

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Builder builds batches row by row, and emits them when they are full. A row is written by Add methods that give each
// column one value, followed by EndRow. A batch is valid until Emit returns.
type Builder struct {
	Form  Form
	Batch column.Batch
	Emit  func(b *column.Batch)
}

// NewBuilder returns a Builder for rows of these types.
func NewBuilder(ts []types.Type, emit func(b *column.Batch)) *Builder {
	return &Builder{Form: FormOf(ts...), Batch: column.Batch{Columns: make([]column.Column, len(ts))}, Emit: emit}
}

// EndRow completes the current row, with an op. The two rows of an update stay in one batch.
func (b *Builder) EndRow(op operators.Op) {
	x := &b.Batch
	if op != operators.Insert && x.Ops == nil {
		x.Ops = make([]operators.Op, x.N, column.BatchRows)
	}
	if x.Ops != nil {
		x.Ops = append(x.Ops, op)
	}
	x.N++
	if x.N >= column.BatchRows && op != operators.UpdateBefore {
		b.Flush()
	}
}

// Flush emits the rows that are not emitted yet.
func (b *Builder) Flush() {
	x := &b.Batch
	if x.N == 0 {
		return
	}
	b.Emit(x)
	Reset(x)
}

// Packed adds a complete packed row. It calls EndRow itself.
func (b *Builder) Packed(op operators.Op, row string) {
	b.Form.Unpack(row, b.Batch.Columns, b.Batch.N)
	b.EndRow(op)
}

// AddPacked appends the values of a packed row of the form f to the columns from first on.
func (b *Builder) AddPacked(first int, f Form, row string) {
	f.Unpack(row, b.Batch.Columns[first:first+len(f)], b.Batch.N)
}

// AddInt appends an integer to column k.
func (b *Builder) AddInt(k int, v int64) {
	b.Batch.Columns[k].Ints = append(b.Batch.Columns[k].Ints, v)
}

// AddNulls appends nulls to n columns from first on.
func (b *Builder) AddNulls(first, n int) {
	for i := first; i < first+n; i++ {
		AppendNull(&b.Batch.Columns[i], b.Form[i], b.Batch.N)
	}
}

// AddValue appends row i of from to column k.
func (b *Builder) AddValue(k int, from *column.Column, i int) {
	AppendValue(&b.Batch.Columns[k], b.Form[k], b.Batch.N, from, i)
}

// AddRow appends the values of row i of from to the columns from first on.
func (b *Builder) AddRow(first int, from *column.Batch, i int) {
	for k := range from.Columns {
		b.AddValue(first+k, &from.Columns[k], i)
	}
}

// AddKeyOnly appends the values of row i of from to the columns listed in key, and nulls to all others.
func (b *Builder) AddKeyOnly(key []int, from *column.Batch, i int) {
	for c := range b.Form {
		if k := slices.Index(key, c); k >= 0 {
			b.AddValue(c, &from.Columns[k], i)
		} else {
			b.AddNulls(c, 1)
		}
	}
}

// Rows collects rows value by value in one batch, which has no size limit.
type Rows struct {
	form  Form
	batch column.Batch
}

// NewRows returns empty Rows of these types.
func NewRows(ts []types.Type) *Rows {
	return &Rows{FormOf(ts...), column.Batch{Columns: make([]column.Column, len(ts))}}
}

// Set appends the first value of from to column k.
func (r *Rows) Set(k int, from *column.Column) {
	AppendValue(&r.batch.Columns[k], r.form[k], r.batch.N, from, 0)
}

// Next ends a row, all of whose columns were set.
func (r *Rows) Next() { r.batch.N++ }

// Batch returns the rows so far.
func (r *Rows) Batch() *column.Batch { return &r.batch }
