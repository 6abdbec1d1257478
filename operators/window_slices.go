package operators

import (
	"sort"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// sliceWindow is the window operator for tumbling and sliding windows with the default trigger.
//
// Windows that overlap share what they have in common: time is cut into slices at every edge of a window (grid), a record
// is added to the one slice that its time lies in, and a window is the merge of its slices. A slice is one table for all
// keys of the subtask, so a window's end is one event and not one timer per key, and what is over is reset as a whole and
// used again for a slice to come.
//
// A window of one slice (tumbling) fires by a scan of its table. Within a memory budget, a window of many is merged anew when it fires
// (window_by_group.go). Otherwise it keeps a running aggregate over the
// slices that are in the window next to fire; when a window fires, the slices that are new to it enter, and behind it those
// leave that are not in the next (window_sliding.go says how). So a record costs one update, however many windows it is in, and
// a slice costs its number of keys, twice.
//
// Late records. A record goes to its slice as long as any window that has the slice is remembered. If windows that have
// it have fired, they fire again at once for the record's key, merged anew from the slices; and if the slice is in the
// running aggregate, the record is added there too.
//
// Windows by their MaxTimestamp, as event time goes on:
//
//	forgotten │ fired, but late records still correct them │ firing now │ to fire
//	          └ watermark less the allowed lateness        └ firedUpTo  └ nextEnd   ──→ time
type sliceWindow struct {
	windowCore
	grid grid
	keys *state.KeyLayout
	// live are the slices that some remembered window has, by time. cur is the one the last record went to.
	live   []*timeSlice
	cur    *timeSlice
	tables keyed.Slices
	// firedUpTo: all windows with a MaxTimestamp up to here have fired. nextEnd is the MaxTimestamp of the first to fire of the
	// others, flow.MaxTime when there is none.
	firedUpTo, nextEnd flow.Time
	// After a restore more windows may have fired for some key groups, whose subtasks had seen another time: firedByGroup has a firedUpTo
	// for each key group, and maxFiredByGroup is the largest of them.
	firedByGroup    []flow.Time
	maxFiredByGroup flow.Time

	run      slidingAggregate // nil when a window is one slice, or state has a memory budget
	underway struct {         // the firing that is under way
		step fireStep
		win  Window
		pos  int // in the table being scanned, when run is nil
	}
	// What run has is the slices from covered.Start to covered.End. One that comes to be between those has a window still
	// to fire: the first window that begins at covered.Start or after has a slice there already.
	covered Window
	scratch unsafe.Pointer // an accumulator

	// Scratch of one batch.
	chain  []int32 // for each record, the next of the same slice
	picked []int32
	used   []*timeSlice
}

// timeSlice is the accumulators of all keys over one span of time.
type timeSlice struct {
	Window
	table *state.RawTable
	// first and last are the MaxTimestamps of the first and the last window that have the slice.
	first, last flow.Time
	plain       bool            // no window that has it has fired: records need only be added
	in          bool            // is in the running aggregate
	undo        *state.RawTable // of undone
	head, tail  int32           // the records of the current batch that belong to it
}

// fireStep is how far the firing of a window has come.
type fireStep uint8

const (
	fireIdle     fireStep = iota
	fireMakeRoom          // slices before the window leave the running aggregate
	fireEnter             // slices of the window enter it
	fireEmit              // results are emitted
	fireLeave             // slices that are not in the next window leave
)

// Open implements Operator.
func (p *sliceWindow) Open(ctx *Context) error {
	if err := p.open(ctx); err != nil {
		return err
	}
	p.grid, p.scratch = gridOf(p.assigner), p.acc.New()
	p.startOver()
	p.firedUpTo, p.nextEnd, p.maxFiredByGroup = flow.MinTime, flow.MaxTime, flow.MinTime
	if err := p.restore(); err != nil {
		return err
	}
	if p.event {
		p.firedUpTo = p.watermark
	}
	p.settle()
	p.wakeNext()
	return nil
}

// startOver makes the running aggregate empty.
func (p *sliceWindow) startOver() {
	if !p.single() && !p.ctx.State().Budgeted() {
		p.run = newRunning(&p.folds, p.acc, p.keys)
	}
	p.covered = Window{flow.MinTime, flow.MinTime}
	p.underway.step, p.underway.pos = fireIdle, 0
}

// single reports whether a window is one slice.
func (p *sliceWindow) single() bool { return p.grid.size <= p.grid.slide }

// sliceOf is the slice of all of a batch's records, or nil if they are not of one.
func (p *sliceWindow) sliceOf(times []flow.Time) *timeSlice {
	if !p.event {
		return p.sliceNow()
	}
	if len(times) == 0 {
		return nil
	}
	s := p.cur
	if t := times[0]; s == nil || !s.Contains(t) {
		s = p.search(t)
		if s == nil && t != flow.MinTime {
			s = p.newSlice(t)
		}
	}
	if s == nil {
		return nil
	}
	p.cur = s
	start, span := s.Start, uint64(s.End-s.Start)
	for _, t := range times {
		if uint64(t-start) >= span { // not start ≤ time < End
			return nil
		}
	}
	return s
}

// sort groups a batch's records by slice, for pick, and returns the slices. Records that need more than an add go to alone: their
// window has fired, or they are too late and have no slice.
func (p *sliceWindow) sort(times []flow.Time, alone func(s *timeSlice, i int)) []*timeSlice {
	p.chain = grown(p.chain, len(times))
	p.used = p.used[:0]
	s := p.cur
	for i, t := range times {
		if p.event && (s == nil || t < s.Start || t >= s.End) {
			var late bool
			if s, late = p.find(t); late {
				alone(nil, i)
			}
		}
		if s == nil {
			continue
		}
		if !s.plain {
			alone(s, i)
			continue
		}
		p.chain[i] = -1
		if s.head < 0 {
			s.head = int32(i)
			p.used = append(p.used, s)
		} else {
			p.chain[s.tail] = int32(i)
		}
		s.tail = int32(i)
	}
	p.cur = s
	return p.used
}

// pick lists the records of s that sort has found, in order.
func (p *sliceWindow) pick(s *timeSlice) []int32 {
	p.picked = p.picked[:0]
	for i := s.head; i >= 0; i = p.chain[i] {
		p.picked = append(p.picked, i)
	}
	s.head = -1
	return p.picked
}

// at is the slice for one record. Without one it is too late, or else in no window.
func (p *sliceWindow) at(t flow.Time) (s *timeSlice, late bool) {
	if !p.event {
		return p.sliceNow(), false
	}
	if s = p.cur; s == nil || t < s.Start || t >= s.End {
		s, late = p.find(t)
		p.cur = s
	}
	return s, late
}

// endRecords ends what began with records coming in.
func (p *sliceWindow) endRecords() {
	p.endTurn()
	p.wakeNext()
}

// addOne adds one record to s and to everything that has s already.
func (p *sliceWindow) addOne(s *timeSlice, hash uint64, key, v unsafe.Pointer) {
	acc, fresh := s.table.Upsert(hash, key)
	if fresh {
		p.folds.fresh(acc)
	}
	p.folds.add(acc, v)
	if s.plain {
		return
	}
	if s.in {
		p.run.late(s, fresh, hash, key, v)
	}
	if p.late > 0 {
		p.fireAgain(s, fresh, hash, key)
	}
}

// fireAgain fires for one key those windows of s that have fired and are remembered. fresh: the key is new in s.
func (p *sliceWindow) fireAgain(s *timeSlice, fresh bool, hash uint64, key unsafe.Pointer) {
	at := s.first
	if forgotten := p.watermark.Add(-p.late); at <= forgotten {
		at = p.grid.skip(at, forgotten)
	}
	for ; at <= min(p.watermark, s.last); at += p.grid.slide {
		w := Window{at + 1 - p.grid.size, at + 1}
		known := !fresh
		acc := p.scratch
		if p.single() {
			acc = s.table.Get(hash, key)
		} else {
			p.folds.fresh(acc)
			for i := p.indexOf(w.Start); i < len(p.live) && p.live[i].End <= w.End; i++ {
				if a := p.live[i].table.Get(hash, key); a != nil {
					p.folds.merge(acc, a)
					known = known || p.live[i] != s
				}
			}
		}
		n := 0
		if known {
			n = 1
		}
		p.emit(key, w, acc, Pane{Late, n})
	}
}

// indexOf is the place in live of the first slice that begins at t or after.
func (p *sliceWindow) indexOf(t flow.Time) int {
	return sort.Search(len(p.live), func(i int) bool { return p.live[i].Start >= t })
}

// search is the live slice that has t, or nil.
func (p *sliceWindow) search(t flow.Time) *timeSlice {
	lo, hi := 0, len(p.live)
	for lo < hi {
		if m := int(uint(lo+hi) >> 1); p.live[m].Start <= t {
			lo = m + 1
		} else {
			hi = m
		}
	}
	if lo > 0 && t < p.live[lo-1].End {
		return p.live[lo-1]
	}
	return nil
}

// find is the slice for a record at event time t. It is nil when the record is in no window that is remembered, or in none
// at all; late says that it is counted as too late.
func (p *sliceWindow) find(t flow.Time) (s *timeSlice, late bool) {
	if t == flow.MinTime {
		p.timeless()
		return nil, false
	}
	if s = p.search(t); s == nil {
		s = p.newSlice(t)
	}
	// Behind the watermark it is late; before it, it lies in a gap between windows.
	if s == nil && t.Add(p.late) <= p.watermark {
		p.ctx.Counters.LateDropped.Add(1)
		return nil, true
	}
	return s, false
}

// sliceNow is the slice for records over processing time. A window that has fired takes nothing any more, even though
// the clock may stand at its last millisecond still.
func (p *sliceWindow) sliceNow() *timeSlice {
	t := max(p.tick(), p.firedUpTo+1, p.maxFiredByGroup+1)
	if s := p.cur; s != nil && s.Contains(t) {
		return s
	}
	s := p.search(t)
	if s == nil {
		s = p.newSlice(t)
	}
	p.cur = s
	return s
}

// newSlice makes the slice that has t, unless it is in no window that is remembered.
func (p *sliceWindow) newSlice(t flow.Time) *timeSlice {
	w := p.grid.slice(t)
	if s := p.search(w.Start); s != nil {
		return s // t was beyond where windows are told apart
	}
	first, last, ok := p.grid.windowsOf(w)
	if !ok || last.MaxTimestamp().Add(p.late) <= p.now() {
		return nil
	}
	s := p.enlist(w, first, last)
	if p.covered.Start <= w.Start && w.End <= p.covered.End {
		p.run.insert(s)
	}
	p.plan()
	return s
}

// enlist puts a new slice among the live ones.
func (p *sliceWindow) enlist(w, first, last Window) *timeSlice {
	s := &timeSlice{Window: w, first: first.MaxTimestamp(), last: last.MaxTimestamp(), head: -1}
	s.plain = s.first > p.now()
	i := p.indexOf(w.Start)
	var like *state.RawTable
	if i > 0 && i == len(p.live) {
		like = p.live[i-1].table // what comes is likely to be like what came; what comes late is less
	}
	s.table = p.tables.New(like)
	p.live = append(p.live, nil)
	copy(p.live[i+1:], p.live[i:])
	p.live[i] = s
	return s
}

// now is where the time stands that the windows go by.
func (p *sliceWindow) now() flow.Time {
	if p.event {
		return p.watermark
	}
	return p.firedUpTo
}

// plan finds the next window to fire: the first one behind firedUpTo that has a slice.
func (p *sliceWindow) plan() {
	p.nextEnd = flow.MaxTime
	for _, s := range p.live {
		if s.last > p.firedUpTo {
			p.nextEnd = s.first
			if s.first <= p.firedUpTo {
				p.nextEnd = p.grid.skip(s.first, p.firedUpTo)
			}
			break
		}
	}
}

// wakeNext asks to be called when the next window over processing time ends.
func (p *sliceWindow) wakeNext() {
	if !p.event && p.nextEnd != flow.MaxTime {
		p.wake(p.nextEnd)
	}
}

// Watermark implements Operator.
func (p *sliceWindow) Watermark(w flow.Watermark) bool {
	p.watermark = max(p.watermark, w.Time)
	return !p.event || p.advance(p.watermark)
}

// ProcessingTime implements Operator.
func (p *sliceWindow) ProcessingTime(now flow.Time) bool {
	p.clock, p.wakeAt = max(p.clock, now), flow.MaxTime
	if p.event || !p.advance(p.clock) {
		return p.event
	}
	p.wakeNext()
	return true
}

// Finish implements Operator. What is open over processing time is dropped.
func (p *sliceWindow) Finish() bool {
	if p.event {
		return true
	}
	open := 0
	for _, s := range p.live {
		open += s.table.Count()
	}
	p.dropped(open)
	p.live, p.cur = nil, nil
	p.startOver()
	p.plan()
	return true
}

// advance fires what ends at or before to, for one turn.
func (p *sliceWindow) advance(to flow.Time) (done bool) {
	if p.underway.step == fireIdle && p.nextEnd > to && (len(p.live) == 0 || p.live[0].last.Add(p.late) > to) {
		p.firedUpTo = max(p.firedUpTo, to)
		return true
	}
	p.startTurn()
	defer p.endTurn()
	for p.underway.step != fireIdle || p.nextEnd <= to {
		if p.underway.step == fireIdle {
			if p.nextEnd == flow.MaxTime {
				break
			}
			p.underway.step, p.underway.win = fireMakeRoom, Window{p.nextEnd + 1 - p.grid.size, p.nextEnd + 1}
		}
		if !p.fire() {
			return false
		}
		p.firedUpTo = p.underway.win.MaxTimestamp()
		p.settle()
	}
	p.firedUpTo = max(p.firedUpTo, to)
	p.settle()
	return true
}

// settle forgets slices that no remembered window has, and plans what is next.
func (p *sliceWindow) settle() {
	dead := 0
	for _, s := range p.live {
		if s.last.Add(p.late) > p.firedUpTo {
			break
		}
		p.tables.Free(s.table)
		dead++
	}
	if dead > 0 {
		n := copy(p.live, p.live[dead:])
		clear(p.live[n:])
		p.live = p.live[:n]
	}
	for _, s := range p.live {
		s.plain = s.first > p.firedUpTo
	}
	p.cur = nil
	p.plan()
}

// fire goes on with the current window. It reports whether that is done.
func (p *sliceWindow) fire() (done bool) {
	if p.single() {
		return p.fireOne()
	}
	if p.run == nil {
		return p.fireByGroup()
	}
	f := &p.underway
	switch f.step {
	case fireMakeRoom:
		if !p.leave(f.win.Start) {
			return false
		}
		f.step = fireEnter
		fallthrough
	case fireEnter:
		if !p.enter() {
			return false
		}
		f.step = fireEmit
		fallthrough
	case fireEmit:
		p.face.aim(f.win, p.watermark, Pane{Timing: OnTime})
		if !p.run.scan(p.pause, p.fires) {
			return false
		}
		f.step = fireLeave
		fallthrough
	case fireLeave:
		if !p.leave(f.win.Start + p.grid.slide) {
			return false
		}
		f.step = fireIdle
	}
	return true
}

// fires emits the current window, which was aimed at, for one key, unless it had fired for that before a restore.
func (p *sliceWindow) fires(k, acc unsafe.Pointer) {
	if at := p.underway.win.MaxTimestamp(); at <= p.maxFiredByGroup {
		group := flow.KeyGroup(p.keys.Hash(k), p.ctx.MaxParallelism)
		if at <= p.firedByGroup[group-p.ctx.Groups.From] {
			return
		}
	}
	p.emitKey(k, acc)
}

// leave takes slices before start out of the running aggregate.
func (p *sliceWindow) leave(start flow.Time) bool {
	for s := p.run.oldest(); s != nil && s.Start < start; s = p.run.oldest() {
		if !p.run.leave(p.pause) {
			return false
		}
	}
	p.covered.Start = start
	return true
}

// enter takes the slices of the current window into the running aggregate, the earliest first.
func (p *sliceWindow) enter() bool {
	w := p.underway.win
	for i := p.indexOf(max(p.covered.End, w.Start)); i < len(p.live) && p.live[i].End <= w.End; i++ {
		s := p.live[i]
		if !p.run.enter(s, p.pause) {
			return false
		}
		p.covered.End = s.End
	}
	return true
}

// fireOne fires a window that is one slice.
func (p *sliceWindow) fireOne() bool {
	f := &p.underway
	s := p.search(f.win.Start)
	p.face.aim(f.win, p.watermark, Pane{Timing: OnTime})
	var done bool
	f.pos, done = s.table.Read(f.pos, firingBudget, func(k, acc unsafe.Pointer) bool {
		p.fires(k, acc)
		return !p.pause()
	})
	if !done {
		return false
	}
	f.step, f.pos = fireIdle, 0
	return true
}
