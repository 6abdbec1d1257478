package exec

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Builder makes batches row by row, and emits them when they are full. Its memory is used again.
type Builder struct {
	form  Form
	batch column.Batch
	emit  func(b *column.Batch)
}

// NewBuilder makes a builder of batches of these types.
func NewBuilder(ts []types.Type, emit func(b *column.Batch)) *Builder {
	return &Builder{form: FormOf(ts...), batch: column.Batch{Columns: make([]column.Column, len(ts))}, emit: emit}
}

// end notes what the row does whose values were appended, and ends it.
func (b *Builder) end(op operators.Op) {
	x := &b.batch
	if op != operators.Insert && x.Ops == nil {
		x.Ops = make([]operators.Op, x.N, column.BatchRows)
	}
	if x.Ops != nil {
		x.Ops = append(x.Ops, op)
	}
	if x.N++; x.N >= column.BatchRows && op != operators.UpdateBefore {
		b.Flush()
	}
}

// Flush emits the rows that are not emitted yet.
func (b *Builder) Flush() {
	x := &b.batch
	if x.N == 0 {
		return
	}
	b.emit(x)
	reset(x)
}

// Packed adds a packed row of all columns.
func (b *Builder) Packed(op operators.Op, row string) {
	b.form.appendTo(row, b.batch.Columns, b.batch.N)
	b.end(op)
}

// part appends a packed row of the columns from first on; end must follow when all columns have a value.
func (b *Builder) part(first int, f Form, row string) {
	f.appendTo(row, b.batch.Columns[first:first+len(f)], b.batch.N)
}

// integer appends a value to column k.
func (b *Builder) integer(k int, v int64) {
	b.batch.Columns[k].Ints = append(b.batch.Columns[k].Ints, v)
}

// nulls appends nulls to n columns from first on.
func (b *Builder) nulls(first, n int) {
	for i := first; i < first+n; i++ {
		appendNull(&b.batch.Columns[i], b.form[i], b.batch.N)
	}
}

// value appends row i of from to column k.
func (b *Builder) value(k int, from *column.Column, i int) {
	appendValue(&b.batch.Columns[k], b.form[k], b.batch.N, from, i)
}

// row appends the values of row i of from to the columns from first on.
func (b *Builder) row(first int, from *column.Batch, i int) {
	for k := range from.Columns {
		b.value(first+k, &from.Columns[k], i)
	}
}

// compact copies the rows of b that count into memory of their own.
func compact(b *column.Batch, form Form) column.Batch {
	var out column.Batch
	copyRows(&out, b, form, rowsOf(b))
	return out
}

// copyRows sets out to the given rows of b. It uses the memory of out again.
func copyRows(out, b *column.Batch, form Form, rows []int32) {
	out.Columns, out.N = sized(out.Columns, len(b.Columns)), len(rows)
	for k := range b.Columns {
		gather(&out.Columns[k], &b.Columns[k], form[k], rows)
	}
	if b.Ops == nil {
		out.Ops = nil
	} else {
		out.Ops = picked(out.Ops, b.Ops, rows)
	}
}

// picked is the values of rows, in the memory of to if that is large enough.
func picked[T any](to, from []T, rows []int32) []T {
	to = sized(to, len(rows))
	if len(rows) > 0 && &rows[0] == &identity[0] {
		copy(to, from)
		return to
	}
	for i, r := range rows {
		to[i] = from[r]
	}
	return to
}

// reset empties a batch, and keeps its memory.
func reset(b *column.Batch) {
	b.N, b.Ops = 0, nil
	for i := range b.Columns {
		c := &b.Columns[i]
		clear(c.Texts)
		c.Ints, c.Floats, c.Texts, c.Nulls = c.Ints[:0], c.Floats[:0], c.Texts[:0], nil
	}
}

// gather sets out to the given rows of c. It uses the memory of out again.
func gather(out, c *column.Column, p types.Physical, rows []int32) {
	switch out.Nulls = nil; p {
	case types.Ints:
		out.Ints = picked(out.Ints, c.Ints, rows)
	case types.Floats:
		out.Floats = picked(out.Floats, c.Floats, rows)
	default:
		out.Texts = picked(out.Texts, c.Texts, rows)
	}
	if c.Nulls == nil {
		return
	}
	for i, r := range rows {
		if c.Null(int(r)) {
			out.SetNull(i)
		}
	}
}

// Rows collects rows value by value.
type Rows struct {
	form  Form
	batch column.Batch
}

// NewRows makes an empty one.
func NewRows(ts []types.Type) *Rows {
	return &Rows{FormOf(ts...), column.Batch{Columns: make([]column.Column, len(ts))}}
}

// Set appends the first value of from to column k.
func (r *Rows) Set(k int, from *column.Column) {
	appendValue(&r.batch.Columns[k], r.form[k], r.batch.N, from, 0)
}

// Next ends a row, all of whose columns were set.
func (r *Rows) Next() { r.batch.N++ }

// Batch has the rows.
func (r *Rows) Batch() *column.Batch { return &r.batch }
