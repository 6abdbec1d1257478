package rowdata

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Builder makes batches row by row, and emits them when they are full. Its memory is used again.
type Builder struct {
	Form  Form
	Batch column.Batch
	Emit  func(b *column.Batch)
}

// NewBuilder makes a builder of batches of these types.
func NewBuilder(ts []types.Type, emit func(b *column.Batch)) *Builder {
	return &Builder{Form: FormOf(ts...), Batch: column.Batch{Columns: make([]column.Column, len(ts))}, Emit: emit}
}

// EndRow notes what the row does whose values were appended, and ends it.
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

// Packed adds a packed row of all columns.
func (b *Builder) Packed(op operators.Op, row string) {
	b.Form.Unpack(row, b.Batch.Columns, b.Batch.N)
	b.EndRow(op)
}

// AddPacked appends a packed row of the columns from first on; end must follow when all columns have a value.
func (b *Builder) AddPacked(first int, f Form, row string) {
	f.Unpack(row, b.Batch.Columns[first:first+len(f)], b.Batch.N)
}

// AddInt appends a value to column k.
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

// Compact copies the rows of b that count into memory of their own.
func Compact(b *column.Batch, form Form) column.Batch {
	var out column.Batch
	CopyRows(&out, b, form, RowsOf(b))
	return out
}

// CopyRows sets out to the given rows of b. It uses the memory of out again.
func CopyRows(out, b *column.Batch, form Form, rows []int32) {
	out.Columns, out.N = Resize(out.Columns, len(b.Columns)), len(rows)
	for k := range b.Columns {
		Gather(&out.Columns[k], &b.Columns[k], form[k], rows)
	}
	if b.Ops == nil {
		out.Ops = nil
	} else {
		out.Ops = picked(out.Ops, b.Ops, rows)
	}
}

// picked is the values of rows, in the memory of to if that is large enough.
func picked[T any](to, from []T, rows []int32) []T {
	to = Resize(to, len(rows))
	if len(rows) > 0 && &rows[0] == &Identity[0] {
		copy(to, from)
		return to
	}
	for i, r := range rows {
		to[i] = from[r]
	}
	return to
}

// Reset empties a batch, and keeps its memory.
func Reset(b *column.Batch) {
	b.N, b.Ops = 0, nil
	for i := range b.Columns {
		c := &b.Columns[i]
		clear(c.Texts)
		c.Ints, c.Floats, c.Texts, c.Nulls = c.Ints[:0], c.Floats[:0], c.Texts[:0], nil
	}
}

// Gather sets out to the given rows of c. It uses the memory of out again.
func Gather(out, c *column.Column, p types.Physical, rows []int32) {
	out.Nulls = nil
	switch p {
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
	AppendValue(&r.batch.Columns[k], r.form[k], r.batch.N, from, 0)
}

// Next ends a row, all of whose columns were set.
func (r *Rows) Next() { r.batch.N++ }

// Batch has the rows.
func (r *Rows) Batch() *column.Batch { return &r.batch }

// AddKeyOnly appends a row whose columns key have the values of row i of from. Its other columns are null. end must follow.
func (b *Builder) AddKeyOnly(key []int, from *column.Batch, i int) {
	for c := range b.Form {
		if k := slices.Index(key, c); k >= 0 {
			b.AddValue(c, &from.Columns[k], i)
		} else {
			b.AddNulls(c, 1)
		}
	}
}
