package operators

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/flow"
)

// The part of paneWindow that is about sessions: windows that grow and merge.
//
// The sessions of a key never touch each other, so a record's window w touches a run of neighbours in the key's list, and
// the cover of all of them touches no other.

func (p *paneWindow[K]) badGap(gap flow.Time) {
	p.ctx.Fail(mistakef("%s: a session gap of %d ms: the gap of a record must be above 0", p.ctx.Name, gap))
}

// session finds the session that a record with window w belongs to, growing and merging what w touches. It is 0 when the
// record is late: w touches nothing that is alive, and was forgotten itself.
func (p *paneWindow[K]) session(head *int32, key *K, hash uint64, w Window) int32 {
	before, i := int32(0), *head
	for i != 0 && p.panes.at(i).win.End < w.Start {
		before, i = i, p.panes.at(i).next
	}
	if i == 0 || p.panes.at(i).win.Start > w.End {
		if p.isLate(w) {
			return 0
		}
		return p.insertBehind(before, head, key, hash, w)
	}
	if old := p.panes.at(i).win; old.Cover(w) != old {
		p.grow(p.panes.own(i), i, w)
	}
	return i
}

// grow makes e, which is pane at, cover w and all sessions behind e that this touches.
func (p *paneWindow[K]) grow(e *pane[K], at int32, w Window) {
	win := e.win.Cover(w)
	p.merged = p.merged[:0]
	p.retire(at, e)
	for e.next != 0 && p.panes.at(e.next).win.Start <= win.End {
		i := e.next
		o := p.panes.own(i)
		win = win.Cover(o.win)
		p.retire(i, o)
		if o.flags&paneHas != 0 {
			if e.flags&paneHas == 0 {
				p.folds.fresh(e.acc())
				e.flags |= paneHas
			}
			p.folds.merge(e.acc(), o.acc())
		}
		e.flags = e.flags.fired(max(e.flags.firings(), o.flags.firings()))
		e.next = o.next
		p.panes.release(i)
	}
	e.win = win
	if e.win.MaxTimestamp() > p.now() {
		e.flags &^= panePassed
	}
	switch {
	case p.trigger != nil:
		*p.panes.state(at) = TriggerState{}
		p.trigger.OnMerge(win, p.merged, p.context(at, e))
		p.timersOf(p.event).Register(p.cleanup(win), e.hash, e.key, win)
	case p.nextLook(e) < e.due:
		p.note(e, at, p.nextLook(e)) // it had passed, and goes on
	}
}

// retire gives up the timers of a window, pane i, that goes into another. With the default trigger the one that stays has its note: it
// finds the session grown and moves on to its end. Notes for the others are void.
func (p *paneWindow[K]) retire(i int32, e *pane[K]) {
	if p.trigger == nil {
		return
	}
	p.merged = append(p.merged, *p.panes.state(i))
	p.trigger.OnClear(e.win, p.context(i, e))
	p.timersOf(p.event).Delete(p.cleanup(e.win), e.hash, e.key, e.win)
}

// The end of sessions with the default trigger.

// gapOfRecords stands for the gaps that records bring themselves where the calendar is laid out.
const gapOfRecords = 60_000

// usualGap is how far ahead of time sessions end.
func (p *paneWindow[K]) usualGap() flow.Time {
	if a, ok := p.assigner.(Session); ok {
		return a.Gap
	}
	return gapOfRecords
}

// nextLook is when there is something to do about a session that does not grow: at its end or, once that is past, when it is
// to be forgotten.
func (p *paneWindow[K]) nextLook(e *pane[K]) flow.Time {
	if e.flags&panePassed != 0 {
		return p.cleanup(e.win)
	}
	return e.win.MaxTimestamp()
}

// note has e, which is pane i, looked at when time has come to at. That is never after nextLook.
func (p *paneWindow[K]) note(e *pane[K], i int32, at flow.Time) {
	e.due = at
	p.ends.add(at, i)
}

