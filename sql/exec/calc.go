package exec

import (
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
	OnError ErrorPolicy
	// Deletion is set if the rows are upserts. It computes the Delete that replaces a skipped one, so that the previous row
	// of its key does not stay. If it fails, so does the job.
	Deletion *CalcSpec
}

// calc filters and projects batches.
type calc struct {
	operators.Stateless
	spec CalcSpec
	in   operators.Input[column.Batch]
	out  Out
	run  *Runtime

	guard *guard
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
	next, at := c.out.Next(), flow.MinTime
	c.guard = c.spec.guarded(c.run, func(out *column.Batch) {
		ctx.NoteRowBytes(out.TextBytesPerRow())
		next(out, at)
	})
	c.in.Record = func(b *column.Batch, t flow.Time) {
		at = t
		c.guard.each(b)
	}
	return nil
}

// FailedRow implements operators.RowFinder.
func (c *calc) FailedRow() int { return c.guard.failed }

// Watermark implements operators.Operator.
func (c *calc) Watermark(w flow.Watermark) bool {
	c.run.wm = w.Time
	return true
}

// guarded returns a guard that emits the results of each batch, in one or more parts. Their rows keep their indexes.
func (s *CalcSpec) guarded(run *Runtime, emit func(b *column.Batch)) *guard {
	g := newGuard(s.OnError, run)
	apply := s.open(run)
	var out *column.Batch
	g.compute, g.skipped = func(b *column.Batch) { out = apply(b) }, s.deleting(run, emit)
	g.emit = func() {
		if out != nil {
			emit(out)
		}
	}
	return g
}

// deleting returns guard.skipped for Deletion.
func (s *CalcSpec) deleting(run *Runtime, emit func(b *column.Batch)) func(b *column.Batch) {
	if s.Deletion == nil {
		return nil
	}
	apply := s.Deletion.compile(run)
	var deletes []operators.Op
	return func(b *column.Batch) {
		if b.Op(int(rowsOf(b)[0])) == operators.UpdateBefore {
			return
		}
		for len(deletes) < b.N {
			deletes = append(deletes, operators.Delete)
		}
		out := apply(b)
		out.Ops = deletes[:b.N]
		emit(out)
	}
}

// open makes the function that does it; it returns nil when no row is left. The result is valid until the next call.
// Only the guard of run may call it.
func (s *CalcSpec) open(run *Runtime) func(b *column.Batch) *column.Batch {
	apply, budget := s.compile(run), run.Budget
	if s.Sparing == nil {
		return apply
	}
	var out *column.Batch
	sparing, compute := false, func(b *column.Batch) { out = apply(b) }
	return func(b *column.Batch) *column.Batch {
		if sparing {
			return apply(b)
		}
		f := attempt(compute, b)
		if f == nil {
			return out
		}
		if f.Cause != expr.BadRow {
			panic(&operators.Failed{Err: f})
		}
		budget.Refund()
		run.Budget = budget
		sparing, apply = true, s.Sparing.compile(run)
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
