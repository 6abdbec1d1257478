package operators

import (
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/timeservice"
)

// paneWindow is the window operator for sessions and for every trigger that is not the default: each window of each key
// has a pane of its own, with its accumulator and what the trigger remembers. A key's panes are a list sorted by
// time; a table finds the list by the key.
//
// Panes end by a cleanup timer at MaxTimestamp + allowed lateness, at which the trigger is called too, as is the way of
// Flink. Sessions with the default trigger (trigger == nil) do without timers: see keyed.Panes.EndDue.
type paneWindow[K comparable] struct {
	windowCore
	typ     codec.Key[K]
	trigger timedTrigger // nil for the default
	// onRecord is the trigger's, and gap that of sessions, otherwise nil. v is a *T.
	onRecord func(v unsafe.Pointer, t flow.Time, w Window, c *TriggerContext) Action
	gap      func(v unsafe.Pointer) flow.Time
	tooLate  func(v unsafe.Pointer, t flow.Time)

	grid  grid // of Tumbling and Sliding
	panes keyed.Panes[K, Window]

	// The current window, for the timers its trigger asks for.
	inHand  *pane[K]
	trigCtx TriggerContext

	windows []Window       // scratch of one record
	merged  []TriggerState // scratch of one merge
	key     K              // of a record that goes alone
	// Scratch of one batch.
	keys   []K
	hashes []uint64
	empty  []int // records whose key is new and got no pane
}

// timedTrigger is what a Trigger does without seeing a record.
type timedTrigger interface {
	OnEventTime(t flow.Time, w Window, c *TriggerContext) Action
	OnProcessingTime(t flow.Time, w Window, c *TriggerContext) Action
	OnMerge(w Window, merged []TriggerState, c *TriggerContext)
	OnClear(w Window, c *TriggerContext)
}

// pane is one window of one key.
type pane[K comparable] = keyed.Pane[K, Window]

// openPanes fills in what a paneWindow has to know of records.
func (f *windowAdapter[K, T, A, O]) openPanes() {
	p := f.panes
	if trigger := f.spec.Trigger; trigger != nil {
		p.trigger = trigger
		p.onRecord = func(v unsafe.Pointer, t flow.Time, w Window, c *TriggerContext) Action {
			return trigger.OnRecord((*T)(v), t, w, c)
		}
	}
	if a, ok := f.spec.Assigner.(SessionBy[T]); ok {
		p.gap = func(v unsafe.Pointer) flow.Time { return a.Gap((*T)(v)) }
	}
	p.tooLate = func(v unsafe.Pointer, t flow.Time) { f.lateNext((*T)(v), t) }
	f.in.Record = func(v *T, t flow.Time) {
		p.key = f.spec.Key(v)
		p.record(unsafe.Pointer(v), t)
	}
	f.in.Gather = true
	f.in.Many = func(values []T, times []flow.Time) {
		p.keys = p.keys[:0]
		for i := range values {
			p.keys = append(p.keys, f.spec.Key(&values[i]))
		}
		p.batch(unsafe.Pointer(unsafe.SliceData(values)), unsafe.Sizeof(*new(T)), times)
	}
}

// Open implements Operator.
func (p *paneWindow[K]) Open(ctx *Context) error {
	if err := p.open(ctx); err != nil {
		return err
	}
	p.grid = gridOf(p.assigner)
	if a, ok := p.assigner.(Session); ok {
		p.gap = func(unsafe.Pointer) flow.Time { return a.Gap }
	}
	p.trigCtx = TriggerContext{ByEvent: p.event, timers: p}
	err := p.panes.Open(ctx.State(), keyed.PanesSpec[K]{
		Key: p.typ, Acc: p.acc, EventTime: p.event, Lateness: p.late, Triggers: p.trigger != nil, Gap: p.usualGap(), Watermark: &p.watermark,
	})
	if err != nil {
		return err
	}
	p.wakeNext()
	return nil
}

// Snapshot implements Operator.
func (p *paneWindow[K]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return p.ctx.State().Snapshot(s)
}

// now is where the time stands that the windows go by.
func (p *paneWindow[K]) now() flow.Time {
	if p.event {
		return p.watermark
	}
	return p.clock
}

// isLate reports whether w was forgotten already. Windows over processing time never are.
func (p *paneWindow[K]) isLate(w Window) bool { return p.event && p.panes.Cleanup(w) <= p.watermark }

