package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// watermarkAssigner makes watermarks for rows that come from another operator, as a source does for one split.
type watermarkAssigner struct {
	operators.Stateless
	spec  opspec.ScanSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	split scanSplit
	last  flow.Time // when rows last came, in processing time
	idle  bool
}

// NewWatermarkAssigner returns an operator that uses the fields of spec about watermarks, and the types and error
// handling of its Calc. It must be the head of its chain.
func NewWatermarkAssigner(spec opspec.ScanSpec) operators.Operator {
	return &watermarkAssigner{spec: spec, out: Out{Form: rowdata.FormOf(spec.Calc.Types...)}}
}

// Ports implements operators.Operator.
func (a *watermarkAssigner) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&a.in}, []operators.OutputPort{&a.out}
}

// Open implements operators.Operator.
func (a *watermarkAssigner) Open(ctx *operators.Context) error {
	run, next, restored := opspec.NewRuntime(ctx), a.out.Next(), max(0, ctx.RestoredWatermark)
	a.ctx, a.last = ctx, ctx.Clock.Now()
	a.split = scanSplit{seen: restored, sent: restored, r: &scanReader{
		clock: ctx.Clock, calc: func(b *column.Batch) *column.Batch { return b }, delay: a.spec.Delay,
		rowtime: a.spec.Rowtime, unit: rowdata.MillisUnit(a.spec.TimeType), coalesce: a.spec.Coalesce, keyDeletes: a.spec.KeyDeletes,
	}}
	a.split.r.open(&a.spec.Calc, run)
	a.split.r.watermark = a.spec.Watermark(run)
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
		a.split.take(b, emit)
		if a.split.held {
			a.split.emitMarked(nil, emit)
		}
		a.last = ctx.Clock.Now()
		ctx.Task.WakeAt(a.last.Add(WatermarkInterval))
	}
	ctx.Task.WakeAt(a.last.Add(WatermarkInterval))
	return nil
}

// ProcessingTime emits a watermark that has advanced too little to follow its row, and detects idleness.
func (a *watermarkAssigner) ProcessingTime(now flow.Time) bool {
	if s := &a.split; s.seen > s.sent {
		s.sent = s.seen
		a.ctx.Task.EmitWatermark(flow.Watermark{Time: s.sent, Idle: a.idle})
	}
	switch due := a.last.Add(flow.Duration(a.spec.Idleness)); {
	case a.spec.Idleness == 0:
	case now >= due:
		a.setIdle(true)
	default:
		a.ctx.Task.WakeAt(due)
	}
	return true
}

func (a *watermarkAssigner) setIdle(idle bool) {
	if a.idle != idle {
		a.idle, a.split.sent = idle, a.split.seen
		a.ctx.Task.EmitWatermark(flow.Watermark{Time: a.split.sent, Idle: idle})
	}
}

// OwnsWatermarks implements operators.WatermarkOwner.
func (a *watermarkAssigner) OwnsWatermarks() {}

// HearWatermark implements operators.WatermarkHearer. An idle input makes the operator idle until its next row.
func (a *watermarkAssigner) HearWatermark(w flow.Watermark) { a.setIdle(a.idle || w.Idle) }
