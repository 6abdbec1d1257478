package operators

import "github.com/weirstream/weir/flow"

// Waits says what a step keeps until event time has come to it.
type Waits struct {
	Step int
	Kind string // window, session, timers, co-group, join
	// Next is when the first of it is due, flow.MaxTime when there is nothing.
	Next  flow.Time
	Count int64 // of it
}

// Waiter is what operators over event time are. The subtask asks now and then: it is for people.
type Waiter interface {
	// Waits reports false for an operator that does not go by event time.
	Waits() (Waits, bool)
}

// Waits lists the steps that go by event time.
func (t *TaskRunner) Waits() []Waits {
	var all []Waits
	for i, op := range t.chain.ops {
		if o, ok := op.(Waiter); ok {
			if w, ok := o.Waits(); ok {
				w.Step = i
				all = append(all, w)
			}
		}
	}
	return all
}

func (p *sliceWindow) Waits() (Waits, bool) {
	w := Waits{Kind: "window", Next: p.nextEnd, Count: int64(len(p.live))}
	if p.nextEnd != flow.MaxTime {
		w.Next++ // the end of the window, not its last time
	}
	return w, p.event
}

func (p *paneWindow[K]) Waits() (Waits, bool) {
	w := Waits{Kind: "window", Next: flow.MaxTime, Count: int64(p.panes.EventTimers.Len())}
	next, some := p.panes.EventTimers.Next()
	if p.trigger == nil {
		w.Kind = "session"
		next, some = p.panes.NextDue()
	}
	if some {
		w.Next = next.Add(1)
	}
	return w, p.event
}

func (k *keyedCore[K, O]) Waits() (Waits, bool) {
	w := Waits{Kind: "timers", Next: flow.MaxTime, Count: int64(k.timers.event.Len())}
	if next, some := k.timers.event.Next(); some {
		w.Next = next
	}
	return w, k.onTimer != nil && (w.Count > 0 || k.timers.processing.Len() == 0)
}

func (g *CoGroup[K, L, R, O]) Waits() (Waits, bool) {
	w := Waits{Kind: "co-group", Next: flow.MaxTime, Count: int64(len(g.panes.Live))}
	for _, p := range g.panes.Live {
		if win := g.windowOf(p); win.MaxTimestamp() > g.watermark {
			w.Next = win.End
			break
		}
	}
	return w, true
}

func (b *bothWindowOp[L, R, O]) Waits() (Waits, bool) {
	if window, ok := b.Operator.(Waiter); ok {
		return window.Waits()
	}
	return Waits{}, false
}

// Waits implements Waiter. No result of a join waits: event time only frees its state.
func (j *Join[K, L, R, O]) Waits() (Waits, bool) {
	return Waits{Kind: "join", Next: flow.MaxTime}, j.spec.Interval != nil
}

// SplitView is how a split of a source stands.
type SplitView struct {
	ID string
	// Watermark is how far it is in event time; flow.MinTime while it has none.
	Watermark flow.Time
	// Gave is when it last gave a record; 0 for never since the subtask has it.
	Gave flow.Time
	// Idle splits hold nothing back.
	Idle bool
	// Measured says that the connector tells what follows: what was read since the subtask has the split, how many records that was a
	// second in the recent time, and how many wait at the source, as connectors.Progress.Pending has it.
	Measured       bool
	Records, Bytes int64
	PerSecond      float64
	Pending        int64
}

// paceSpan is over how many milliseconds the pace of a split is measured.
const paceSpan flow.Time = 5000

// pace is how many records a split gives a second.
type pace struct {
	since   flow.Time // when it had given so many records; 0 before the first look
	records int64
	rate    float64
}

func (p *pace) look(now flow.Time, records int64) float64 {
	if p.since == 0 {
		p.since, p.records = now, records
	}
	if past := now - p.since; past >= paceSpan {
		p.rate = float64(records-p.records) * 1000 / float64(past)
		p.since, p.records = now, records
	}
	return p.rate
}

// Splits implements SourceHead.
func (s *Source[T]) Splits() []SplitView {
	all, now := make([]SplitView, 0, len(s.splits)), s.ctx.Clock.Now()
	for _, split := range s.splits {
		v := SplitView{ID: split.id, Watermark: split.marks.Watermark(), Idle: split.marks.Idle()}
		if split.marks.Emitted() {
			v.Gave = split.marks.Active()
		}
		if progress := s.progress[split.id]; progress != nil {
			p := progress()
			v.Measured, v.Records, v.Bytes, v.Pending = true, p.Records, p.Bytes, p.Pending
			v.PerSecond = split.pace.look(now, p.Records)
		}
		all = append(all, v)
	}
	return all
}
