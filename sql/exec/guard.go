package exec

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/failedrows"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
)

const (
	// shownRowBytes and shownFieldBytes bound the row in an error, and each of its strings.
	shownRowBytes   = 400
	shownFieldBytes = 80
	// opHeader is the header of a dead letter that has the op of a row which is not an insert.
	opHeader = "weir.op"
)

// Guard evaluates the expressions of an operator, and applies its ErrorPolicy. A batch without failures costs one
// deferred call. If the batch fails, the Guard computes it in ever smaller parts, which isolates bad rows and keeps
// large results within the memory budget.
type Guard struct {
	policy opspec.ErrorPolicy
	ctx    *operators.Context
	budget *expr.Budget
	pool   *scratch.Pool // may be nil

	// Compute evaluates the rows of a batch. It may be called again for the same rows, so it must change nothing but its
	// own results.
	Compute func(b *column.Batch)
	// emit emits the results of the last call of Compute.
	emit func()
	// skipped, unless it is nil, is called in place of emit with a batch of one bad row.
	skipped func(b *column.Batch)

	failedRows *failedrows.Set // nil unless errors are retractable
	relevant   opspec.Filter   // see ErrorPolicy.Relevant

	letters          *deadletter.Queue // nil without a dead-letter sink
	flushedBySubtask bool              // the subtask calls flush; otherwise each letter is written at once
	// Detached is set if Run is called on another goroutine than the subtask's. The owner must then call FlushLetters
	// afterwards, on the subtask's goroutine.
	Detached bool
	pending  []deadletter.Letter // letters that FlushLetters has not queued yet
	failed   int                 // the row that has failed the job; -1 for none
}

// NewGuard returns a Guard for the kernels that are compiled with run from now on: they draw on its memory budget.
func NewGuard(policy opspec.ErrorPolicy, run *opspec.Runtime) *Guard {
	ctx := run.Operator
	g := &Guard{policy: policy, ctx: ctx, failed: -1}
	if ctx != nil {
		g.pool = ctx.Scratch
	}
	g.budget = expr.NewBudget(g.pool)
	run.Budget = g.budget
	if policy.Retractable {
		g.openFailedRows(run)
	}
	if policy.Skip && policy.Letters != nil {
		g.letters = deadletter.NewQueue(policy.Letters, connectors.WriterContext{
			Job: ctx.Job, UID: ctx.UID, Name: ctx.Name, Subtask: ctx.Subtask, Parallelism: ctx.Parallelism, Clock: ctx.Clock, Log: ctx.Log,
		})
		g.flushedBySubtask = ctx.OnFlush(g.flush)
	}
	return g
}

// Run computes and emits the rows of b, in order.
func (g *Guard) Run(b *column.Batch) {
	if err := g.pool.Check(); err != nil {
		g.ctx.Fail(err)
	}
	if f := g.Try(b); f != nil {
		g.runInParts(b, f)
		return
	}
	g.emit()
}

// Try calls Compute for the whole batch, and returns the failure of an expression, or nil. It emits nothing.
func (g *Guard) Try(b *column.Batch) *expr.Failure {
	g.budget.Begin(b.RowCount())
	return try(g.Compute, b)
}

// try returns the failure of an expression in compute, or nil.
func try(compute func(b *column.Batch), b *column.Batch) *expr.Failure {
	err := func() (err error) {
		defer expr.Recover(&err)
		compute(b)
		return nil
	}()
	if err == nil {
		return nil
	}
	f, _ := errors.AsType[*expr.Failure](err)
	return f
}

// runInParts continues Run for a batch that has failed as a whole. The size of a part halves after a failure, and
// doubles after a success.
func (g *Guard) runInParts(b *column.Batch, whole *expr.Failure) {
	const pair = 2 // the rows of an update stay in one part, unless that fails
	part, rows := *b, slices.Clone(rowdata.RowsOf(b))
	failsJob := whole.Cause == expr.BadRow && !g.policy.Skip && !g.policy.Retractable // the parts then serve only to find the row
	for size := max(pair, len(rows)/2); len(rows) > 0; {
		n := min(size, len(rows))
		if n > 1 && n < len(rows) && b.Op(int(rows[n-1])) == operators.UpdateBefore {
			n--
		}
		part.Rows = rows[:n:n]
		f := g.Try(&part)
		switch {
		case f == nil:
			if !failsJob {
				g.emit()
			}
			rows, size = rows[n:], 2*n
		case n > pair:
			size = max(pair, n/2)
		case n == pair:
			size = 1
		default:
			g.Reject(&part, f)
			rows, size = rows[1:], pair
		}
	}
	if failsJob { // a non-deterministic expression has not failed again
		panic(&operators.Failed{Err: connectors.Permanent(whole)})
	}
}

// Reject applies the policy to the only row of b, which has failed with f: it drops the row, or fails the job.
func (g *Guard) Reject(b *column.Batch, f *expr.Failure) {
	row := int(rowdata.RowsOf(b)[0])
	if err := g.fatalError(b, row, f); err != nil {
		g.failed = row
		panic(&operators.Failed{Err: err})
	}
	if g.policy.Retractable {
		g.countFailure(b, row, f)
		return
	}
	if g.ctx.Counters.Rejected.Add(1) == 1 {
		first := &connectors.Reject{Reason: g.describe(b, row, f)}
		g.ctx.Counters.FirstReject.Store(first)
		g.ctx.Log.Warn("a row was skipped because an expression has failed: this is the first occurrence, later ones are only counted",
			"operator", g.ctx.Name, "reject", first.Reason)
	}
	if g.letters != nil {
		l := deadletter.Letter{Source: g.ctx.PlanName, Reason: f.Error(), Value: g.rowJSON(b, row, nil)}
		if op := b.Op(row); op != operators.Insert {
			l.Headers = []connectors.LetterHeader{{Key: opHeader, Value: []byte(op.String())}}
		}
		g.pending = append(g.pending, l)
	}
	if !g.Detached {
		g.FlushLetters()
	}
	if g.skipped != nil {
		g.skipped(b)
	}
}

