package operators

import (
	"reflect"
	"sync/atomic"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Limits of a probe.
const (
	// timedCalls is how many switches between operators are timed after each Observe. They cost about a millisecond in all.
	timedCalls = 16384
	// leastCallNanos is the mean time between two switches below which reading the clock distorts the result too much.
	leastCallNanos = 1000
	// probeDecay is the weight of the earlier measurements at each Observe.
	probeDecay = 0.75
	// noStep stands for the time between two turns.
	noStep = -1
)

// probe finds out which operators of a chain receive and emit records, and which one takes the time.
//
// Like the Tracer, it replaces the functions of the outputs, and only for a while: until timedCalls are used up and
// the output has emitted a record. Its cost is therefore fixed per second and does not grow with the rate. Functions
// are replaced only between turns, when no operator holds records back. A nil probe does nothing.
type probe struct {
	clock   timeservice.Clock
	outputs []*outputProbe
	steps   []probedStep

	rearm  bool // at the next turn
	armed  int  // outputs
	timing bool
	calls  int     // since the outputs were armed
	weight float64 // calls that the nanos of the steps are made of

	// step is the operator that runs, since that time. Any goroutine may read both.
	step  atomic.Int32
	since atomic.Int64
}

type probedStep struct {
	received, emitted flow.Time
	nanos             float64
}

// outputProbe is the part of a probe that belongs to one output.
type outputProbe struct {
	*probe
	from        int
	to          []int // for each target its step; from for an exchange
	bundles     bool
	install     func(on bool)
	active, saw bool
}

// newProbe prepares the outputs of a chain that a Tracer has tapped, and that is not open yet.
func newProbe(c *Chain, clock timeservice.Clock) *probe {
	p := &probe{clock: clock, steps: make([]probedStep, len(c.ops)), rearm: true}
	p.step.Store(noStep)
	for step, outs := range c.outs {
		for _, o := range outs {
			p.outputs = append(p.outputs, o.probed(p, step))
		}
	}
	return p
}

// enter attributes the time from now on to a step. It returns the step to enter afterwards.
func (p *probe) enter(step int) (previous int) {
	if p == nil || !p.timing {
		return noStep
	}
	return p.switchTo(step)
}

func (p *probe) switchTo(step int) (previous int) {
	now := p.clock.Nanos()
	if before := p.since.Swap(now); p.step.Load() != noStep {
		p.steps[p.step.Load()].nanos += float64(now - before)
	}
	p.calls++
	p.weight++
	return int(p.step.Swap(int32(step)))
}

// BeginTurn is called before the host hands the runner a message, and EndTurn afterwards. A host that never calls Observe needs neither.
func (t *TaskRunner) BeginTurn() {
	p := t.chain.probe
	if p == nil || !p.rearm && !p.timing && p.armed == 0 {
		return
	}
	if !p.rearm && p.timing && p.calls < timedCalls { // all outputs are armed, and stay so
		p.switchTo(0)
		return
	}
	if p.rearm {
		p.calls = 0
	}
	p.timing, p.armed = p.calls < timedCalls, 0
	for _, o := range p.outputs {
		o.saw = o.saw && !p.rearm
		if on := p.timing || !o.saw; on != o.active {
			o.active = on
			o.install(on)
		}
		if o.active && len(o.to) > 0 {
			p.armed++
		}
	}
	p.rearm = false
	p.enter(0)
}

// EndTurn ends what BeginTurn began.
func (t *TaskRunner) EndTurn() { t.chain.probe.enter(noStep) }

// Running is the operator that has the subtask's goroutine, and since when by Clock.Nanos. ok is false between turns, and while nothing is
// timed. Any goroutine may call it.
func (t *TaskRunner) Running() (step int, since int64, ok bool) {
	p := t.chain.probe
	if p == nil {
		return 0, 0, false
	}
	step = int(p.step.Load())
	return step, p.since.Load(), step != noStep
}

// note records that the output has emitted a record.
func (o *outputProbe) note() {
	if o == nil || o.saw {
		return
	}
	o.saw = true
	now := o.clock.Now()
	o.steps[o.from].emitted = now
	for _, step := range o.to {
		if step != o.from {
			o.steps[step].received = now
		}
	}
}

// timed reports whether calls are timed in this turn.
func (o *outputProbe) timed() bool { return o != nil && o.timing }

// enterTarget is enter for the i-th target of the output, and leave undoes it.
func (o *outputProbe) enterTarget(i int) (previous int) {
	if !o.timed() {
		return noStep
	}
	return o.switchTo(o.to[i])
}

func (o *outputProbe) leave(previous int) {
	if o.timed() {
		o.switchTo(previous)
	}
}

// noteRecord is note for the record v. A batch without rows only carries a watermark.
func (o *outputProbe) noteRecord(v any) {
	if o != nil && !o.saw && (!o.bundles || v.(Bundle).RowCount() > 0) {
		o.note()
	}
}

// probed implements OutputPort.
func (o *Output[T]) probed(p *probe, step int) *outputProbe {
	w := &outputProbe{probe: p, from: step, bundles: isBundle(reflect.TypeFor[T]())}
	for _, to := range o.targets {
		if in, ok := to.(*Input[T]); ok && in.id.step != 0 {
			w.to = append(w.to, in.id.step)
		} else {
			w.to = append(w.to, step)
		}
	}
	var next, bound Next[T]
	w.install = func(on bool) {
		if o.next == nil {
			return // the operator does not use this output
		}
		if on {
			next = o.watched(o.next)
		}
		if o.next, next = next, o.next; o.bound == nil {
			return
		}
		if on {
			bound = o.watched(*o.bound)
		}
		*o.bound, bound = bound, *o.bound
	}
	o.probe = w
	return w
}

// watched is next with the probe in front of it.
func (o *Output[T]) watched(next Next[T]) Next[T] {
	w := o.probe
	return func(v *T, t flow.Time) {
		w.noteRecord(v)
		switch {
		case !w.timing || len(o.targets) == 0:
			next(v, t)
		case len(o.targets) == 1: // next may gather records
			back := w.enterTarget(0)
			next(v, t)
			w.leave(back)
		default:
			for i, to := range o.targets {
				back := w.enterTarget(i)
				to.one()(v, t)
				w.leave(back)
			}
		}
	}
}

// StepInsight is what users are shown of one operator in one subtask. Times are processing times, 0 for never in this attempt, and exact to
// about a second.
type StepInsight struct {
	// Received and Emitted are when it last took and gave a record.
	Received flow.Time `json:"r,omitempty"`
	Emitted  flow.Time `json:"e,omitempty"`
	// Share is its part of the subtask's recent busy time, 0 to 1. All are 0 if the chain is too fast to be timed.
	Share float64 `json:"s,omitempty"`
	// Sink says that it is one, and Commits that its output becomes visible with checkpoints.
	Sink    bool `json:"k,omitempty"`
	Commits bool `json:"c,omitempty"`
	// Destination and HeldUntil are from the sink's connectors.WriterInfo.
	Destination string    `json:"d,omitempty"`
	HeldUntil   flow.Time `json:"h,omitempty"`
}

// Observe reports on each operator, and starts the next measurement. It is meant to be called once a second. It returns nil for a runner
// without a Tracer.
func (t *TaskRunner) Observe() []StepInsight {
	p := t.chain.probe
	if p == nil {
		return nil
	}
	if in := t.in + t.RowsRead(); in > t.observed {
		t.observed, p.steps[0].received = in, p.clock.Now()
	}
	total := 0.0
	for i := range p.steps {
		total += p.steps[i].nanos
	}
	all := make([]StepInsight, len(p.steps))
	for i := range p.steps {
		s := &p.steps[i]
		all[i] = StepInsight{Received: s.received, Emitted: s.emitted}
		if total > leastCallNanos*p.weight {
			all[i].Share = float64(int(100*s.nanos/total+0.5)) / 100
		}
		s.nanos *= probeDecay
		if sink, ok := t.chain.ops[i].(*Sink); ok {
			all[i].Sink, all[i].Commits, all[i].Destination = true, sink.committer != nil, sink.info.Destination
			if sink.info.HeldUntil != nil {
				all[i].HeldUntil = sink.info.HeldUntil()
			}
		}
	}
	p.weight *= probeDecay
	p.rearm = true
	return all
}

// Written is how many records the chain's sinks have taken. Batches count by their rows.
func (t *TaskRunner) Written() (n int64) {
	for _, op := range t.chain.ops {
		if sink, ok := op.(*Sink); ok {
			n += sink.taken
		}
	}
	return n
}
