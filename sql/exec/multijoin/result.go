package multijoin

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// result builds the output batches.
type result struct {
	form rowdata.Form // of the columns of all inputs
	// all has those columns, with room for more than its N rows.
	all        column.Batch
	room       int
	ops        []operators.Op
	retracts   bool // some of ops is a Delete
	condition  opspec.Filter
	judge      func(passed int) // is told how many rows of all pass it
	output     []int
	picked     column.Batch // the columns of output
	candidates []candidate  // the rows of all that may be results of traced rows
	emit       func(b *column.Batch)
}

// resize sets the length of all columns.
func (r *result) resize(n int) {
	for k, p := range r.form {
		switch c := &r.all.Columns[k]; p {
		case types.Ints:
			c.Ints = resized(c.Ints, n)
		case types.Floats:
			c.Floats = resized(c.Floats, n)
		default:
			c.Texts = resized(c.Texts, n)
		}
	}
	r.room = n
}

// resized returns a slice of length n that begins with the same values.
func resized[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s[:n]
	}
	return append(s, make([]T, n-len(s))...)
}

// add appends the row of a complete tuple of a path.
func (r *result) add(inputs []*input, p *path, s sign, tuple []string) {
	if r.all.N == r.room {
		r.resize(min(4*r.room+4, column.BatchRows))
	}
	columns := r.all.Columns
	for i, in := range inputs {
		row := ""
		if slot := p.slots[i]; slot >= 0 {
			row = tuple[slot]
		}
		in.format.decode(row, columns, r.all.N)
		columns = columns[len(in.Types):]
	}
	op := operators.Insert
	if s == retraction {
		op, r.retracts = operators.Delete, true
	}
	r.ops = append(r.ops, op)
	r.all.N++
}

// flush emits the rows that pass the condition.
func (r *result) flush() {
	all, out := &r.all, &r.picked
	if all.N == 0 {
		return
	}
	r.resize(all.N)
	if r.retracts {
		all.Ops = r.ops
	}
	out.N, out.Ops, out.Rows = all.N, all.Ops, nil
	passed := all.N
	if r.condition != nil {
		out.Rows = r.condition(all, rowdata.RowsOf(all))
		passed = len(out.Rows)
	}
	r.judge(passed)
	if passed > 0 {
		for i, k := range r.output {
			out.Columns[i] = all.Columns[k]
		}
		r.emit(out)
	}
	r.candidates = r.candidates[:0]
	all.N, all.Ops, r.ops, r.retracts = 0, nil, r.ops[:0], false
	for k := range all.Columns {
		all.Columns[k].Nulls = nil
	}
}
