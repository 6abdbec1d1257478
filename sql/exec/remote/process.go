package remote

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/timeservice"
)

const (
	// MaxCallRows is the most rows or timers of a call. A key's state crosses the pipe once for all of them.
	MaxCallRows = 4 * column.BatchRows
	// At the end of the input all event-time timers fire, and each may register another, without end. So at most
	// endTimerFactor*n + endTimerSlack fire, where n is the number of timers when the input ended.
	endTimerFactor, endTimerSlack = 100, 1000
)

// process runs a process function in a worker, and keeps its state and timers. It applies each reply as a whole. So a
// snapshot during a call has the state from before that call, with the call's rows and timers.
//
// It is the counterpart of Flink's KeyedProcessFunction, or without spec.Keyed of a ProcessFunction, which has neither
// state nor timers. The state of a key is one string that only the worker interprets. A call has either rows or timers,
// with the state of their keys. Normally the input's watermark is forwarded once its timers have fired. With
// spec.OwnWatermarks, the function generates the watermarks instead.
type process struct {
	Queue
	spec   opspec.ProcessSpec
	invoke func(c *opspec.ProcessCall) (*opspec.ProcessReply, error)
	emit   func(b *column.Batch)
	key    rowdata.Form
	states *opstate.Table[string]
	timers [2]*timeservice.Timers[string, struct{}] // indexed by operators.EventTime and operators.ProcessingTime

	input          flow.Watermark // the watermark that the function has seen
	firing         bool           // that watermark has advanced, and its timers must fire before it is emitted
	processingTime flow.Time      // timers in processing time are due up to this time
	timersLeft     int            // how many more timers may fire after the end of the input

	own, sent flow.Watermark // with spec.OwnWatermarks: the function's watermark, and the last emitted one
	sendAt    flow.Time      // when own must be emitted; flow.MaxTime for never
	activeAt  flow.Time      // when the last call with rows ended, for idleness

	// The call in flight.
	batchKeys rowdata.BatchKeys
	callKeys  []string // packed
	current   opspec.ProcessCall
}

// NewProcess returns the operator of a process function that runs in a worker. It must be the head of a chain.
func NewProcess(spec opspec.ProcessSpec) operators.Operator {
	return &process{spec: spec, Queue: Queue{
		out: exec.Out{Form: rowdata.FormOf(spec.Output...)}, Form: rowdata.FormOf(spec.Input...), Keys: spec.Keys, MaxRows: MaxCallRows,
		Isolates: true,
	}}
}

// Open implements operators.Operator.
func (p *process) Open(ctx *operators.Context) (err error) {
	p.emit = p.out.Emitter()
	p.processingTime = flow.MinTime
	p.sendAt = flow.MaxTime
	p.activeAt = ctx.Clock.Now()
	p.input.Time, p.own.Time, p.sent.Time = ctx.RestoredWatermark, ctx.RestoredWatermark, ctx.RestoredWatermark
	if p.spec.Keyed {
		p.key = rowdata.Project(p.Form, p.spec.Keys)
		p.states, err = opstate.OpenTable(ctx, "state", opstate.Codec[string]{
			Name:   "worker1:" + p.key.Fingerprint(),
			Encode: func(buf []byte, v *string) []byte { return rowdata.AppendText(buf, *v) },
			Decode: func(d *rowdata.Decoder, v *string) { *v = d.Text() },
		})
		for domain, name := range []string{"timers.event", "timers.processing"} {
			if err == nil {
				p.timers[domain], err = keyed.OpenTimers(ctx.State(), name, opstate.PackedKey)
			}
		}
		if err != nil {
			return err
		}
	}
	p.invoke = p.spec.Open(ctx)
	return p.OpenQueue(ctx, p.next)
}

