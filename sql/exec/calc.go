package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
)

// calc filters and projects batches.
type calc struct {
	operators.Stateless
	spec  opspec.CalcSpec
	in    operators.Input[column.Batch]
	out   Out
	run   *opspec.Runtime
	guard *Guard
}

// NewCalc returns an operator that filters and projects rows.
func NewCalc(spec opspec.CalcSpec) operators.Operator {
	return &calc{spec: spec, out: Out{Form: rowdata.FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (c *calc) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&c.in}, []operators.OutputPort{&c.out}
}

// Open implements operators.Operator.
func (c *calc) Open(ctx *operators.Context) error {
	c.run = opspec.NewRuntime(ctx)
	c.run.SetWatermark(ctx.RestoredWatermark)
	next := c.out.Next()
	at := flow.MinTime // the time of the current batch
	c.guard = GuardCalc(&c.spec, c.run, func(out *column.Batch) {
		ctx.NoteRowBytes(out.TextBytesPerRow())
		next(out, at)
	})
	c.in.Record = func(b *column.Batch, t flow.Time) {
		at = t
		c.guard.Run(b)
	}
	return nil
}

// FailedRow implements operators.RowFinder.
func (c *calc) FailedRow() int { return c.guard.failed }

// Watermark implements operators.Operator.
func (c *calc) Watermark(w flow.Watermark) bool {
	c.run.SetWatermark(w.Time)
	return true
}

// GuardCalc compiles a CalcSpec into a Guard whose Run emits the results of a batch, in one or more parts. Each row
// keeps its index in the batch.
func GuardCalc(s *opspec.CalcSpec, run *opspec.Runtime, emit func(b *column.Batch)) *Guard {
	g := GuardCalcWithInput(s, run, func(_, out *column.Batch) {
		if out != nil {
			emit(out)
		}
	})
	g.skipped = compileDeletion(s, run, emit)
	return g
}

// GuardCalcWithInput is GuardCalc that also passes the input rows of each part. out is nil if the filters drop them all.
func GuardCalcWithInput(s *opspec.CalcSpec, run *opspec.Runtime, emit func(in, out *column.Batch)) *Guard {
	g := NewGuard(s.OnError, run)
	apply := compileCalc(s, run)
	var in, out *column.Batch
	g.Compute = func(b *column.Batch) { in, out = b, apply(b) }
	g.emit = func() { emit(in, out) }
	return g
}

// compileDeletion returns a function for Guard.skipped that emits the Delete of CalcSpec.Deletion in place of a skipped
// row. It returns nil if the spec has no Deletion.
func compileDeletion(s *opspec.CalcSpec, run *opspec.Runtime, emit func(b *column.Batch)) func(b *column.Batch) {
	if s.Deletion == nil {
		return nil
	}
	apply := compileKernels(s.Deletion, run)
	var deletes []operators.Op
	return func(b *column.Batch) {
		if b.Op(int(rowdata.RowsOf(b)[0])) == operators.UpdateBefore {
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

// compileCalc returns a function that filters and projects a batch. Its result is nil if no row is left, and is valid
// until the next call. Only the Guard of run may call it. After the first bad row it switches to CalcSpec.Fallback for
// good.
func compileCalc(s *opspec.CalcSpec, run *opspec.Runtime) func(b *column.Batch) *column.Batch {
	if s.Fallback != nil && s.OnError.Retractable { // operators downstream must get a retraction as they got its row
		s = s.Fallback
	}
	apply, budget := compileKernels(s, run), run.Budget
	if s.Fallback == nil {
		return apply
	}
	var out *column.Batch
	usesFallback := false
	compute := func(b *column.Batch) { out = apply(b) }
	return func(b *column.Batch) *column.Batch {
		if usesFallback {
			return apply(b)
		}
		f := try(compute, b)
		if f == nil {
			return out
		}
		if f.Cause != expr.BadRow {
			panic(&operators.Failed{Err: f})
		}
		budget.Refund()
		run.Budget = budget
		usesFallback = true
		apply = compileKernels(s.Fallback, run)
		return apply(b)
	}
}

// compileKernels is compileCalc without the fallback.
func compileKernels(s *opspec.CalcSpec, run *opspec.Runtime) func(b *column.Batch) *column.Batch {
	shared := &expr.Shared{}
	run.Shared = shared
	defer func() { run.Shared = nil }()
	filters := make([]opspec.Filter, len(s.Filters))
	for i, f := range s.Filters {
		filters[i] = f(run)
	}
	kernels := make([]opspec.Kernel, len(s.Columns))
	for i, k := range s.Columns {
		kernels[i] = k(run)
	}
	out := &column.Batch{Columns: make([]column.Column, len(kernels))}
	return func(b *column.Batch) *column.Batch {
		shared.NextBatch()
		rows := rowdata.RowsOf(b)
		for i, f := range filters {
			if len(rows) == 0 {
				return nil
			}
			rows = f(b, rows)
			if len(rows) == 0 && i < len(s.Conditions) {
				run.Unmet = s.Conditions[i]
			}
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

// All returns the conjunction of filters.
func All(filters []opspec.Filter) opspec.Filter {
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

// NoRows is a Filter that passes nothing.
func NoRows(*column.Batch, []int32) []int32 { return nil }
