package operators

import (
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// timestamps gives records new event times and makes watermarks from them, in the middle of a job. It must be the
// head of a chain: what comes behind it follows its watermarks.
type timestamps struct {
	Stateless
	in    InputPort
	out   OutputPort
	start func(t *timestamps) // fills in the input
	open  func(restored, now flow.Time) *timeservice.SplitWatermarks
	ctx   *Context
	all   *timeservice.SplitWatermarks
	marks *timeservice.SplitWatermark
	// relays are those of NewRelayedTimestamps.
	relays []string
	// inputIdle is what the last watermark that came in has said.
	inputIdle bool
	// warnAt is when the log hears that no record has come; flow.MaxTime for never.
	warnAt flow.Time
}

// silenceWarned is how long a subtask may go without its first record before the log says that event time waits for it, in milliseconds.
const silenceWarned = 10_000

// NewAssignTimestamps returns an operator that stamps records and makes watermarks as s says.
func NewAssignTimestamps[T any](s timeservice.WatermarkStrategy[T]) Operator {
	return NewRelayedTimestamps(s, nil)
}

// NewRelayedTimestamps is NewAssignTimestamps behind sources that make no watermarks; relays are their UIDs. Each subtask reports its
// watermark to the masters of these sources. A reader without a split emits the largest one, and the subtask behind it goes on to that.
// So a subtask without records does not stop event time.
func NewRelayedTimestamps[T any](s timeservice.WatermarkStrategy[T], relays []string) Operator {
	in, out := new(Input[T]), new(Output[T])
	return &timestamps{
		in: in, out: out, relays: relays,
		open: func(restored, now flow.Time) *timeservice.SplitWatermarks {
			return timeservice.NewSplitWatermarks(s, restored, now)
		},
		start: func(a *timestamps) {
			var next Next[T]
			out.Bind(&next)
			in.Record = func(v *T, t flow.Time) {
				t = s.Time(v, t)
				next(v, t)
				a.stamped(unsafe.Pointer(v), t)
			}
			in.Many = func(values []T, times []flow.Time) {
				for i := range values {
					in.Record(&values[i], times[i])
				}
				a.polled(len(values))
			}
		},
	}
}

// OwnsWatermarks implements WatermarkOwner.
func (a *timestamps) OwnsWatermarks() {}

// HearWatermark implements WatermarkHearer. The times that come in are dropped, unless they are relayed. An idle input makes this step idle.
func (a *timestamps) HearWatermark(w flow.Watermark) {
	if w.Idle != a.inputIdle {
		a.inputIdle = w.Idle
		a.marks.SetIdle(w.Idle)
		a.check()
	}
	if own := a.all.Current(); a.relays != nil && w.Time > own.Time {
		a.warnAt = flow.MaxTime
		a.ctx.Task.EmitWatermark(flow.Watermark{Time: w.Time, Idle: own.Idle})
	}
}

// Relays are the UIDs of the sources that are to hear of this subtask's watermark: see NewRelayedTimestamps.
func (t *TaskRunner) Relays() []string {
	if a, ok := t.chain.Head().(*timestamps); ok {
		return a.relays
	}
	return nil
}

// Ports implements Operator.
func (a *timestamps) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{a.in}, []OutputPort{a.out}
}

// Open implements Operator.
func (a *timestamps) Open(ctx *Context) error {
	a.ctx = ctx
	now := ctx.Clock.Now()
	a.all = a.open(ctx.RestoredWatermark, now)
	a.marks = a.all.Open(ctx.RestoredWatermark, now)
	a.warnAt = flow.MaxTime
	if ctx.Parallelism > 1 {
		a.warnAt = now.Add(silenceWarned)
		ctx.Task.WakeAt(a.warnAt)
	}
	a.start(a)
	a.check()
	return nil
}

// stamped notes a record that was passed on.
func (a *timestamps) stamped(v unsafe.Pointer, t flow.Time) {
	if w, ok := a.marks.Record(v, t); ok {
		a.ctx.Task.EmitWatermark(flow.Watermark{Time: w})
	}
}

func (a *timestamps) polled(n int) {
	a.marks.Polled(n, a.ctx.Clock.Now())
	a.check()
}

// check emits what the records brought, and finds out whether there were none for too long.
func (a *timestamps) check() {
	if next := a.all.CheckIdle(a.ctx.Clock.Now()); next != flow.MaxTime {
		a.ctx.Task.WakeAt(next)
	}
	if w, changed := a.all.Advanced(); changed {
		a.ctx.Task.EmitWatermark(w)
	}
}

// ProcessingTime implements Operator.
func (a *timestamps) ProcessingTime(now flow.Time) bool {
	a.check()
	switch {
	case a.warnAt == flow.MaxTime || a.marks.Began() || a.marks.Idle():
	case now < a.warnAt:
		a.ctx.Task.WakeAt(a.warnAt)
	default:
		a.warnAt = flow.MaxTime
		a.ctx.Log.Warn("event time is not advancing: this subtask has received no record; give its watermark strategy WithIdleness, or "+
			"give the strategy to the source",
			"operator", a.ctx.Name)
	}
	return true
}

// Finish implements Operator.
func (a *timestamps) Finish() bool {
	a.warnAt = flow.MaxTime
	return true
}
