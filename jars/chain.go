package jars

import (
	"context"
	"errors"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// phase is the life of a chain.
type phase uint8

const (
	connecting phase = iota
	running
	releasing // the last watermark follows the records that the JVM has held back
	ending    // the last watermark was given, and the operators may still emit
	resting   // the input has ended, or the job is stopping: timers no longer fire
	closed
)

// barrierPhase is the progress of the JVM's snapshot for the next barrier.
type barrierPhase uint8

const (
	noBarrier barrierPhase = iota
	preparing
	prepared
)

var _ operators.Proxy = (*chain)(nil)

// chain is the operator that stands for a chain of Flink's operators in a JVM (I1).
type chain struct {
	plan    *plan
	index   int
	vertex  *vertex
	inputs  []operators.Input[record]
	outputs []operators.Output[record]
	// woken is called when the JVM has work to do.
	woken func()

	calls
	ctx        *operators.Context
	task       operators.ProxyRuntime
	launch     *launch
	session    *session
	connected  chan struct{} // closed when connectErr is set
	connectErr error
	phase      phase
	request    frame
	input      gathered
	answer     frame
	blocked    bool
	opened     openReply
	full       bool                   // what the JVM was last told about the outputs
	onPartial  func(op byte, b *body) // partial, made once
	afterInput func(*body)            // reportFull, made once
	barrier    barrierPhase
	emitted    record
	sampler    operators.ProxySampler[record] // of a source
	watches    bool                           // the records of the current reply pass it
	state      chainState
	last       flow.CheckpointID // of the barrier after which the job ends; 0 before
	// saved is the operator state between PrepareBarrier and Snapshot, and position the checksum of the head's.
	saved, position []byte
}

func newChain(p *plan, index int) *chain {
	c := &chain{plan: p, index: index, vertex: &p.Vertices[index]}
	inputs, outputs := p.inputsOf(index), 0
	for _, e := range p.Edges {
		if e.From == index {
			outputs++
		}
	}
	c.inputs, c.outputs = make([]operators.Input[record], inputs), make([]operators.Output[record], outputs)
	c.onPartial, c.afterInput = c.partial, c.reportFull
	c.woken = func() { c.call(c.request.begin(opInput), c.afterInput) }
	return c
}

func (c *chain) Ports() (in []operators.InputPort, out []operators.OutputPort) {
	for i := range c.inputs {
		in = append(in, &c.inputs[i])
	}
	for i := range c.outputs {
		out = append(out, &c.outputs[i])
	}
	return in, out
}

// Open reads the state, and leaves the JVM to Task.Go, which a standby defers (I5).
func (c *chain) Open(ctx *operators.Context) error {
	c.ctx, c.connected = ctx, make(chan struct{})
	c.task, _ = ctx.Task.(operators.ProxyRuntime) // the check of a savepoint has another, and makes no call
	for i := range c.inputs {
		many := func(values []record, times []flow.Time) { c.take(i, values, times) }
		c.inputs[i].Many, c.inputs[i].Record = many, func(v *record, t flow.Time) { many([]record{*v}, []flow.Time{t}) }
	}
	for i := range c.outputs {
		c.outputs[i].Next()
	}
	if err := c.state.open(ctx, c.plan, c.vertex); err != nil {
		return err
	}
	c.session = newSession(context.Background())
	if ctx.Supervise != nil {
		ctx.Supervise("jvm", c.session)
	}
	c.launch = c.plan.launch(ctx.Job, ctx.Fetch, ctx.Log)
	ctx.Task.Go(func(<-chan struct{}) {
		c.connectErr = c.session.connect(c.launch)
		close(c.connected)
	}, c.ready)
	return nil
}

// ready opens the operators in the JVM, unless they are open. It may have to wait for the JVM.
func (c *chain) ready() {
	if c.phase != connecting {
		return
	}
	<-c.connected
	c.must(c.connectErr)
	c.phase = running
	ctx := c.ctx
	ctx.Coordinator.Send([]byte{eventHello})
	c.request.begin(opOpen).message(openRequest{
		Vertex: c.index, Place: placeOf(ctx), Batch: c.plan.Batch, DropUnclaimed: ctx.AllowNonRestoredState,
		Fresh: ctx.RestoredCheckpoint == 0, Parallelism: c.plan.parallelisms(ctx.Coordinator.ParallelismOf),
	})
	c.state.addRestored(&c.request)
	c.call(&c.request, func(reply *body) { c.opened = readMessage[openReply](reply) })
	c.listen()
}

func placeOf(ctx *operators.Context) place {
	return place{ctx.Name, ctx.MaxParallelism, ctx.Subtask, ctx.Parallelism, max(0, int(ctx.Attempt)-1)}
}

// listen waits for the next replyWake.
func (c *chain) listen() {
	c.task.Go(func(stop <-chan struct{}) {
		select {
		case <-c.session.wake:
		case <-stop:
		}
	}, func() {
		if c.phase == running && c.last == 0 {
			c.woken()
			c.listen()
		}
	})
}

func (c *chain) must(err error) {
	if err != nil {
		c.ctx.Fail(&operators.Failed{Err: err})
	}
}

// reportFull follows an opInput. Weir gives a subtask with full outputs no records, which the chain must not take for idleness.
func (c *chain) reportFull(*body) {
	if full := c.opened.WantsFull && (c.blocked || c.task.Full()); full != c.full {
		c.full = full
		c.call(new(frame).begin(opFull).bool(full), nil)
	}
}

func (c *chain) partial(op byte, b *body) {
	switch op {
	case replyOutput:
		c.emit(b)
	case replyEvent:
		c.ctx.Coordinator.Send(b.rest)
		if b.int8() == eventRequest {
			c.expectResponse(readMessage[ticketed](b).Ticket)
		}
	case replyPaused:
		c.task.PauseInputs(uint64(b.int64()))
	case replyMetrics:
		applyMetrics(b, c.ctx.Counters)
	case replyBlocked:
		c.blocked = b.bool()
	default:
		if c.state.serve(op, b, c.answer.begin(opAnswer)); op != replyChanges {
			c.must(c.session.send(c.answer))
		}
	}
}

func (c *chain) emit(b *body) {
	c.watches = len(c.inputs) == 0 && c.sampler.Watches(c.ctx)
	for b.more() {
		if b.rest[0] != elementWatermark {
			b.rest, b.err = c.emitRecords(b.rest)
			continue
		}
		b.int8()
		c.emitWatermark(flow.Time(b.int64()), b.bool())
	}
}

// emitRecords returns the elements from the next watermark on. It reads without a body, which would write to the heap for each field.
func (c *chain) emitRecords(elements []byte) (rest []byte, err error) {
	const outputAt, groupAt, timeAt, sizeAt, dataAt = 1, 3, 5, 13, 17
	for len(elements) > 0 && elements[0] != elementWatermark {
		if len(elements) < dataAt {
			return nil, errDamaged
		}
		output, end := int(be.Uint16(elements[outputAt:])), dataAt+int(be.Uint32(elements[sizeAt:]))
		if output >= len(c.outputs) || end < dataAt || end > len(elements) {
			return nil, errDamaged
		}
		c.emitted = record{be.Uint16(elements[groupAt:]), elements[dataAt:end:end]}
		if at := flow.Time(be.Uint64(elements[timeAt:])); c.watches {
			c.sampler.Emit(c.ctx, &c.outputs[output], &c.emitted, at)
		} else {
			c.outputs[output].Emit(&c.emitted, at)
		}
		elements = elements[end:]
	}
	return elements, nil
}

// emitWatermark never passes on MaxTime. To Weir that is the end of the input, which the subtask announces itself.
func (c *chain) emitWatermark(t flow.Time, idle bool) {
	if c.phase == running || c.phase < resting && t < flow.MaxTime {
		c.task.EmitWatermark(flow.Watermark{Time: belowMaxTime(t), Idle: idle})
	}
}

// belowMaxTime moves the two greatest times down by one. Programs use both, and only the greatest passes an assigner of watermarks.
func belowMaxTime(t flow.Time) flow.Time {
	if t >= flow.MaxTime-1 {
		return t - 1
	}
	return t
}

// flinkTime undoes belowMaxTime, except where the last watermark would release sorted records before the input has ended.
func (c *chain) flinkTime(t flow.Time) int64 {
	if t >= flow.MaxTime-2 && (!c.plan.Batch || c.opened.SeparateInputs) {
		t++
	}
	return int64(t)
}

func (c *chain) take(input int, values []record, times []flow.Time) {
	c.ready()
	for added := 0; added < len(values); {
		added += c.input.addRecords(input, values[added:], times[added:])
		if len(c.input.request) >= frameBytes {
			c.sendInput()
		}
	}
	c.sendIfEnough()
}

// OwnsWatermarks implements operators.WatermarkOwner: an operator of the chain may assign or delay them.
func (c *chain) OwnsWatermarks() {}

// HoldsWatermarks implements operators.WatermarkHolder: readFile and async I/O emit their last records when they finish.
func (c *chain) HoldsWatermarks() {}

// HearWatermark implements operators.WatermarkHearer. MaxTime waits for Finish, because records may follow it.
func (c *chain) HearWatermark(w flow.Watermark) {
	if w.Time < flow.MaxTime && !c.opened.SeparateInputs {
		c.ready()
		c.input.add(elementWatermark).int64(c.flinkTime(w.Time)).bool(w.Idle)
		c.sendIfEnough()
	}
}

// HearInputWatermark implements operators.Proxy. MaxTime comes with the end of the input.
func (c *chain) HearInputWatermark(input int, w flow.Watermark) {
	if w.Time == flow.MaxTime || !c.opened.SeparateInputs {
		return
	}
	c.input.add(elementInputWatermark).int8(input).int64(c.flinkTime(w.Time)).bool(w.Idle)
	c.sendIfEnough()
}

// Watermark is not called.
func (c *chain) Watermark(flow.Watermark) bool { return true }

// EndInput implements operators.InputEnder.
func (c *chain) EndInput(input int) {
	c.ready()
	c.call(c.request.begin(opEndInput).int8(input), nil)
}

// Finish gives the last watermark, which in the BATCH mode follows the records that were held back, and then opFinish.
func (c *chain) Finish() bool {
	c.ready()
	c.sendInput()
	enter := func(next phase) func(*body) {
		return func(repeat *body) {
			if !repeat.more() {
				c.phase = next
			}
			c.reportFull(repeat)
		}
	}
	if c.phase <= releasing && !c.busy() {
		c.phase = releasing
		c.call(c.request.begin(opInput).int8(elementWatermark).int64(int64(flow.MaxTime)).bool(false), enter(ending))
	}
	if c.phase == ending && !c.busy() {
		c.call(c.request.begin(opFinish), enter(resting))
	}
	return c.phase >= resting
}

// CoordinatorEvent implements operators.Coordinated. After the last barrier, the coordinator's state has what it sends.
func (c *chain) CoordinatorEvent(event []byte) {
	b := body{rest: event}
	switch kind := b.int8(); {
	case kind == eventHello:
		c.state.offset = b.int64()
	case kind == eventResponse:
		c.respond(b.rest)
	case c.last == 0:
		c.request = append(*c.request.begin(opEvent), event...)
		c.call(&c.request, nil)
	}
}

// PrepareBarrier implements operators.Proxy. It takes the JVM's snapshot, for which sinks emit their committables.
func (c *chain) PrepareBarrier(b flow.Barrier) bool {
	if c.barrier != noBarrier {
		return c.barrier == prepared
	}
	c.ready()
	c.barrier = preparing
	last := b.Kind != flow.Periodic
	if last {
		c.last = b.Checkpoint
	}
	c.call(c.request.begin(opSnapshot).message(snapshotRequest{c.state.flinkID(b.Checkpoint), last}), func(reply *body) {
		taken := readMessage[snapshotReply](reply)
		c.saved, c.position, c.barrier = taken.OperatorState, *new(frame).int64(taken.Position), prepared
		if last {
			c.phase = resting
		}
	})
	return c.barrier == prepared
}

// BeforeBarrier implements operators.Coordinated. Only an unaligned barrier has not been prepared.
func (c *chain) BeforeBarrier(b flow.Barrier) {
	if !c.PrepareBarrier(b) {
		c.must(errors.New("an operator of the jar waits for its coordinator, which needs aligned checkpoints: set " + unalignedKey + " to false"))
	}
}

// CheckpointAborted implements operators.Proxy.
func (c *chain) CheckpointAborted(id flow.CheckpointID) {
	if c.phase != connecting && c.phase != closed && id > c.state.completed {
		c.call(c.request.begin(opAborted).int64(c.state.flinkID(id)), nil)
	}
}

// Snapshot adds the operator state and the tables.
func (c *chain) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	saved := c.saved
	c.saved, c.barrier = nil, noBarrier
	if len(c.queue) > 0 {
		c.task.Go(func(<-chan struct{}) {}, c.callQueued) // in a turn after this snapshot
	}
	return c.state.snapshot(s, b.Checkpoint, saved)
}

// CheckpointCompleted lets sinks commit. After the last checkpoint it also closes the operators, because a function may
// flush in close(), which must neither be cut short nor fail unnoticed.
func (c *chain) CheckpointCompleted(id flow.CheckpointID) {
	if c.phase == closed || id <= c.state.completed {
		return
	}
	c.ready()
	c.state.completed = id
	c.call(c.request.begin(opCompleted).int64(c.state.flinkID(id)), nil)
	if c.last != 0 && id >= c.last {
		c.phase = closed
		c.call(c.request.begin(opClose), nil)
	}
}

// Blocked implements operators.Blocker.
func (c *chain) Blocked() bool {
	return c.barrier != prepared && (c.phase == connecting || c.busy() || c.blocked && c.phase == running)
}

// Committed implements operators.Committing. Sinks commit restored transactions when they are opened.
func (c *chain) Committed() bool {
	return c.phase != connecting && !c.busy() && c.ctx.Coordinator.Flushed()
}

// Retry implements operators.Committing. Flink's committers retry by themselves.
func (c *chain) Retry(flow.Time) {}

func (c *chain) Close() error {
	if c.session != nil {
		c.session.Stop()
	}
	if c.responses != nil {
		c.responses.Stop()
	}
	return nil
}