// record takes one record, for what hands them on one by one. Its key is in p.key.
func (p *paneWindow[K]) record(v unsafe.Pointer, t flow.Time) {
	p.tick()
	hash := p.typ.Hash(&p.key)
	head := p.panes.Head(hash, &p.key)
	p.take(head, &p.key, hash, v, t)
	if *head == 0 {
		p.panes.Forget(hash, &p.key)
	}
	p.endRecords()
}

// batch takes many, of size bytes each: the keys, which are in p.keys, are looked up together.
func (p *paneWindow[K]) batch(values unsafe.Pointer, size uintptr, times []flow.Time) {
	p.tick()
	p.hashes = grown(p.hashes, len(times))
	p.typ.HashAll(p.keys, p.hashes)
	heads := p.panes.Heads(p.hashes, p.keys)
	p.empty = p.empty[:0]
	for i, t := range times {
		p.take(heads[i], &p.keys[i], p.hashes[i], unsafe.Add(values, uintptr(i)*size), t)
		if *heads[i] == 0 {
			p.empty = append(p.empty, i)
		}
	}
	for _, i := range p.empty {
		p.panes.Forget(p.hashes[i], &p.keys[i]) // unless a later record of the batch has given it a pane
	}
	p.endRecords()
}

// drop counts a record that is too late for all its windows.
func (p *paneWindow[K]) drop(v unsafe.Pointer, t flow.Time) {
	p.ctx.Counters.LateDropped.Add(1)
	p.tooLate(v, t)
}

func (p *paneWindow[K]) endRecords() {
	p.endTurn()
	p.wakeNext()
}

// take adds one record to all its windows. head is where the key's list begins.
func (p *paneWindow[K]) take(head *int32, key *K, hash uint64, v unsafe.Pointer, t flow.Time) {
	at := t
	if !p.event {
		at = p.clock
	} else if t == flow.MinTime {
		p.timeless()
		return
	}
	switch {
	case p.gap != nil:
		gap := p.gap(v)
		if gap <= 0 {
			p.badGap(gap)
			return
		}
		i := p.session(head, key, hash, Window{at, at.Add(gap)})
		if i == 0 {
			p.drop(v, t)
			return
		}
		p.add(i, v, t)
	case p.grid.size == 0: // Global
		p.add(p.panes.Upsert(head, key, hash, Window{flow.MinTime, flow.MaxTime}), v, t)
	default:
		p.windows = p.grid.assign(at, p.windows[:0])
		taken := false
		for _, w := range p.windows {
			if !p.isLate(w) {
				taken = true
				p.add(p.panes.Upsert(head, key, hash, w), v, t)
			}
		}
		if !taken && p.event && t.Add(p.late) <= p.watermark {
			p.drop(v, t)
		}
	}
}

// add puts a record into pane i and asks the trigger.
func (p *paneWindow[K]) add(i int32, v unsafe.Pointer, t flow.Time) {
	e := p.panes.Own(i)
	if e.Flags&keyed.PaneHas == 0 {
		p.folds.fresh(e.Acc())
		e.Flags |= keyed.PaneHas
	}
	p.folds.add(e.Acc(), v)
	if p.trigger != nil {
		p.act(e, p.onRecord(v, t, e.Win, p.context(i, e)), true, p.now())
		return
	}
	if p.event && e.Win.MaxTimestamp() <= p.watermark {
		p.fire(e, true, p.watermark) // its note goes on to the cleanup by itself
	}
}

// context makes e, which is pane i and to be written, the current window.
func (p *paneWindow[K]) context(i int32, e *pane[K]) *TriggerContext {
	p.inHand = e
	p.trigCtx.State, p.trigCtx.Watermark, p.trigCtx.Now = (*TriggerState)(p.panes.State(i)), p.watermark, p.clock
	return &p.trigCtx
}

// registerTimer implements triggerTimers.
func (p *paneWindow[K]) registerTimer(event bool, t flow.Time) {
	p.panes.Timers(event).Register(t, p.inHand.Hash, p.inHand.Key, p.inHand.Win)
}

// deleteTimer implements triggerTimers. The cleanup timer is not the trigger's to delete.
func (p *paneWindow[K]) deleteTimer(event bool, t flow.Time) {
	if event == p.event && t == p.panes.Cleanup(p.inHand.Win) {
		return
	}
	p.panes.Timers(event).Delete(t, p.inHand.Hash, p.inHand.Key, p.inHand.Win)
}