// next starts the next call, if none is in flight: for the timers that are due, or else for rows. At the end of the
// input it fires the remaining timers in event time.
func (p *process) next() {
	for !p.Busy && !p.Stopped {
		switch {
		case p.firing && p.fireTimers(operators.EventTime, p.input.Time): // a call has started
		case p.firing: // all timers of the watermark have fired
			p.firing = false
			if !p.spec.OwnWatermarks {
				p.EmitWatermark(p.input)
			}
		case !p.Ending && p.fireTimers(operators.ProcessingTime, p.processingTime): // a call has started
		case p.TakeCall():
			if p.Call.N > 0 {
				p.callWithRows()
			} else {
				p.advanceWatermark()
			}
		case p.Ending && p.input.Time < flow.MaxTime: // all rows are done, so the final watermark comes
			p.input.Time, p.firing = flow.MaxTime, true
			if p.spec.Keyed {
				p.timersLeft = endTimerFactor*p.timers[operators.EventTime].Len() + endTimerSlack
			}
		default:
			p.scheduleWakeUp()
			return
		}
	}
}

// advanceWatermark takes the last watermark of the completed call, so that next fires its timers. Earlier watermarks
// are skipped: ending a call at each would make calls small.
func (p *process) advanceWatermark() {
	if len(p.CallMarks) == 0 {
		return
	}
	last := p.CallMarks[len(p.CallMarks)-1].Watermark
	if p.spec.OwnWatermarks && last.Idle != p.input.Idle { // the idleness of the input is still passed on
		p.own.Idle = last.Idle
		p.emitOwnWatermark()
	}
	p.input, p.firing = last, true
}

// callWithRows starts a call with the rows that TakeCall has taken.
func (p *process) callWithRows() {
	c := &p.current
	c.Rows = &p.Call
	c.RowKeys = rowdata.Resize(c.RowKeys, p.Call.N)
	c.Timers, p.callKeys = c.Timers[:0], p.callKeys[:0]
	if p.spec.Keyed {
		p.batchKeys.Find(p.key, &p.Call, p.spec.Keys, rowdata.RowsOf(&p.Call))
		p.callKeys = append(p.callKeys, p.batchKeys.Keys...)
		for i, k := range p.batchKeys.KeyOfRow {
			c.RowKeys[i] = int64(k)
		}
	}
	p.startCall(p.Call.N, func() {
		p.activeAt, p.own.Idle = p.Ctx.Clock.Now(), false
		p.advanceWatermark()
	})
}

// fireTimers starts a call with the timers that are due at now, and reports whether there were any.
func (p *process) fireTimers(domain operators.TimeDomain, now flow.Time) bool {
	if !p.spec.Keyed {
		return false
	}
	next, ok := p.timers[domain].Next()
	limitReached := now == flow.MaxTime && p.timersLeft <= 0
	if !ok || next > now || limitReached {
		return false
	}
	c := &p.current
	index := map[string]int{} // the position of each key in callKeys
	c.Rows, c.Timers, p.callKeys = nil, c.Timers[:0], p.callKeys[:0]
	for len(c.Timers) < p.callRows {
		t, ok := p.timers[domain].PopDue(now)
		if !ok {
			break
		}
		k, known := index[t.Key]
		if !known {
			k = len(p.callKeys)
			index[t.Key] = k
			p.callKeys = append(p.callKeys, t.Key)
		}
		c.Timers = append(c.Timers, opspec.ProcessTimer{Key: k, Time: t.Time, Domain: domain})
	}
	p.timersLeft -= len(c.Timers)
	p.startCall(len(c.Timers), func() {
		p.Ctx.Counters.Fired.Add(int64(len(c.Timers)))
		c.Timers = c.Timers[:0]
	})
	return true
}

// startCall adds the keys and their states to the current call, and starts it. done runs after the reply is applied.
func (p *process) startCall(items int, done func()) {
	c := &p.current
	c.Watermark, c.Now, c.States = p.input.Time, p.Ctx.Clock.Now(), c.States[:0]
	c.Keys.Columns = rowdata.Resize(c.Keys.Columns, len(p.key))
	rowdata.Reset(&c.Keys)
	for _, key := range p.callKeys {
		p.key.Unpack(key, c.Keys.Columns, c.Keys.N)
		c.Keys.N++
		c.States = append(c.States, "")
		if v := p.states.Find(key); v != nil {
			c.States[len(c.States)-1] = *v
		}
	}
	var reply *opspec.ProcessReply
	var err error
	p.StartCall(items, func() { reply, err = p.invoke(c) }, func() {
		if err != nil {
			p.Ctx.Fail(&operators.Failed{Err: err})
		}
		p.apply(reply)
		done()
	})
}

