package remote

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// CalcSpec describes filters and a projection that call functions in a worker.
type CalcSpec struct {
	Calc opspec.CalcSpec
	// Upserts, if it is set, replaces the filters and columns of Calc. It is for an input of upserts, whose deletes may
	// have only a key.
	Upserts *exec.UpsertCalcSpec
	Input   []types.Type // of the input's columns
	// Columns describes how the input's columns are computed. Queued rows are restored only if it is unchanged.
	Columns string
	// Keys partition the input; nil for none.
	Keys []int
	// Vectorized gives each call all rows that wait, up to a full batch, however long it takes.
	Vectorized bool
}

// calc evaluates whole expressions on the goroutine of the call, so CASE, AND and OR stay lazy. Rows and watermarks
// keep their order.
type calc struct {
	Queue
	spec  CalcSpec
	run   *opspec.Runtime
	guard *exec.Guard // evaluates the expressions, and skips a failing row or fails the job
	// result is the output of the call in flight. indexes[i] is the position in the call of the input row that gave row i
	// of result, and decides between which watermarks that row is emitted. For upserts that position is unknown, and i
	// stands in for it. It is never greater, so a row may move ahead of a watermark, but never becomes late.
	result  column.Batch
	indexes []int32
	emit    func(b *column.Batch)
}

// NewCalc returns an operator that filters and projects rows with functions that run in a worker. It must be the head
// of a chain.
func NewCalc(spec CalcSpec) operators.Operator {
	return &calc{spec: spec, Queue: Queue{
		out: exec.Out{Form: rowdata.FormOf(spec.Calc.Types...)}, Form: rowdata.FormOf(spec.Input...), Keys: spec.Keys,
		MaxRows: column.BatchRows, FixedSize: spec.Vectorized, Columns: spec.Columns, Isolates: spec.Upserts != nil,
	}}
}

// Open implements operators.Operator. It compiles the expressions into guard, whose output is collected in result and
// indexes.
func (c *calc) Open(ctx *operators.Context) error {
	c.run = opspec.NewRuntime(ctx)
	c.run.SetWatermark(ctx.RestoredWatermark)
	c.emit = c.out.Emitter()
	collect := func(b *column.Batch) { c.result.Gather(c.out.Form, b, rowdata.RowsOf(b)) }
	if c.spec.Upserts != nil {
		c.guard = exec.GuardUpsertCalc(c.spec.Upserts, c.run, func(b *column.Batch) {
			for range b.RowCount() {
				c.indexes = append(c.indexes, int32(len(c.indexes)))
			}
			collect(b)
		})
	} else {
		c.guard = exec.GuardCalc(&c.spec.Calc, c.run, func(b *column.Batch) {
			collect(b)
			c.indexes = append(c.indexes, rowdata.RowsOf(b)...)
		})
	}
	c.guard.Detached = true // it runs on the goroutine of the call, so it holds skipped rows back for emitResult
	return c.OpenQueue(ctx, c.next)
}

// next starts the next call, if none is in flight. Watermarks without rows are emitted at once.
func (c *calc) next() {
	for !c.Busy && !c.Stopped && c.TakeCall() {
		rowdata.Reset(&c.result)
		c.indexes = c.indexes[:0]
		if c.Call.N == 0 {
			c.emitResult()
			continue
		}
		c.StartCall(c.Call.N, func() { c.guard.Run(&c.Call) }, c.emitResult)
	}
}

// emitResult emits the result of the call, with the watermarks between its rows.
func (c *calc) emitResult() {
	c.guard.FlushLetters() // passes the skipped rows to the dead-letter sink
	out, rows := &c.result, rowdata.RowsOf(&c.result)
	c.Ctx.NoteRowBytes(out.TextBytesPerRow()) // wide results make later input batches smaller
	// emit emits the results of the first input rows, as far as they are not emitted yet.
	emit := func(inputs int) {
		n, _ := slices.BinarySearch(c.indexes[out.N-len(rows):], int32(inputs))
		if n > 0 {
			part := *out
			part.Rows, rows = rows[:n], rows[n:]
			c.emit(&part)
		}
	}
	for _, m := range c.CallMarks {
		c.EmitUpTo(m.Rows, emit)
		c.run.SetWatermark(m.Time)
		c.EmitWatermark(m.Watermark)
	}
	c.EmitUpTo(c.Call.N, emit)
}

// Watermark is called for the end of the input, which waits for all results.
func (c *calc) Watermark(flow.Watermark) bool {
	c.Ending = true
	c.next()
	return !c.Busy
}

// ProcessingTime implements operators.Operator.
func (c *calc) ProcessingTime(flow.Time) bool { return true }
