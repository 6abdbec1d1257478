package keyed

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Panes without triggers do without timers. Each stands in a calendar once, and is moved on when that time has come and its window has grown.
// So a record that only extends its session touches no more than its pane.

// lookupRows is how many keys are found at once.
const lookupRows = 256

// EndDue calls fire for the panes whose window has ended by now, by time and then key, and deletes those whose Cleanup has come. fire must set
// PanePassed. pause is called after each piece of work, and returns true to end the call. EndDue reports whether nothing is due any more.
func (p *Panes[K, W]) EndDue(now flow.Time, pause func() bool, fire func(e *Pane[K, W])) (done bool) {
	if p.away == nil {
		return p.endSessions(now, pause, fire)
	}
	for { // those that are away come some at a time, in the order of their ends
		if !p.endSessions(min(now, p.away.near), pause, fire) {
			return false
		}
		p.away.busy = false
		if next, ok := p.away.ends.Next(); !ok || next > now {
			p.away.near = now
			return p.endSessions(now, pause, fire)
		}
		p.bringDue(now)
		p.away.busy = true
	}
}

// NextDue is the earliest time at which EndDue may have something to do.
func (p *Panes[K, W]) NextDue() (at flow.Time, ok bool) {
	if at, ok = p.ends.next(); p.away != nil {
		if away, some := p.away.ends.Next(); some {
			return min(at, away), true
		}
	}
	return at, ok
}

// Scheduled is how many entries the calendar has in memory.
func (p *Panes[K, W]) Scheduled() int { return p.ends.notes }

// Reopen is called when the window of pane i has passed, and has grown since so that it ends in the future again.
func (p *Panes[K, W]) Reopen(i int32) {
	e := p.Own(i)
	if e.Flags &^= PanePassed; !p.spec.Triggers && p.nextLook(e) < e.due {
		p.note(e, i, p.nextLook(e))
	}
}

// nextLook is when there is something to do about a session that does not grow: at its end or, once that is past, when it is
// to be forgotten.
func (p *Panes[K, W]) nextLook(e *Pane[K, W]) flow.Time {
	if e.Flags&PanePassed != 0 {
		return p.Cleanup(e.Win)
	}
	return lastOf(e.Win)
}

// note has e, which is pane i, looked at when time has come to at. That is never after nextLook.
func (p *Panes[K, W]) note(e *Pane[K, W], i int32, at flow.Time) {
	e.due = at
	p.ends.add(at, i)
}

// noted is the pane of a note that was taken out, or nil if the note is void.
func (p *Panes[K, W]) noted(n note) *Pane[K, W] {
	if e := p.At(n.pane); e.Flags&paneLive != 0 && e.due == n.at {
		return e
	}
	return nil
}

// hasDue reports whether there is something to do at now.
func (p *Panes[K, W]) hasDue(now flow.Time) bool { return len(p.left) > 0 || p.ends.isDue(now) }

// endSessions is EndDue for the panes in memory.
func (p *Panes[K, W]) endSessions(now flow.Time, pause func() bool, fire func(e *Pane[K, W])) (done bool) {
	for {
		for len(p.left) > 0 {
			for _, head := range p.fetchHeads() {
				n := p.left[0]
				p.left = p.left[1:]
				p.endSession(head, n, now, fire)
				if pause() {
					return !p.hasDue(now)
				}
			}
		}
		if !p.ends.isDue(now) {
			return true
		}
		if p.openDay(now, pause) {
			return !p.hasDue(now)
		}
	}
}

// openDay takes out the notes of the next day. Sessions that go on are noted anew; those that end are left to be fired in order.
// It reports whether the turn is to end.
func (p *Panes[K, W]) openDay(now flow.Time, pause func() bool) (stop bool) {
	p.due = p.ends.take(now, p.due[:0])
	p.first = slices.Grow(p.first[:0], len(p.due))[:len(p.due)]
	for i, n := range p.due {
		p.first[i] = n.pane
	}
	p.fetch(p.first)
	ended := p.due[:0]
	for _, n := range p.due {
		stop = pause() || stop
		e := p.noted(n)
		if e == nil {
			continue
		}
		at := p.nextLook(e)
		if at != n.at {
			e = p.Own(n.pane)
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
		x, y := p.At(a.pane), p.At(b.pane)
		if c := p.spec.Key.Compare(&x.Key, &y.Key); c != 0 {
			return c
		}
		return compareWindows(span(x.Win), span(y.Win))
	})
	p.left = ended
	return stop
}

// fetchHeads drops void notes from the first that are left, and finds where the lists of the others' keys begin: all together, because
// that brings their rows near many times as fast.
func (p *Panes[K, W]) fetchHeads() []*int32 {
	n := min(len(p.left), lookupRows)
	from := n
	for i := n - 1; i >= 0; i-- {
		if p.noted(p.left[i]) != nil {
			from--
			p.left[from] = p.left[i]
		}
	}
	p.left, n = p.left[from:], n-from
	p.keys, p.hashes, p.lists = p.keys[:0], p.hashes[:0], slices.Grow(p.lists[:0], n)[:n]
	for _, n := range p.left[:n] {
		e := p.At(n.pane)
		p.keys, p.hashes = append(p.keys, e.Key), append(p.hashes, e.Hash)
	}
	p.heads.UpsertBatch(p.hashes, p.keys, p.lists)
	return p.lists
}

// endSession does what there is to do about a session of the list that begins at head, as its time has come.
func (p *Panes[K, W]) endSession(head *int32, n note, now flow.Time, fire func(e *Pane[K, W])) {
	if p.noted(n) == nil {
		return // there were two notes of it
	}
	i := n.pane
	e := p.Own(i)
	if at := p.nextLook(e); at > now {
		p.note(e, i, at) // it has grown between two turns
		return
	}
	if e.Flags&PanePassed == 0 {
		fire(e)
	}
	if at := p.Cleanup(e.Win); at > now {
		p.note(e, i, at)
		return
	}
	p.remove(head, &e.Key, e.Hash, i)
}
