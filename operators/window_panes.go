package operators

import (
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// paneWindow is the window operator for sessions and for every trigger that is not the default: each window of each key
// has a pane of its own, with its accumulator and what the trigger remembers. A key's panes are a list sorted by
// time; a table finds the list by the key.
//
// Panes end by a cleanup timer at MaxTimestamp + allowed lateness, at which the trigger is called too, as is the way of
// Flink. Sessions with the default trigger (trigger == nil) do without timers: each stands in a calendar once, and is moved on
// when that time has come and the session has grown. So a record which only extends its session touches no more than that.
type paneWindow[K comparable] struct {
	windowCore
	typ     codec.Key[K]
	trigger timedTrigger // nil for the default
	// onRecord is the trigger's, and gap that of sessions, otherwise nil. v is a *T.
	onRecord func(v unsafe.Pointer, t flow.Time, w Window, c *TriggerContext) Action
	gap      func(v unsafe.Pointer) flow.Time
	tooLate  func(v unsafe.Pointer, t flow.Time)

	grid  grid                   // of Tumbling and Sliding
	heads *state.Table[K, int32] // the first pane of each key
	panes paneSlab[K]
	// Timers over event time and processing time, by window.
	eventTimers, clockTimers *timeservice.Timers[K, Window]
	// With the default trigger instead: when sessions have to be looked at, and what is left of those taken out for that.
	ends calendar
	due  []note
	left []note
	// Keys that memory has no room for; nil without a disk. accBytes is about what an accumulator refers to.
	away     *awayPanes[K]
	accBytes int64

	// The current window, for the timers its trigger asks for.
	inHand  *pane[K]
	trigCtx TriggerContext

	windows []Window       // scratch of one record
	merged  []TriggerState // scratch of one merge
	key     K              // of a record that goes alone
	// Scratch of one batch.
	keys   []K
	hashes []uint64
	lists  []*int32
	first  []int32 // panes
	empty  []int   // records whose key is new and got no pane
}

// timedTrigger is what a Trigger does without seeing a record.
type timedTrigger interface {
	OnEventTime(t flow.Time, w Window, c *TriggerContext) Action
	OnProcessingTime(t flow.Time, w Window, c *TriggerContext) Action
	OnMerge(w Window, merged []TriggerState, c *TriggerContext)
	OnClear(w Window, c *TriggerContext)
}

// pane is one window of one key. Its accumulator lies behind it: with a key of one word and a small accumulator both are one line of
// the cache.
type pane[K comparable] struct {
	key   K
	hash  uint64
	win   Window
	due   flow.Time // of its note in the calendar; other notes for it are void
	next  int32     // of the same key, later; of the free list
	flags paneFlags
}

// paneFlags are the flags of a pane and, above them, how often it has fired.
type paneFlags uint32

const (
	paneLive   paneFlags = 1 << iota // not in the free list
	paneHas                          // acc has something
	panePassed                       // fired at its end; for sessions of the default trigger: not to fire again without a record
	paneFired                        // one firing

	// maxFirings is what firings are counted to.
	maxFirings = 1<<29 - 1
)

func (f paneFlags) firings() int { return int(f / paneFired) }

// fired is f after n firings.
func (f paneFlags) fired(n int) paneFlags {
	return f%paneFired + paneFlags(min(n, maxFirings))*paneFired
}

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
	byWindow := func(a, b *Window) int { return compareWindows(*a, *b) }
	p.eventTimers = timeservice.NewTimers(p.typ.Compare, byWindow)
	p.clockTimers = timeservice.NewTimers(p.typ.Compare, byWindow)
	p.clearPanes()
	p.openAway()
	p.trigCtx = TriggerContext{ByEvent: p.event, timers: p}
	if err := p.restore(); err != nil {
		return err
	}
	p.wakeNext()
	return nil
}

// clear makes all there is about keys empty.
func (p *paneWindow[K]) clear() {
	p.clearPanes()
	if p.away != nil {
		p.away.lists.Reset()
		p.away.ends.Clear()
	}
	p.eventTimers.Clear()
	p.clockTimers.Clear()
}

// clearPanes makes empty what there is in memory but for timers.
func (p *paneWindow[K]) clearPanes() {
	p.heads, p.panes = state.NewTable(p.typ, codec.MustFor[int32]()), newPaneSlab[K](p.acc, p.trigger != nil)
	p.ends, p.left = newCalendar(p.usualGap()), nil
}

// cleanup is when w is forgotten.
func (p *paneWindow[K]) cleanup(w Window) flow.Time { return w.MaxTimestamp().Add(p.late) }

// now is where the time stands that the windows go by.
func (p *paneWindow[K]) now() flow.Time {
	if p.event {
		return p.watermark
	}
	return p.clock
}

// isLate reports whether w was forgotten already. Windows over processing time never are.
func (p *paneWindow[K]) isLate(w Window) bool { return p.event && p.cleanup(w) <= p.watermark }

