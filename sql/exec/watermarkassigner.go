package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// watermarkAssigner generates watermarks for the output of another operator. It treats its input as the only split of a
// source, and so reuses scanSplit. That emits a watermark between rows when event time has advanced by more than
// WatermarkInterval. ProcessingTime emits the smaller advances.
type watermarkAssigner struct {
	operators.Stateless
	spec      opspec.ScanSpec
	in        operators.Input[column.Batch]
	out       Out
	ctx       *operators.Context
	split     scanSplit
	lastRowAt flow.Time // the processing time at which the last batch arrived
	idle      bool
}

// NewWatermarkAssigner returns an operator that generates watermarks. Of spec it uses the watermark fields, and the
// types and error policy of Calc. It must be the head of its chain.
func NewWatermarkAssigner(spec opspec.ScanSpec) operators.Operator {
	return &watermarkAssigner{spec: spec, out: Out{Form: rowdata.FormOf(spec.Calc.Types...)}}
}

// Ports implements operators.Operator.
func (a *watermarkAssigner) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&a.in}, []operators.OutputPort{&a.out}
}

// Open implements operators.Operator. It builds a scanSplit that neither filters nor projects, and passes each input
// batch to it.
func (a *watermarkAssigner) Open(ctx *operators.Context) error {
	run := opspec.NewRuntime(ctx)
	next := a.out.Next()
	restored := max(0, ctx.RestoredWatermark)
	a.ctx, a.lastRowAt = ctx, ctx.Clock.Now()
	a.split = scanSplit{highest: restored, current: restored, reader: &scanReader{
		clock: ctx.Clock, calc: func(b *column.Batch) *column.Batch { return b }, delay: a.spec.Delay,
		rowtime: a.spec.Rowtime, unit: rowdata.MillisUnit(a.spec.TimeType), coalesce: a.spec.Coalesce, keyDeletes: a.spec.KeyDeletes,
	}}
	a.split.reader.open(&a.spec.Calc, run) // sets up the error policy, and must precede compiling the expression
	a.split.reader.watermark = a.spec.Watermark(run)
	// The split calls emit with some rows, which may be none, and the watermark that follows them, or flow.MinTime.
	emit := func(b *column.Batch, watermark flow.Time) {
		if b.N > 0 {
			next(b, flow.MinTime)
		}
		if watermark != flow.MinTime {
			ctx.Task.EmitWatermark(flow.Watermark{Time: watermark})
		}
	}
	a.in.Record = func(b *column.Batch, _ flow.Time) {
		a.setIdle(false)
		a.split.process(b, emit)
		if a.split.pending { // a coalesced watermark waits no longer than the end of its batch
			a.split.emitWithWatermark(nil, emit)
		}
		a.lastRowAt = ctx.Clock.Now()
		ctx.Task.WakeAt(a.lastRowAt.Add(WatermarkInterval))
	}
	ctx.Task.WakeAt(a.lastRowAt.Add(WatermarkInterval))
	return nil
}

// ProcessingTime emits a watermark that had advanced too little to be emitted directly after its row. It also detects
// idleness.
func (a *watermarkAssigner) ProcessingTime(now flow.Time) bool {
	// highest is the largest watermark that a row has produced, and current the last one that was emitted.
	if s := &a.split; s.highest > s.current {
		s.current = s.highest
		a.ctx.Task.EmitWatermark(flow.Watermark{Time: s.current, Idle: a.idle})
	}
	due := a.lastRowAt.Add(flow.Duration(a.spec.Idleness))
	switch {
	case a.spec.Idleness == 0: // no idle timeout
	case now >= due:
		a.setIdle(true)
	default:
		a.ctx.Task.WakeAt(due)
	}
	return true
}

// setIdle emits the current watermark if the idle status changes.
func (a *watermarkAssigner) setIdle(idle bool) {
	if a.idle != idle {
		a.idle, a.split.current = idle, a.split.highest
		a.ctx.Task.EmitWatermark(flow.Watermark{Time: a.split.current, Idle: idle})
	}
}

// OwnsWatermarks implements operators.WatermarkOwner: the engine does not forward the watermarks of the input.
func (a *watermarkAssigner) OwnsWatermarks() {}

// HearWatermark implements operators.WatermarkHearer. An idle input makes the operator idle until its next row.
func (a *watermarkAssigner) HearWatermark(w flow.Watermark) { a.setIdle(a.idle || w.Idle) }
