package operators

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/timeservice"
)

// TimeDomain says which time a timer goes by.
type TimeDomain uint8

const (
	// EventTime timers fire when the watermark has come to them.
	EventTime TimeDomain = 0
	// ProcessingTime timers fire when the clock has come to them.
	ProcessingTime TimeDomain = 1
)

func (d TimeDomain) String() string {
	if d == EventTime {
		return "EVENT_TIME"
	}
	return "PROCESSING_TIME"
}

// The sections in which timers are kept.
const (
	eventTimers      = "timers.event"
	processingTimers = "timers.processing"
)

// keyTimer is a timer of a process function: the key is all it knows.
type keyTimer[K comparable] = timeservice.Timer[K, struct{}]

// keyTimers are the timers of one keyed process operator, of both kinds.
type keyTimers[K comparable] struct {
	ctx        *Context
	event      *timeservice.Timers[K, struct{}]
	processing *timeservice.Timers[K, struct{}]
	wake       flow.Time                          // what WakeAt was told; MaxTime for nothing
	call       func(d TimeDomain, tm keyTimer[K]) // nil: nobody wants timers
	links      Links[timerLink[K], struct{}]
}

// open makes the timers, or reads those of the key groups of this subtask.
func (ts *keyTimers[K]) open(ctx *Context, key codec.Key[K], call func(TimeDomain, keyTimer[K])) (err error) {
	ts.ctx, ts.call, ts.wake = ctx, call, flow.MaxTime
	if ts.event, err = keyed.OpenTimers(ctx.State(), eventTimers, key); err != nil {
		return err
	}
	if ts.processing, err = keyed.OpenTimers(ctx.State(), processingTimers, key); err != nil {
		return err
	}
	if call == nil && ts.event.Len()+ts.processing.Len() > 0 {
		return mistakef("%d timers were restored, and there is no OnTimer any more", ts.event.Len()+ts.processing.Len())
	}
	ts.arm()
	return nil
}

// arm asks to be woken for the earliest timer of processing time.
func (ts *keyTimers[K]) arm() {
	if next, ok := ts.processing.Next(); ok && next < ts.wake {
		ts.wake = next
		ts.ctx.Task.WakeAt(next)
	}
}

func (ts *keyTimers[K]) register(d TimeDomain, t flow.Time, hash uint64, key K) {
	if ts.call == nil {
		ts.ctx.Fail(mistakef("%s: a timer was registered, and there is no OnTimer", ts.ctx.Name))
	}
	if ts.ctx.Tracer.follows() {
		ts.traceTimer(d, t, key)
	}
	if d == EventTime {
		ts.event.Register(t, hash, key, struct{}{})
		return
	}
	ts.processing.Register(t, hash, key, struct{}{})
	if t < ts.wake {
		ts.wake = t
		ts.ctx.Task.WakeAt(t)
	}
}

func (ts *keyTimers[K]) delete(d TimeDomain, t flow.Time, hash uint64, key K) {
	if d == EventTime {
		ts.event.Delete(t, hash, key, struct{}{})
		return
	}
	ts.processing.Delete(t, hash, key, struct{}{})
}

// fire calls OnTimer for the timers that are due, those too that it registers, until none is left or this turn is over.
func (ts *keyTimers[K]) fire(d TimeDomain, now flow.Time) (done bool) {
	due := ts.event
	if d == ProcessingTime {
		due = ts.processing
		ts.wake = flow.MaxTime
	}
	fired := 0
	for {
		var tm keyTimer[K]
		var ok bool
		if d == EventTime && now == flow.MaxTime {
			tm, ok = due.PopLast()
		} else {
			tm, ok = due.PopDue(now)
		}
		if !ok {
			done = true
			break
		}
		ts.call(d, tm)
		if fired++; fired == firingBudget || fired%firingCheck == 0 && ts.ctx.Task.Full() {
			break
		}
	}
	if fired > 0 {
		ts.ctx.Counters.Fired.Add(int64(fired))
	}
	if d == ProcessingTime {
		ts.arm()
	}
	return done
}