// fatalError returns the error with which a bad row fails the job, or nil if the row is to be skipped.
func (g *Guard) fatalError(b *column.Batch, row int, f *expr.Failure) error {
	if f.Cause == expr.NoMemory {
		return f // the row is not to blame, and a restart begins with smaller batches
	}
	unsound := ""
	if g.policy.Unsound != nil {
		unsound = g.policy.Unsound(f, b.Op(row))
	}
	switch {
	case unsound != "":
		return connectors.Permanent(fmt.Errorf("%s; 'table.exec.on-error' does not apply here, because %s", g.describe(b, row, f), unsound))
	case !g.policy.Skip && !g.policy.Retractable:
		return connectors.Permanent(fmt.Errorf("%s; with SET 'table.exec.on-error' = 'skip' such rows are counted and left out, "+
			"with 'dead-letter' they are kept", g.describe(b, row, f)))
	}
	return nil
}

// describe returns the message of a failure, followed by the beginning of its row.
func (g *Guard) describe(b *column.Batch, row int, f *expr.Failure) string {
	if len(g.policy.Fields) == 0 {
		return f.Error()
	}
	text := g.rowJSON(b, row, func(s string) string { return preview.Cut(s, shownFieldBytes) })
	return f.Error() + "; the row is " + preview.Cut(string(text), shownRowBytes)
}

// rowJSON formats a row as a JSON object. cut, unless it is nil, shortens its strings.
func (g *Guard) rowJSON(b *column.Batch, row int, cut func(string) string) []byte {
	fields := slices.Clone(g.policy.Fields[:min(len(g.policy.Fields), len(b.Columns))])
	values := make([]types.Value, len(fields))
	for k, f := range fields {
		switch c := &b.Columns[k]; {
		case row >= len(c.Ints)+len(c.Floats)+len(c.Texts) || c.Null(row): // a column that nobody reads may be left empty
		case cut != nil && (f.Type.IsText() || f.Type.IsBytes()):
			values[k] = cut(c.Texts[row])
		case cut != nil && f.Type.Physical() == types.Texts && len(c.Texts[row]) > shownRowBytes:
			fields[k].Type, values[k] = types.Of(types.Varchar), "…"
		default:
			values[k] = c.Value(f.Type, row)
		}
	}
	return jsontext.Record(fields, func(k int) types.Value { return values[k] })
}

// FlushLetters adds the pending dead letters to their queue, and writes the queue if it is due.
func (g *Guard) FlushLetters() {
	if len(g.pending) == 0 {
		return
	}
	var err error
	for _, l := range g.pending {
		err = errors.Join(err, g.letters.Add(l))
	}
	g.ctx.Counters.DeadLetters.Add(int64(len(g.pending)))
	g.pending = nil
	now := flow.MaxTime // write the queue at once, unless the subtask will do so when it is due
	if g.flushedBySubtask {
		now = flow.MinTime
	}
	if err = errors.Join(err, g.flush(now)); err != nil {
		g.ctx.Fail(err)
	}
}

// flush is an operators.Flush. It writes the queued dead letters if they are due at now, and otherwise asks for a
// wake-up.
func (g *Guard) flush(now flow.Time) error {
	due := g.letters.Due()
	if now >= due {
		return g.letters.Flush()
	}
	if due < flow.MaxTime {
		g.ctx.Task.WakeAt(due)
	}
	return nil
}

// Guarded applies a policy to a condition, which is false for the rows that the policy skips.
func Guarded(condition func(*opspec.Runtime) opspec.Filter, policy opspec.ErrorPolicy) func(*opspec.Runtime) opspec.Filter {
	return func(run *opspec.Runtime) opspec.Filter {
		g := NewGuard(policy, run)
		test := condition(run)
		var in column.Batch
		var passed, all []int32
		g.Compute = func(b *column.Batch) { passed = test(b, b.Rows) }
		g.emit = func() { all = append(all, passed...) }
		return func(b *column.Batch, rows []int32) []int32 {
			if len(rows) == 0 {
				return rows
			}
			in = *b
			in.Rows = rows
			f := g.Try(&in)
			if f == nil {
				return passed
			}
			all = make([]int32, 0, len(rows))
			g.runInParts(&in, f)
			return all
		}
	}
}

// Lenient makes a condition true for the rows for which it fails. It is for a copy of a condition that another operator
// checks again, and judges by its own policy.
func Lenient(condition func(*opspec.Runtime) opspec.Filter) func(*opspec.Runtime) opspec.Filter {
	return func(run *opspec.Runtime) opspec.Filter {
		shared, budget := run.Shared, run.Budget
		run.Shared, run.Budget = nil, nil // a failure would leave a shared result incomplete
		test := condition(run)
		run.Shared, run.Budget = shared, budget
		return func(b *column.Batch, rows []int32) (passed []int32) {
			if try(func(b *column.Batch) { passed = test(b, rows) }, b) == nil {
				return passed
			}
			passed = make([]int32, 0, len(rows))
			for i, row := range rows {
				passes := true
				_ = try(func(b *column.Batch) { passes = len(test(b, rows[i:i+1])) > 0 }, b) // the query reports the row later
				if passes {
					passed = append(passed, row)
				}
			}
			return passed
		}
	}
}
