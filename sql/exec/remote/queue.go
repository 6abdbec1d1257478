package remote

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// callTime is how long a call to a worker should take. A backpressured operator takes a barrier only between two calls.
	callTime = 50 * time.Millisecond
	// callGrowth limits the factor by which a call has more rows than the previous one.
	callGrowth = 8
	// minQueuedRows is how many rows may wait however slow the function is. Barriers pass those rows.
	minQueuedRows = 256
)

// Queue is the common part of the operators that call a worker. It queues rows and watermarks, and runs one call at a time on another
// goroutine. A snapshot does not wait for that call: it stores the call's rows, and those that wait. The operator must head its chain.
type Queue struct {
	In   operators.Input[column.Batch]
	out  exec.Out
	Ctx  *operators.Context
	Form rowdata.Form // of the input
	Keys []int        // by which the input is partitioned; nil for none
	// Columns says what the input's columns are made of. A changed query must not take queued rows for others of the same types.
	Columns string
	// advance begins the next call, if there is something to do and none is in flight.
	advance func()

	rows, spare    column.Batch // the rows of queue wait, from the row from on
	from           int
	marks          []queuedWatermark
	inputWatermark flow.Time

	Call      column.Batch      // in flight; empty if there is no call, or it has no rows
	CallMarks []queuedWatermark // the watermarks among and directly after the rows of call
	before    flow.Time         // the watermark that precedes call
	picks     []int32

	size, MaxRows int // rows of a call: now, and at most
	FixedSize     bool
	Busy          bool
	Ending        bool // the input has ended
	Stopped       bool // after the barrier of a last checkpoint, which has all that is not emitted
}

// queuedWatermark is a watermark that follows so many rows.
type queuedWatermark struct {
	flow.Watermark
	Rows int
	// exact keeps the rows before and after it in different calls.
	exact bool
}

// Ports implements operators.Operator.
func (p *Queue) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&p.In}, []operators.OutputPort{&p.out}
}

// OwnsWatermarks implements operators.WatermarkOwner.
func (p *Queue) OwnsWatermarks() {}

// HearWatermark implements operators.WatermarkHearer.
func (p *Queue) HearWatermark(w flow.Watermark) {
	p.mark(w, false)
	p.advance()
}

func (p *Queue) mark(w flow.Watermark, exact bool) {
	if n := len(p.marks); n > 0 && p.marks[n-1].Rows == p.rows.N {
		exact, p.marks = exact || p.marks[n-1].exact, p.marks[:n-1]
	}
	w.Time = max(w.Time, p.inputWatermark) // after a restore, the input may start from an older one
	p.inputWatermark, p.marks = w.Time, append(p.marks, queuedWatermark{w, p.rows.N, exact})
}

// Blocked implements operators.Blocker.
func (p *Queue) Blocked() bool {
	return p.Busy && (p.Ending || p.Waiting() >= max(minQueuedRows, 2*p.size))
}

// Finish implements operators.Operator.
func (p *Queue) Finish() bool { return true }

// Close implements operators.Operator. The subtask ends the workers.
func (p *Queue) Close() error { return nil }

func (p *Queue) Waiting() int { return p.rows.N - p.from }

func (p *Queue) OpenQueue(ctx *operators.Context, advance func()) error {
	p.Ctx, p.advance, p.inputWatermark, p.before = ctx, advance, flow.MinTime, flow.MinTime
	p.size = 1
	if p.FixedSize {
		p.size = p.MaxRows
	}
	p.In.Record = func(b *column.Batch, _ flow.Time) {
		p.add(b, rowdata.RowsOf(b))
		advance()
	}
	p.In.Many = func(all []column.Batch, _ []flow.Time) {
		for i := range all {
			p.add(&all[i], rowdata.RowsOf(&all[i]))
		}
		advance()
	}
	if err := p.restore(); err != nil {
		return err
	}
	ctx.Task.Go(func(<-chan struct{}) {}, advance) // not now: nothing may be emitted during Open
	return nil
}

func (p *Queue) add(b *column.Batch, rows []int32) {
	if len(rows) > 0 {
		untimed := *b
		untimed.Times = nil
		p.rows.Gather(p.Form, &untimed, rows)
	}
}

// TakeCall moves the next rows to call, and their watermarks to behind. It reports whether there was either.
func (p *Queue) TakeCall() bool {
	to := min(p.rows.N, p.from+p.size)
	for i := 0; i < len(p.marks) && p.marks[i].Rows < to; i++ {
		if p.marks[i].exact {
			to = p.marks[i].Rows
		}
	}
	if to > p.from && to < p.rows.N && p.rows.Op(to-1) == operators.UpdateBefore {
		to++
	}
	if n := len(p.CallMarks); n > 0 {
		p.before, p.CallMarks = p.CallMarks[n-1].Time, p.CallMarks[:0]
	}
	for ; len(p.marks) > 0 && p.marks[0].Rows <= to; p.marks = p.marks[1:] {
		p.CallMarks = append(p.CallMarks, queuedWatermark{Watermark: p.marks[0].Watermark, Rows: p.marks[0].Rows - p.from})
	}
	if to == p.from {
		return len(p.CallMarks) > 0
	}
	rowdata.CopyRows(&p.Call, &p.rows, p.Form, p.span(p.from, to))
	p.from = to
	if p.from >= p.Waiting() { // moving the rest costs no more than what was taken
		rowdata.CopyRows(&p.spare, &p.rows, p.Form, p.span(p.from, p.rows.N))
		for i := range p.marks {
			p.marks[i].Rows -= p.from
		}
		p.rows, p.spare, p.from = p.spare, p.rows, 0
	}
	return true
}

func (p *Queue) span(from, to int) []int32 {
	for p.picks = p.picks[:0]; from < to; from++ {
		p.picks = append(p.picks, int32(from))
	}
	return p.picks
}

// StartCall runs a call of so many rows or timers, and then its continuation on the subtask's goroutine.
func (p *Queue) StartCall(items int, work, answered func()) {
	p.Busy = true
	clock, took := p.Ctx.Clock, int64(0)
	p.Ctx.Task.Go(func(<-chan struct{}) {
		began := clock.Nanos()
		work()
		took = clock.Nanos() - began
	}, func() {
		p.Busy = false
		if p.Stopped {
			return
		}
		if fits := int(int64(items) * int64(callTime) / max(1, took)); !p.FixedSize && (items >= p.size || took > int64(callTime)) {
			p.size = max(1, min(fits, p.MaxRows, callGrowth*p.size))
		}
		answered()
		p.Call.N = 0
		p.advance()
	})
}

// EmitWatermark emits a watermark. After the end of the input, the subtask would turn it into the final one too early.
func (p *Queue) EmitWatermark(w flow.Watermark) {
	if !p.Ending {
		p.Ctx.Task.EmitWatermark(w)
	}
}
