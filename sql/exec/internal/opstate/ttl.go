package opstate

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// TTL forgets keys whose last row is longer ago than a time to live, by processing time. The state of a key has the time of its
// last row, so that a snapshot needs no more.
type TTL struct {
	ctx      *operators.Context
	duration flow.Time // 0: for ever
	wake     flow.Time
	Timers   *Timers // by the times at which they were touched; nil where nothing expires
}

// TTLSteps is in how many steps a time to live passes: a key is kept for up to one step longer.
const TTLSteps = 8

func (e *TTL) Open(ctx *operators.Context, ttl flow.Time) {
	e.ctx, e.duration, e.wake = ctx, ttl, flow.MaxTime
	if ttl > 0 {
		e.Timers = NewTimers(ctx)
	}
}

// Now is the time to give rows; 0 where nothing expires.
func (e *TTL) Now() flow.Time {
	if e.duration == 0 {
		return 0
	}
	step := max(1, e.duration/TTLSteps)
	return e.ctx.Clock.Now() / step * step
}

// Touch notes that a key has got its last row at a time made by now, which is to be kept with the key's state. It copies key.
func (e *TTL) Touch(key string, at flow.Time) {
	if e.duration == 0 {
		return
	}
	e.Timers.Add(at, key)
	if e.wake == flow.MaxTime {
		e.ScheduleWakeUp()
	}
}

// Renew is touch for a key whose time is *seen. It reports whether this is the key's first row in the current step.
func (e *TTL) Renew(key string, seen *flow.Time, now flow.Time) bool {
	if *seen == now {
		return false
	}
	*seen = now
	e.Touch(key, now)
	return e.duration > 0
}

// Restored is touch for a restored key. One that was written without a time to live has the time 0, and lives from now
// on.
func (e *TTL) Restored(key string, seen flow.Time) {
	if seen == 0 {
		seen = e.Now()
	}
	e.Touch(key, seen)
}

// ExpiredUntil is the latest time of now's kind that has expired.
func (e *TTL) ExpiredUntil(now flow.Time) flow.Time {
	return now.Add(-e.duration - max(1, e.duration/TTLSteps))
}

// ScheduleWakeUp asks to be woken when the first key is due. It is also called when the keys were restored.
func (e *TTL) ScheduleWakeUp() {
	if e.duration == 0 {
		return
	}
	if at, ok := e.Timers.Next(); ok {
		e.wake = at.Add(e.duration + max(1, e.duration/TTLSteps))
		e.ctx.Task.WakeAt(e.wake)
	}
}

// Expire drops the keys that are due. seen is the time of a key's last row, MinTime for one that is gone.
func (e *TTL) Expire(now flow.Time, seen func(key string) flow.Time, drop func(key string)) {
	e.ForEachDue(now, func(key string, at flow.Time) {
		if last := seen(key); last == at || last == 0 {
			drop(key)
		}
	})
}

// ForEachDue calls f with what was touched, and when, once that is due.
func (e *TTL) ForEachDue(now flow.Time, f func(key string, at flow.Time)) {
	if e.duration == 0 || now < e.wake {
		if e.duration > 0 && e.wake < flow.MaxTime {
			e.ctx.Task.WakeAt(e.wake) // somebody else's time has come
		}
		return
	}
	last := e.ExpiredUntil(now)
	for e.Timers.takeDue(last) {
		for k, key := range e.Timers.keys {
			f(key, e.Timers.times[k])
		}
		e.ctx.State().Trim()
	}
	e.wake = flow.MaxTime
	e.ScheduleWakeUp()
}

// ExpireKeys is expire for a table whose keys are simply dropped.
func ExpireKeys[V any](e *TTL, now flow.Time, t *Table[V], seen func(v *V) flow.Time) {
	e.Expire(now, func(key string) flow.Time {
		if v := t.Find(key); v != nil {
			return seen(v)
		}
		return flow.MinTime
	}, t.Remove)
}