// record takes one record, for what hands them on one by one. Its key is in p.key.
func (p *paneWindow[K]) record(v unsafe.Pointer, t flow.Time) {
	p.tick()
	p.away.asked(1)
	hash := p.typ.Hash(&p.key)
	head, fresh := p.heads.Upsert(hash, &p.key)
	if fresh {
		p.bring(head, &p.key, hash)
	}
	p.take(head, &p.key, hash, v, t)
	if *head == 0 {
		p.heads.Delete(hash, &p.key)
	}
	p.endRecords()
}

// batch takes many, of size bytes each: the keys, which are in p.keys, are looked up together.
func (p *paneWindow[K]) batch(values unsafe.Pointer, size uintptr, times []flow.Time) {
	p.tick()
	n := len(times)
	p.away.asked(n)
	p.hashes, p.lists = grown(p.hashes, n), grown(p.lists, n)
	p.typ.HashAll(p.keys, p.hashes)
	for _, i := range p.heads.UpsertBatch(p.hashes, p.keys, p.lists) {
		p.bring(p.lists[i], &p.keys[i], p.hashes[i])
	}
	first := grown(p.first, n)
	for i, head := range p.lists {
		first[i] = *head
	}
	p.first = first
	p.panes.fetch(first)
	p.empty = p.empty[:0]
	for i, t := range times {
		p.take(p.lists[i], &p.keys[i], p.hashes[i], unsafe.Add(values, uintptr(i)*size), t)
		if *p.lists[i] == 0 {
			p.empty = append(p.empty, i)
		}
	}
	for _, i := range p.empty {
		// A later record of the batch may have brought the key to life.
		if head := p.heads.Get(p.hashes[i], &p.keys[i]); head != nil && *head == 0 {
			p.heads.Delete(p.hashes[i], &p.keys[i])
		}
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
		p.add(p.pane(head, key, hash, Window{flow.MinTime, flow.MaxTime}), v, t)
	default:
		p.windows = p.grid.assign(at, p.windows[:0])
		taken := false
		for _, w := range p.windows {
			if !p.isLate(w) {
				taken = true
				p.add(p.pane(head, key, hash, w), v, t)
			}
		}
		if !taken && p.event && t.Add(p.late) <= p.watermark {
			p.drop(v, t)
		}
	}
}

// pane finds or makes the pane of w.
func (p *paneWindow[K]) pane(head *int32, key *K, hash uint64, w Window) int32 {
	before, i := int32(0), *head
	for i != 0 {
		e := p.panes.at(i)
		c := compareWindows(e.win, w)
		if c == 0 {
			return i
		}
		if c > 0 {
			break
		}
		before, i = i, e.next
	}
	return p.insertBehind(before, head, key, hash, w)
}

// insertBehind makes a pane behind pane before, or at the head of its key's list for 0.
func (p *paneWindow[K]) insertBehind(before int32, head *int32, key *K, hash uint64, w Window) int32 {
	if before == 0 {
		return p.insert(head, key, hash, w)
	}
	return p.insert(&p.panes.own(before).next, key, hash, w)
}

// insert makes a pane at link.
func (p *paneWindow[K]) insert(link *int32, key *K, hash uint64, w Window) int32 {
	i := p.panes.take()
	e := p.panes.own(i)
	*e = pane[K]{key: *key, hash: hash, win: w, next: *link, flags: paneLive}
	*link = i
	if p.trigger == nil {
		p.note(e, i, w.MaxTimestamp())
	} else if at := p.cleanup(w); at < flow.MaxTime-1 {
		p.timersOf(p.event).Register(at, hash, *key, w)
	}
	return i
}

func (p *paneWindow[K]) timersOf(event bool) *timeservice.Timers[K, Window] {
	if event {
		return p.eventTimers
	}
	return p.clockTimers
}

// add puts a record into pane i and asks the trigger.
func (p *paneWindow[K]) add(i int32, v unsafe.Pointer, t flow.Time) {
	e := p.panes.own(i)
	if e.flags&paneHas == 0 {
		p.folds.fresh(e.acc())
		e.flags |= paneHas
	}
	p.folds.add(e.acc(), v)
	if p.trigger != nil {
		p.act(e, p.onRecord(v, t, e.win, p.context(i, e)), true, p.now())
		return
	}
	if p.event && e.win.MaxTimestamp() <= p.watermark {
		p.fire(e, true, p.watermark) // its note goes on to the cleanup by itself
	}
}

// context makes e, which is pane i and to be written, the current window.
func (p *paneWindow[K]) context(i int32, e *pane[K]) *TriggerContext {
	p.inHand = e
	p.trigCtx.State, p.trigCtx.Watermark, p.trigCtx.Now = p.panes.state(i), p.watermark, p.clock
	return &p.trigCtx
}