// act does what a trigger has decided, because of a record or a timer at the time at.
func (p *paneWindow[K]) act(e *pane[K], a Action, byRecord bool, at flow.Time) {
	if a&Fire != 0 && e.Flags&keyed.PaneHas != 0 {
		p.fire(e, byRecord, at)
	}
	if a&Purge != 0 {
		p.acc.Clear(e.Acc())
		e.Flags &^= keyed.PaneHas
	}
}

// fire emits the result of a pane, because of a record or a timer at the time at.
func (p *paneWindow[K]) fire(e *pane[K], byRecord bool, at flow.Time) {
	timing := Early
	if e.Win.MaxTimestamp() <= at {
		timing = Late
		if !byRecord && (p.trigger == nil || e.Flags&keyed.PanePassed == 0) {
			timing = OnTime
		}
		e.Flags |= keyed.PanePassed
	}
	n := e.Flags.Firings()
	e.Flags = e.Flags.WithFirings(n + 1)
	p.emit(unsafe.Pointer(&e.Key), e.Win, e.Acc(), Pane{timing, n})
}

// Watermark implements Operator.
func (p *paneWindow[K]) Watermark(w flow.Watermark) bool {
	p.watermark = max(p.watermark, w.Time)
	if p.trigger == nil {
		return !p.event || p.endSessions(p.watermark)
	}
	if next, ok := p.panes.EventTimers.Next(); !ok || next > p.watermark {
		return true
	}
	p.tick()
	return p.popDue(true, p.watermark)
}

// ProcessingTime implements Operator.
func (p *paneWindow[K]) ProcessingTime(now flow.Time) bool {
	p.clock = max(p.clock, now)
	p.wakeAt = flow.MaxTime
	if p.trigger != nil {
		return p.popDue(false, p.clock)
	}
	if p.event || !p.endSessions(p.clock) {
		return p.event
	}
	p.wakeNext()
	return true
}

// Finish implements Operator. What is open over processing time is dropped.
func (p *paneWindow[K]) Finish() bool {
	p.ctx.unfired(p.panes.EventTimers.Abandoned(), endlessTimers)
	if _, global := p.assigner.(Global); p.event || global {
		return true
	}
	p.dropped(p.panes.Clear())
	return true
}

// popDue handles the timers that are due, for one turn.
func (p *paneWindow[K]) popDue(event bool, now flow.Time) (done bool) {
	p.startTurn()
	timers := p.panes.Timers(event)
	done = true
	for {
		t, ok := popDue(timers, event, now)
		if !ok {
			break
		}
		p.dueTrigger(event, t)
		if p.pause() {
			next, ok := timers.Next()
			done = !ok || next > now
			break
		}
	}
	p.endTurn()
	if done {
		p.wakeNext()
	}
	return done
}

// popDue is the next timer that is due.
func popDue[K comparable](timers *timeservice.Timers[K, Window], event bool, now flow.Time) (timeservice.Timer[K, Window], bool) {
	if event && now == flow.MaxTime {
		return timers.PopLast()
	}
	return timers.PopDue(now)
}

// wakeNext asks to be called for the next timer over processing time.
func (p *paneWindow[K]) wakeNext() {
	if p.trigger == nil {
		if p.event {
			return
		}
		if at, ok := p.panes.NextDue(); ok {
			p.wake(at)
		}
		return
	}
	if next, ok := p.panes.ClockTimers.Next(); ok {
		p.wake(next)
	}
}

// dueTrigger handles a timer of a window with a trigger.
func (p *paneWindow[K]) dueTrigger(event bool, t timeservice.Timer[K, Window]) {
	i := p.panes.Find(t.Hash, &t.Key, t.NS)
	if i == 0 {
		return // the window is no more
	}
	e := p.panes.Own(i)
	c := p.context(i, e)
	var a Action
	if event {
		a = p.trigger.OnEventTime(t.Time, e.Win, c)
	} else {
		a = p.trigger.OnProcessingTime(t.Time, e.Win, c)
	}
	at := t.Time
	if event != p.event {
		at = p.now()
	}
	p.act(e, a, false, at)
	if event == p.event && t.Time == p.panes.Cleanup(e.Win) {
		p.trigger.OnClear(e.Win, p.context(i, e))
		p.panes.Remove(t.Hash, &t.Key, i)
	}
}
