package operators

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Tracer follows single records through a subtask, with a span for each step of its chain. It belongs to the subtask's goroutine.
//
// While a record is traced, the outputs of all steps are switched to functions that tell the tracer (Output.tap). At all other times
// steps call each other directly, so that records which are not traced cost nothing.
type Tracer struct {
	// Wall is nanoseconds since 1970.
	Wall func() int64
	// Random makes ids that are unique in the cluster.
	Random func() uint64
	// Report takes a span that has ended. It must not block.
	Report func(flow.Span)
	// Wanted is asked by a source before each poll. With nil no trace begins here.
	Wanted func() Sampling
	// WithSpan returns a context in which OpenTelemetry spans become children of a span. With nil, contexts carry no span.
	WithSpan func(ctx context.Context, span flow.Trace) context.Context
	// Sample is asked for each batch that arrives at an input. A result other than nil takes the text of its first
	// record. Sample may be nil.
	Sample func(input int) func(text string)
	// About is copied into each span: job, vertex, subtask, place.
	About flow.Span

	chain       *Chain
	counters    []*Counters
	switches    []func(on bool) // one for each output of the chain
	current     *visit          // nil while no record is traced
	ended       []flow.Span     // reported when the record has left the chain
	announced   bool            // the exchanges send the trace along
	holders     []linkHolder    // all Links that have held a record
	uncommitted []awaited       // in the order of their checkpoints
	// key is set while a source tries out a record: its trace counts only if it leaves the chain with this key, which found says.
	key   string
	found bool
}

// visit is a traced record inside one step.
type visit struct {
	flow.Span
	outer    *visit
	step     int
	outputs  int
	last     string // the text of the newest output, if it is shown
	late     int64  // the step's count of late records before this one
	rejected int64  // likewise, of rejected records
	kept     bool   // Links hold the record
	resumed  bool   // the span is that of a later result
	cut      bool   // a result was not followed, because of maxVisits
	reason   string // explains the Outcome, and is appended to the Note
	commit   string // the argument of UntilCheckpoint
	state    func(show func(name string, v any))
	after    func()
}

// Limits of the trace of one record in one chain: a step may make thousands of records of one.
const (
	maxVisits       = 64
	maxShownOutputs = 4
)

// Traceable is an operator that has more to say of a traced record than what comes out of it.
type Traceable interface {
	// Trace is called just before the operator takes a traced record at an input. v points to the record. Trace may call
	// Tracer.ShowState, Tracer.IfHeld and Tracer.Explain.
	Trace(t *Tracer, input int, v any, at flow.Time)
}

// attach prepares the outputs of a chain that is not open yet.
func (t *Tracer) attach(c *Chain, counters []*Counters) {
	t.chain, t.counters = c, counters
	for step, op := range c.ops {
		if p, ok := op.(Presenter); ok {
			c.steps = slices.Clone(c.steps) // all subtasks share them
			c.steps[step].Text = p.OutputText
		}
	}
	for step, outs := range c.outs {
		for output, o := range outs {
			t.switches = append(t.switches, o.tap(t, step, output))
		}
	}
}

// offer passes a record of a batch, which is not empty, to whoever watches the input.
func (t *Tracer) offer(input int, b flow.Batch) {
	if take := t.Sample(input); take != nil {
		take(textBy(t.chain.steps[0].view(input).Text, recordAt(b, 0), maxValue))
	}
}

// follows reports whether a record is being traced right now.
func (t *Tracer) follows() bool { return t != nil && t.current != nil }

// in reports whether a traced record is in this step right now.
func (t *Tracer) in(step int) bool { return t.follows() && t.current.step == step }

// newSpan makes a child of from, or the root of a new trace if from is zero.
func (t *Tracer) newSpan(name string, from flow.Trace, waitedFor string) flow.Span {
	s := t.About
	s.Trace, s.Parent, s.Name, s.Start = from.ID, from.Span, name, t.Wall()
	if from.Sent != 0 {
		s.Waited, s.WaitedFor = max(0, s.Start-from.Sent), waitedFor
	}
	if s.Trace == (flow.TraceID{}) {
		binary.LittleEndian.PutUint64(s.Trace[:], t.Random())
		binary.LittleEndian.PutUint64(s.Trace[8:], t.Random())
	}
	binary.LittleEndian.PutUint64(s.ID[:], t.Random())
	return s
}

// enter begins the span of a step.
func (t *Tracer) enter(step int, from flow.Trace, waitedFor string) *visit {
	if t.current == nil {
		t.turn(true)
	}
	span, counters := t.newSpan(t.stepName(step), from, waitedFor), t.counters[step]
	t.current = &visit{Span: span, outer: t.current, step: step, late: counters.LateDropped.Load(), rejected: counters.Rejected.Load()}
	return t.current
}

func (t *Tracer) stepName(step int) string { return t.chain.steps[step].Name }

// aside calls f as if no record were traced, so that the current trace does not continue with what f emits.
func (t *Tracer) aside(f func()) {
	if !t.follows() {
		f()
		return
	}
	current, ended, key, found, announced := t.current, t.ended, t.key, t.found, t.announced
	t.turn(false)
	t.announce(false)
	t.current, t.ended, t.key, t.found = nil, nil, "", false
	f()
	t.current, t.ended, t.key, t.found = current, ended, key, found
	t.turn(true)
	t.announce(announced)
}

// IsTraced reports whether the operator is processing a traced record.
func (c *Context) IsTraced() bool { return c.Tracer.in(c.step) }