// registerTimer implements triggerTimers.
func (p *paneWindow[K]) registerTimer(event bool, t flow.Time) {
	p.timersOf(event).Register(t, p.inHand.hash, p.inHand.key, p.inHand.win)
}

// deleteTimer implements triggerTimers. The cleanup timer is not the trigger's to delete.
func (p *paneWindow[K]) deleteTimer(event bool, t flow.Time) {
	if event == p.event && t == p.cleanup(p.inHand.win) {
		return
	}
	p.timersOf(event).Delete(t, p.inHand.hash, p.inHand.key, p.inHand.win)
}

// act does what a trigger has decided, because of a record or a timer at the time at.
func (p *paneWindow[K]) act(e *pane[K], a Action, byRecord bool, at flow.Time) {
	if a&Fire != 0 && e.flags&paneHas != 0 {
		p.fire(e, byRecord, at)
	}
	if a&Purge != 0 {
		p.acc.Clear(e.acc())
		e.flags &^= paneHas
	}
}

// fire emits the result of a pane, because of a record or a timer at the time at.
func (p *paneWindow[K]) fire(e *pane[K], byRecord bool, at flow.Time) {
	timing := Early
	if e.win.MaxTimestamp() <= at {
		timing = Late
		if !byRecord && (p.trigger == nil || e.flags&panePassed == 0) {
			timing = OnTime
		}
		e.flags |= panePassed
	}
	n := e.flags.firings()
	e.flags = e.flags.fired(n + 1)
	p.emit(unsafe.Pointer(&e.key), e.win, e.acc(), Pane{timing, n})
}

// remove takes pane i out of its key's list, which begins at head. key may be the pane's own.
func (p *paneWindow[K]) remove(head *int32, key *K, hash uint64, i int32) {
	next := p.panes.at(i).next
	switch before := *head; {
	case before == i && next == 0:
		p.heads.Delete(hash, key)
	case before == i:
		*head = next
	default:
		for p.panes.at(before).next != i {
			before = p.panes.at(before).next
		}
		p.panes.own(before).next = next
	}
	p.panes.release(i)
}

// Watermark implements Operator.
func (p *paneWindow[K]) Watermark(w flow.Watermark) bool {
	p.watermark = max(p.watermark, w.Time)
	if p.trigger == nil {
		return !p.event || p.endAll(p.watermark)
	}
	if next, ok := p.eventTimers.Next(); !ok || next > p.watermark {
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
	if p.event || !p.endAll(p.clock) {
		return p.event
	}
	p.wakeNext()
	return true
}

// Finish implements Operator. What is open over processing time is dropped.
func (p *paneWindow[K]) Finish() bool {
	p.ctx.unfired(p.eventTimers.Abandoned(), endlessTimers)
	if _, global := p.assigner.(Global); p.event || global {
		return true
	}
	open := p.unfiredAway()
	p.panes.each(func(_ int32, e *pane[K]) { open += e.unfired() })
	p.dropped(open)
	p.clear()
	return true
}

// popDue handles the timers that are due, for one turn.
func (p *paneWindow[K]) popDue(event bool, now flow.Time) (done bool) {
	p.startTurn()
	timers := p.timersOf(event)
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
		if at, ok := p.ends.next(); ok && !p.event {
			p.wake(at)
		}
		if p.away != nil && !p.event {
			if at, ok := p.away.ends.Next(); ok {
				p.wake(at)
			}
		}
		return
	}
	if next, ok := p.clockTimers.Next(); ok {
		p.wake(next)
	}
}

// dueTrigger handles a timer of a window with a trigger.
func (p *paneWindow[K]) dueTrigger(event bool, t timeservice.Timer[K, Window]) {
	i := p.find(&t.Key, t.Hash, t.NS)
	if i == 0 {
		return // the window is no more
	}
	e := p.panes.own(i)
	c := p.context(i, e)
	var a Action
	if event {
		a = p.trigger.OnEventTime(t.Time, e.win, c)
	} else {
		a = p.trigger.OnProcessingTime(t.Time, e.win, c)
	}
	at := t.Time
	if event != p.event {
		at = p.now()
	}
	p.act(e, a, false, at)
	if event == p.event && t.Time == p.cleanup(e.win) {
		p.trigger.OnClear(e.win, p.context(i, e))
		head, _ := p.heads.Upsert(t.Hash, &t.Key)
		p.remove(head, &t.Key, t.Hash, i)
	}
}

// find is the pane of a key's window, or 0.
func (p *paneWindow[K]) find(key *K, hash uint64, w Window) int32 {
	head := p.heads.Get(hash, key)
	if head == nil && p.away != nil {
		head, _ = p.heads.Upsert(hash, key)
		if p.bring(head, key, hash); *head == 0 {
			p.heads.Delete(hash, key)
			return 0
		}
	}
	if head == nil {
		return 0
	}
	for i := *head; i != 0; {
		e := p.panes.at(i)
		if e.win == w {
			return i
		}
		i = e.next
	}
	return 0
}