// apply updates state and timers from a reply, and emits its rows.
func (p *process) apply(r *opspec.ProcessReply) {
	for i, k := range r.Changed {
		if r.States[i] == "" {
			p.states.Remove(p.callKeys[k])
		} else {
			v, _ := p.states.GetOrCreate(p.callKeys[k])
			*v = strings.Clone(r.States[i]) // it must not keep the whole reply alive
		}
	}
	p.setTimers(r.Timers, asRequested)
	if p.spec.Keyed {
		p.Ctx.State().Trim() // keeps the state within its memory budget
	}
	for rows := range slices.Chunk(rowdata.RowsOf(&r.Rows), column.BatchRows) {
		var part column.Batch
		rowdata.CopyRows(&part, &r.Rows, p.out.Form, rows)
		p.Ctx.NoteRowBytes(part.TextBytesPerRow())
		p.emit(&part)
	}
	if r.Watermark > p.own.Time { // the function's watermark is emitted periodically, not after each call
		p.own.Time = r.Watermark
		p.sendAt = min(p.sendAt, p.Ctx.Clock.Now().Add(exec.WatermarkInterval))
	}
	p.scheduleWakeUp()
}

// Values of the parameter remove of setTimers.
const asRequested, deleteAll = false, true

// setTimers registers or deletes timers of the current call's keys. With remove, it deletes all of them.
func (p *process) setTimers(timers []opspec.ProcessTimer, remove bool) {
	for _, t := range timers {
		if key := p.callKeys[t.Key]; t.Delete || remove {
			p.timers[t.Domain].Delete(t.Time, flow.HashString(key), key, struct{}{})
		} else {
			p.timers[t.Domain].Register(t.Time, flow.HashString(key), strings.Clone(key), struct{}{})
		}
	}
}

// idleAt is when the subtask becomes idle without another row.
func (p *process) idleAt() flow.Time {
	if p.spec.Idleness == 0 || p.own.Idle || p.Busy {
		return flow.MaxTime
	}
	return p.activeAt.Add(flow.Duration(p.spec.Idleness))
}

// scheduleWakeUp asks for a call of ProcessingTime at the next timer that is not due yet, or when a watermark or
// idleness is due.
func (p *process) scheduleWakeUp() {
	at := min(p.sendAt, p.idleAt())
	if p.spec.Keyed {
		if next, ok := p.timers[operators.ProcessingTime].Next(); ok && next > p.processingTime {
			at = min(at, next)
		}
	}
	if at < flow.MaxTime && !p.Ending {
		p.Ctx.Task.WakeAt(at)
	}
}

// emitOwnWatermark emits the function's watermark, if it has changed.
func (p *process) emitOwnWatermark() {
	p.sendAt = flow.MaxTime
	if p.own != p.sent {
		p.sent = p.own
		p.EmitWatermark(p.own)
	}
}

// ProcessingTime implements operators.Operator.
func (p *process) ProcessingTime(now flow.Time) bool {
	if p.Stopped {
		return true
	}
	idle := now >= p.idleAt()
	p.processingTime = now
	p.own.Idle = p.own.Idle || idle
	if idle || now >= p.sendAt {
		p.emitOwnWatermark()
	}
	p.next()
	return true
}

// Watermark is called for the end of the input, which waits for all rows and all timers in event time.
func (p *process) Watermark(flow.Watermark) bool {
	p.Ending = true
	p.next()
	return !p.Busy
}

// Finish implements operators.Operator. As in Flink, timers in processing time are dropped.
func (p *process) Finish() bool {
	if p.spec.Keyed {
		if n := p.timers[operators.EventTime].Len() + p.timers[operators.ProcessingTime].Len(); n > 0 {
			p.Ctx.Counters.Unfired.Add(int64(n))
			p.Ctx.Log.Info("the input has ended: pending timers are dropped", "operator", p.Ctx.Name, "number", n)
		}
	}
	return true
}

// Snapshot implements operators.Operator.
func (p *process) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	if err := p.Queue.Snapshot(s, b); err != nil {
		return err
	}
	// The timers of the call in flight were removed from the state, but their effects are not applied yet. Put them back
	// for the duration of the snapshot, so that they fire again after a restore.
	p.setTimers(p.current.Timers, asRequested)
	defer p.setTimers(p.current.Timers, deleteAll)
	return p.Ctx.State().Snapshot(s)
}