// Untraced calls f, whose output is no result of the current record.
func (c *Context) Untraced(f func()) { c.Tracer.aside(f) }

// arrive begins the span of a step that is about to take record v at an input.
func (t *Tracer) arrive(step, input int, from flow.Trace, v any, at flow.Time) {
	if op, ok := t.chain.ops[step].(Batcher); ok {
		t.aside(op.FlushBatch)
	}
	s, view := t.enter(step, from, "in the exchange"), t.chain.steps[step].view(input)
	if s.outer != nil && s.outer.last != "" {
		s.In = s.outer.last
	} else {
		s.In = textBy(view.Text, v, maxValue)
	}
	if view.Key != nil {
		s.Key = view.Key.KeyText(v)
	}
	if op, ok := t.chain.ops[step].(Traceable); ok && !isEmptyBundle(v) {
		op.Trace(t, input, v, at)
	}
	s.Start = t.Wall() // without what the lines above took
}

// depart ends the span that arrive has begun.
func (t *Tracer) depart() {
	if op, ok := t.chain.ops[t.current.step].(Batcher); ok {
		op.FlushBatch()
	}
	t.leave()
}

// leave ends the span of the current step.
func (t *Tracer) leave() {
	s := t.current
	if s.End == 0 {
		s.End = t.Wall()
	}
	if s.state != nil {
		i := 0
		s.state(func(_ string, v any) {
			s.State[i].After = stateText(v)
			i++
		})
	}
	t.conclude(s)
	t.ended = append(t.ended, s.Span)
	if t.current = s.outer; t.current != nil {
		return
	}
	t.turn(false)
	if t.key == "" || t.found {
		for i := range t.ended {
			t.Report(t.ended[i])
		}
	}
	clear(t.ended)
	t.ended = t.ended[:0]
}

// turn switches all outputs of the chain.
func (t *Tracer) turn(on bool) {
	for _, set := range t.switches {
		set(on)
	}
	if t.key == "" {
		t.announce(on)
	}
}

// announce has the exchanges send the trace along with the next record of each channel, or ends that.
func (t *Tracer) announce(on bool) {
	if t.announced == on {
		return
	}
	t.announced = on
	for _, p := range t.chain.tails {
		if on {
			p.Follow(t)
		} else {
			p.Follow(nil)
		}
	}
}

// emitted notes that a step has emitted v. It reports whether v is the record with the key that is looked for.
func (t *Tracer) emitted(step, output int, v any) (wanted bool) {
	if isEmptyBundle(v) {
		return false
	}
	spec := &t.chain.steps[step]
	if t.in(step) {
		s := t.current
		switch s.outputs++; {
		case s.outputs == 1:
			s.End, s.last = t.Wall(), textBy(spec.Text, v, maxValue)
			s.Out = s.last
		case s.outputs <= maxShownOutputs:
			s.last = textBy(spec.Text, v, maxValue)
			s.Out += "\n" + s.last
		default:
			s.last = ""
		}
	}
	if t.key == "" || t.found {
		return false
	}
	for _, x := range spec.Exits {
		if k, ok := x.Spec.Route.(KeyTexter); ok && x.Output == output && hasKey(k.KeyText(v), t.key) {
			t.found = true
		}
	}
	return t.found
}

// descend begins the span of the step behind an output of step from, and reports whether it did.
func (t *Tracer) descend(from int, to inputID, v any, at flow.Time) bool {
	if !t.in(from) || to.step == 0 || isEmptyBundle(v) {
		return false
	}
	if len(t.ended) >= maxVisits {
		t.current.cut = true
		return false
	}
	t.current.Children++
	t.arrive(to.step, to.input, t.current.context(0), v, at)
	return true
}

func (s *visit) context(sent int64) flow.Trace {
	return flow.Trace{ID: s.Trace, Span: s.ID, Sent: sent}
}

// sent is the context of a record that leaves the current step for another span.
func (t *Tracer) sent() flow.Trace {
	t.current.Children++
	return t.current.context(t.Wall())
}

// ShowState adds the state of the record's key to the current span. read is called now and when the step is done. Both times it shows
// the same names in the same order, with nil for a state that is empty. It must change nothing.
func (t *Tracer) ShowState(read func(show func(name string, v any))) {
	s := t.current
	s.state = read
	read(func(name string, v any) {
		s.State = append(s.State, flow.StateChange{Name: name, Before: stateText(v)})
	})
}

// SpanID identifies the current span.
func (t *Tracer) SpanID() flow.SpanID { return t.current.ID }

// IfHeld has f called when the current step is done, if the record was not late and nothing was emitted for it.
func (t *Tracer) IfHeld(f func()) { t.current.after = f }

// tap implements OutputPort.
func (o *Output[T]) tap(t *Tracer, step, output int) func(on bool) {
	o.tapped = true
	traced := func(v *T, at flow.Time) {
		wanted := t.emitted(step, output, v)
		if wanted {
			t.announce(true)
		}
		o.probe.noteRecord(v)
		for i, to := range o.targets {
			in, chained := to.(*Input[T])
			entered := chained && t.descend(step, in.id, v, at)
			back := o.probe.enterTarget(i)
			to.one()(v, at)
			o.probe.leave(back)
			if entered {
				t.depart()
			}
		}
		if wanted {
			t.announce(false)
		}
	}
	var next, bound Next[T]
	return func(on bool) {
		if on {
			next, bound = traced, traced
		}
		o.next, next = next, o.next
		if o.bound != nil {
			*o.bound, bound = bound, *o.bound
		}
	}
}
