package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// Kernel works out an expression for rows of a batch. The result has the values at the places of their rows; it is valid until the
// next call.
type Kernel = func(b *column.Batch, rows []int32) *column.Column

// Filter returns those of rows for which a condition is true, valid until the next call.
type Filter = func(b *column.Batch, rows []int32) []int32

// CalcSpec describes filters and a projection.
type CalcSpec struct {
	// Filters are made when a subtask opens; rows must pass all.
	Filters []func(*Runtime) Filter
	// Columns make the columns of the result; nil passes the batch on as it is.
	Columns []func(*Runtime) Kernel
	// Types are those of the result.
	Types []types.Type
	// Sparing takes over when an expression fails for a row; nil for none. It leaves out the rows and columns that no later step uses, so
	// the job fails only for a value that counts. It is not the first choice, because later steps check its conditions once more.
	Sparing *CalcSpec
}

// calc filters and projects batches.
type calc struct {
	operators.Stateless
	spec CalcSpec
	in   operators.Input[column.Batch]
	out  Out
	run  *Runtime

	apply     func(b *column.Batch) *column.Batch
	computing *column.Batch // while apply works on it, and after apply has failed
}

// NewCalc returns an operator as spec says.
func NewCalc(spec CalcSpec) operators.Operator {
	return &calc{spec: spec, out: Out{Form: FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (c *calc) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&c.in}, []operators.OutputPort{&c.out}
}

// Open implements operators.Operator.
func (c *calc) Open(ctx *operators.Context) error {
	c.run = runtimeOf(ctx)
	c.run.wm = ctx.RestoredWatermark
	c.apply = c.spec.open(c.run)
	next := c.out.Next()
	c.in.Record = func(b *column.Batch, t flow.Time) {
		c.computing = b
		out := c.apply(b)
		if c.computing = nil; out != nil {
			ctx.NoteRowBytes(out.TextBytesPerRow())
			next(out, t)
		}
	}
	return nil
}

// FailedRow implements operators.RowFinder.
func (c *calc) FailedRow() int { return failedRow(c.computing, c.apply) }

// failedRow computes a batch again, one row at a time, and returns the first row that fails; -1 for none, or if b is nil.
func failedRow(b *column.Batch, apply func(b *column.Batch) *column.Batch) int {
	if b == nil {
		return -1
	}
	one := *b
	try := func() (err error) {
		defer expr.Recover(&err)
		apply(&one)
		return nil
	}
	for _, i := range slices.Clone(rowsOf(b)) {
		if one.Rows = []int32{i}; try() != nil {
			return int(i)
		}
	}
	return -1
}

// Watermark implements operators.Operator.
func (c *calc) Watermark(w flow.Watermark) bool {
	c.run.wm = w.Time
	return true
}

// open makes the function that does it; it returns nil when no row is left. The result is valid until the next call.
func (s *CalcSpec) open(run *Runtime) func(b *column.Batch) *column.Batch {
	apply := s.compile(run)
	if s.Sparing == nil {
		return apply
	}
	var failed error
	try := func(b *column.Batch) *column.Batch {
		defer expr.Recover(&failed)
		return apply(b)
	}
	return func(b *column.Batch) *column.Batch {
		if failed == nil {
			if out := try(b); failed == nil {
				return out
			}
			apply = s.Sparing.compile(run)
		}
		return apply(b)
	}
}

// compile is open without regard to Sparing.
func (s *CalcSpec) compile(run *Runtime) func(b *column.Batch) *column.Batch {
	shared := &expr.Shared{}
	run.Shared = shared
	defer func() { run.Shared = nil }()
	filters := make([]Filter, len(s.Filters))
	for i, f := range s.Filters {
		filters[i] = f(run)
	}
	kernels := make([]Kernel, len(s.Columns))
	for i, k := range s.Columns {
		kernels[i] = k(run)
	}
	out := &column.Batch{Columns: make([]column.Column, len(kernels))}
	return func(b *column.Batch) *column.Batch {
		shared.NextBatch()
		rows := rowsOf(b)
		for _, f := range filters {
			if len(rows) == 0 {
				return nil
			}
			rows = f(b, rows)
		}
		if len(rows) == 0 {
			return nil
		}
		if s.Columns == nil {
			*out = *b
			out.Rows = rows
			return out
		}
		for i, k := range kernels {
			out.Columns[i] = *k(b, rows)
		}
		out.N, out.Rows, out.Ops, out.Times = b.N, rows, b.Ops, b.Times
		return out
	}
}

// All is a filter that passes what all pass.
func All(filters []Filter) Filter {
	return func(b *column.Batch, rows []int32) []int32 {
		for _, f := range filters {
			if len(rows) == 0 {
				break
			}
			rows = f(b, rows)
		}
		return rows
	}
}
