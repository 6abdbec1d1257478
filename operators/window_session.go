package operators

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/keyed"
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
	for i != 0 && p.panes.At(i).Win.End < w.Start {
		before, i = i, p.panes.At(i).Next
	}
	if i == 0 || p.panes.At(i).Win.Start > w.End {
		if p.isLate(w) {
			return 0
		}
		return p.panes.InsertBehind(before, head, key, hash, w)
	}
	if old := p.panes.At(i).Win; old.Cover(w) != old {
		p.grow(p.panes.Own(i), i, w)
	}
	return i
}

// grow makes e, which is pane at, cover w and all sessions behind e that this touches.
func (p *paneWindow[K]) grow(e *pane[K], at int32, w Window) {
	win := e.Win.Cover(w)
	p.merged = p.merged[:0]
	p.retire(at, e)
	for e.Next != 0 && p.panes.At(e.Next).Win.Start <= win.End {
		i := e.Next
		o := p.panes.Own(i)
		win = win.Cover(o.Win)
		p.retire(i, o)
		if o.Flags&keyed.PaneHas != 0 {
			if e.Flags&keyed.PaneHas == 0 {
				p.folds.fresh(e.Acc())
				e.Flags |= keyed.PaneHas
			}
			p.folds.merge(e.Acc(), o.Acc())
		}
		e.Flags = e.Flags.WithFirings(max(e.Flags.Firings(), o.Flags.Firings()))
		e.Next = o.Next
		p.panes.Release(i)
	}
	e.Win = win
	if e.Flags&keyed.PanePassed != 0 && win.MaxTimestamp() > p.now() {
		p.panes.Reopen(at)
	}
	if p.trigger != nil {
		*p.panes.State(at) = TriggerState{}
		p.trigger.OnMerge(win, p.merged, p.context(at, e))
		p.panes.Timers(p.event).Register(p.panes.Cleanup(win), e.Hash, e.Key, win)
	}
}

// retire gives up the timers of a window, pane i, that goes into another. With the default trigger the one that stays has its note: it
// finds the session grown and moves on to its end. Notes for the others are void.
func (p *paneWindow[K]) retire(i int32, e *pane[K]) {
	if p.trigger == nil {
		return
	}
	p.merged = append(p.merged, *p.panes.State(i))
	p.trigger.OnClear(e.Win, p.context(i, e))
	p.panes.Timers(p.event).Delete(p.panes.Cleanup(e.Win), e.Hash, e.Key, e.Win)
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

// endSessions fires and forgets the sessions that are due, for one turn.
func (p *paneWindow[K]) endSessions(now flow.Time) (done bool) {
	p.startTurn()
	defer p.endTurn()
	return p.panes.EndDue(now, p.pause, func(e *pane[K]) { p.fire(e, false, now) })
}
