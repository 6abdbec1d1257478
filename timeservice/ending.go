package timeservice

import "github.com/weirstream/weir/flow"

// ending is how far the timers of event time have come at the end of the input.
type ending struct {
	begun     bool
	until     flow.Time // timers up to here are fired in this round
	left      int       // of those of the round
	rounds    int
	abandoned int
	firing    flow.Time // of the timer that was popped last
	renewals  int       // how many more timers may be registered for that very time
}

// endRounds is how often timers are fired at the end of the input that were registered behind the last one there was: one that cleans up
// behind another fires, and one that is registered whenever it fires comes to an end.
const endRounds = 2

// spareRenewals is how often timers may renew themselves for their own time at the end of the input, beyond endRounds for each timer.
const spareRenewals = 1000

// refuses reports whether a timer for t is dropped, because timers keep renewing themselves without time moving on.
func (e *ending) refuses(t flow.Time) bool {
	if !e.begun || t != e.firing {
		return false
	}
	if e.renewals--; e.renewals >= 0 {
		return false
	}
	e.abandoned++
	return true
}

// PopLast is PopDue at the end of the input, when event time comes to flow.MaxTime. Timers that are registered meanwhile take part up
// to the time of the last there was, and then endRounds times over; what is left is dropped, and counted by Abandoned.
func (ts *Timers[K, N]) PopLast() (tm Timer[K, N], ok bool) {
	next, some := ts.Next()
	if !some {
		return tm, false
	}
	e := &ts.last
	if !e.begun || next > e.until || e.left <= 0 && e.until == flow.MaxTime {
		if e.rounds > endRounds {
			ts.abandon()
			return tm, false
		}
		e.begun, e.until, e.left = true, ts.latest(), ts.Len()
		e.renewals = spareRenewals + endRounds*ts.Len()
		e.rounds++
	}
	e.left--
	e.firing = next
	return ts.PopDue(e.until)
}

// Abandoned is how many timers PopLast has dropped.
func (ts *Timers[K, N]) Abandoned() int { return ts.last.abandoned }

// latest is the time of the last timer before flow.MaxTime, or that.
func (ts *Timers[K, N]) latest() flow.Time {
	last, some := flow.MinTime, false
	note := func(t flow.Time) {
		if t < flow.MaxTime {
			last, some = max(last, t), true
		}
	}
	for i := range ts.end {
		if n := ts.at(i); n.state == nodeLive {
			note(n.Time)
		}
	}
	ts.cold.times(note)
	if !some {
		return flow.MaxTime
	}
	return last
}

// abandon drops all timers.
func (ts *Timers[K, N]) abandon() {
	ts.last.abandoned += ts.Len()
	ts.Clear()
}
