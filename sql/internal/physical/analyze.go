package physical

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/timeservice"
)

// Meters has the meter of each node of a job that EXPLAIN ANALYZE runs.
type Meters map[*logical.Node]*meter

// meter adds up the output and the time of one operator over all its subtasks.
type meter struct{ rows, nanos atomic.Int64 }

func (m *meter) String() string {
	if m == nil {
		return ""
	}
	return fmt.Sprintf(" rows=[%d] time=[%.1f ms]", m.rows.Load(), float64(m.nanos.Load())/float64(time.Millisecond))
}

// measured returns the function that makes the operator of n.
func (b *builder) measured(n *logical.Node) factory {
	newOperator := b.described(n)
	if b.Meters == nil || n.Kind == logical.KindSink {
		return newOperator
	}
	m := &meter{}
	b.Meters[n] = m
	return func() operators.Operator { return m.measure(newOperator()) }
}

// measure makes one subtask of an operator report to m. The first reader of its output counts the rows and pauses the
// stopwatch, and the last one resumes it: so the time of exchanges and of chained operators is left out.
func (m *meter) measure(op operators.Operator) operators.Operator {
	w := &stopwatch{meter: m}
	_, outputs := op.Ports()
	w.err = outputs[0].Attach(&operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) {
		m.rows.Add(int64(b.RowCount()))
		w.pause()
	}})
	switch typed := op.(type) {
	case operators.SourceHead:
		return timedSource{typed, w}
	case operators.WatermarkOwner, operators.Blocker, operators.CheckpointListener, operators.Flusher, operators.Iterator:
		return op // a wrapper would hide these methods
	}
	return timedOperator{op, w}
}

// stopwatch times the calls of one subtask's operator.
type stopwatch struct {
	*meter
	err             error
	clock           timeservice.Clock
	since           int64
	running, paused bool
}

// open is called when the chain has attached all other readers of the output.
func (w *stopwatch) open(op operators.Operator, ctx *operators.Context) error {
	w.clock = ctx.Clock
	if w.err != nil {
		return w.err
	}
	_, outputs := op.Ports()
	if err := outputs[0].Attach(&operators.Input[column.Batch]{Record: func(*column.Batch, flow.Time) { w.resume() }}); err != nil {
		return err
	}
	return op.Open(ctx)
}

func (w *stopwatch) start() *stopwatch {
	w.since, w.running = w.clock.Nanos(), true
	return w
}

func (w *stopwatch) stop() {
	if w.running {
		w.nanos.Add(w.clock.Nanos() - w.since)
	}
	w.running, w.paused = false, false
}

func (w *stopwatch) pause() {
	if w.running {
		w.stop()
		w.paused = true
	}
}

func (w *stopwatch) resume() {
	if w.paused {
		w.start().paused = false
	}
}

type timedSource struct {
	operators.SourceHead
	watch *stopwatch
}

func (s timedSource) Open(ctx *operators.Context) error { return s.watch.open(s.SourceHead, ctx) }

func (s timedSource) Poll(limit int) (flow.Time, bool) {
	defer s.watch.start().stop()
	return s.SourceHead.Poll(limit)
}

type timedOperator struct {
	operators.Operator
	watch *stopwatch
}

func (o timedOperator) Open(ctx *operators.Context) error {
	if err := o.watch.open(o.Operator, ctx); err != nil {
		return err
	}
	inputs, _ := o.Ports()
	for _, port := range inputs {
		in, ok := port.(*operators.Input[column.Batch])
		if !ok {
			continue
		}
		if record := in.Record; record != nil {
			in.Record = func(b *column.Batch, t flow.Time) {
				defer o.watch.start().stop()
				record(b, t)
			}
		}
		if many := in.Many; many != nil {
			in.Many = func(all []column.Batch, times []flow.Time) {
				defer o.watch.start().stop()
				many(all, times)
			}
		}
	}
	return nil
}

func (o timedOperator) Watermark(w flow.Watermark) bool {
	defer o.watch.start().stop()
	return o.Operator.Watermark(w)
}

func (o timedOperator) Finish() bool {
	defer o.watch.start().stop()
	return o.Operator.Finish()
}

// EndInput implements operators.InputEnder.
func (o timedOperator) EndInput(input int) {
	if ender, ok := o.Operator.(operators.InputEnder); ok {
		defer o.watch.start().stop()
		ender.EndInput(input)
	}
}
