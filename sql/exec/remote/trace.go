package remote

import (
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
)

// This file continues the trace of a row across a remote call. The trace is held while the row is queued, and resumes when the row's
// results are emitted. An operator that knows which results belong to which row uses EmitUpTo. Any other sets Queue.Isolates, which gives
// traced rows a call of their own, and uses ResumeCall.

// queuedTraces are the traced rows of a Queue. The position of a row is the number of rows that entered the queue before it.
type queuedTraces struct {
	operators.Links[int64, struct{}]              // by position
	rows                             []tracedRows // in order
	callStart, taken                 int64        // the range of the last call
	resumed                          bool         // see CallIsTraced
}

// tracedRows are the positions of one traced batch.
type tracedRows struct{ from, to int64 }

// Trace implements operators.Traceable.
func (p *Queue) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	q := &p.traces
	from := q.taken + int64(p.Waiting())
	q.rows = append(q.rows, tracedRows{from, from + int64(v.(*column.Batch).RowCount())})
	q.Keep(t, from, struct{}{}, "for the answer to its call")
}

// rowsOfNextCall is the most rows that the next call may have.
func (p *Queue) rowsOfNextCall() int {
	q := &p.traces
	if !p.Isolates || len(q.rows) == 0 {
		return p.callRows
	}
	end := q.rows[0].from
	if end <= q.taken {
		end = q.rows[0].to
	}
	return max(1, min(p.callRows, int(end-q.taken)))
}

// takeBefore removes and returns the traces of the rows before a position.
func (q *queuedTraces) takeBefore(end int64) (all []flow.Trace) {
	for ; len(q.rows) > 0 && q.rows[0].from < end; q.rows = q.rows[1:] {
		all = append(all, q.Take(q.rows[0].from, nil)...)
	}
	return all
}

// ResumeCall calls apply, which applies the results of the last call. With Isolates, they continue the trace of its row.
func (p *Queue) ResumeCall(apply func()) {
	var from []flow.Trace
	if p.Isolates {
		from = p.traces.takeBefore(p.traces.taken)
	}
	p.traces.resumed = from != nil
	p.traces.Resume(from, "answer", "", apply)
}

// CallIsTraced reports whether the function that ResumeCall is running continues a trace.
func (p *Queue) CallIsTraced() bool { return p.traces.resumed }

// EmitUpTo calls emit(n), which emits the remaining results of the first n rows of the call. Before that it uses smaller numbers to emit
// the results of each traced row by themselves.
func (p *Queue) EmitUpTo(n int, emit func(n int)) {
	for q := &p.traces; len(q.rows) > 0 && q.rows[0].from < q.callStart+int64(n); {
		next := q.rows[0]
		emit(int(next.from - q.callStart))
		q.Resume(q.takeBefore(next.from+1), "answer", "", func() { emit(min(n, int(next.to-q.callStart))) })
	}
	emit(n)
}

// Account implements operators.Accountable.
func (c *calc) Account() (flow.Outcome, string) {
	conditions := strings.Join(c.spec.Calc.Conditions, " AND ")
	outcome, note := exec.FilteredBy(conditions)
	switch {
	case !c.spec.Calc.OnError.Skip || c.Ctx.Counters.Rejected.Load() == 0:
		return outcome, note
	case conditions == "" && c.spec.Upserts == nil:
		return flow.Rejected, "skipped because of an error, and counted as rejected"
	}
	return outcome, note + ", or skipped because of an error"
}

// Account implements operators.Accountable.
func (*process) Account() (flow.Outcome, string) {
	return flow.Consumed, "the function has returned no row for it"
}