// noted is the pane of a note that was taken out, or nil if the note is void.
func (p *paneWindow[K]) noted(n note) *pane[K] {
	if e := p.panes.at(n.pane); e.flags&paneLive != 0 && e.due == n.at {
		return e
	}
	return nil
}

// hasDue reports whether there is something to do at now.
func (p *paneWindow[K]) hasDue(now flow.Time) bool { return len(p.left) > 0 || p.ends.isDue(now) }

// endSessions fires and forgets what is due, by time and then key, for one turn.
func (p *paneWindow[K]) endSessions(now flow.Time) (done bool) {
	if !p.hasDue(now) {
		return true
	}
	p.startTurn()
	defer p.endTurn()
	for {
		for len(p.left) > 0 {
			for _, head := range p.fetchHeads() {
				n := p.left[0]
				p.left = p.left[1:]
				p.endSession(head, n, now)
				if p.pause() {
					return !p.hasDue(now)
				}
			}
		}
		if !p.ends.isDue(now) {
			return true
		}
		if p.openDay(now) {
			return !p.hasDue(now)
		}
	}
}

// openDay takes out the notes of the next day. Sessions that go on are noted anew; those that end are left to be fired in order.
// It reports whether the turn is to end.
func (p *paneWindow[K]) openDay(now flow.Time) (stop bool) {
	p.due = p.ends.take(now, p.due[:0])
	p.first = grown(p.first, len(p.due))
	for i, n := range p.due {
		p.first[i] = n.pane
	}
	p.panes.fetch(p.first)
	ended := p.due[:0]
	for _, n := range p.due {
		stop = p.pause() || stop
		e := p.noted(n)
		if e == nil {
			continue
		}
		at := p.nextLook(e)
		if at != n.at {
			e = p.panes.own(n.pane)
			if at > now || p.ends.dayOf(at) != p.ends.dayOf(n.at) {
				p.note(e, n.pane, at)
				continue
			}
			e.due = at
		}
		ended = append(ended, note{at, n.pane})
	}
	slices.SortFunc(ended, func(a, b note) int {
		if a.at != b.at {
			return cmp.Compare(a.at, b.at)
		}
		x, y := p.panes.at(a.pane), p.panes.at(b.pane)
		if c := p.typ.Compare(&x.key, &y.key); c != 0 {
			return c
		}
		return compareWindows(x.win, y.win)
	})
	p.left = ended
	return stop
}

// fetchHeads drops void notes from the first that are left, and finds where the lists of the others' keys begin: all together, because
// that brings their rows near many times as fast.
func (p *paneWindow[K]) fetchHeads() []*int32 {
	n := min(len(p.left), lookupRows)
	from := n
	for i := n - 1; i >= 0; i-- {
		if p.noted(p.left[i]) != nil {
			from--
			p.left[from] = p.left[i]
		}
	}
	p.left, n = p.left[from:], n-from
	p.keys, p.hashes, p.lists = p.keys[:0], p.hashes[:0], grown(p.lists, n)
	for _, n := range p.left[:n] {
		e := p.panes.at(n.pane)
		p.keys, p.hashes = append(p.keys, e.key), append(p.hashes, e.hash)
	}
	p.heads.UpsertBatch(p.hashes, p.keys, p.lists)
	return p.lists
}

// endSession does what there is to do about a session of the list that begins at head, as its time has come.
func (p *paneWindow[K]) endSession(head *int32, n note, now flow.Time) {
	if p.noted(n) == nil {
		return // there were two notes of it
	}
	i := n.pane
	e := p.panes.own(i)
	if at := p.nextLook(e); at > now {
		p.note(e, i, at) // it has grown between two turns
		return
	}
	if e.flags&panePassed == 0 {
		p.fire(e, false, now)
	}
	if at := p.cleanup(e.win); at > now {
		p.note(e, i, at)
		return
	}
	p.remove(head, &e.key, e.hash, i)
}
