package opstate

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// TTL expires keys that have had no row for a time to live, in processing time. The state of each key has its last
// access time, so a snapshot needs nothing else.
//
// Access times are rounded down to a step, so a busy key registers only one timer in each step. A timer whose time is
// no longer the key's access time is ignored.
type TTL struct {
	ctx      *operators.Context
	duration flow.Time // 0 if nothing expires
	wakeAt   flow.Time // when the earliest key expires; flow.MaxTime for none
	Timers   *Timers   // keys by access time; nil if nothing expires
}

// TTLSteps is the number of steps into which a time to live is divided. A key may outlive it by up to one step.
const TTLSteps = 8

// Open sets the time to live, in milliseconds. With 0, nothing expires.
func (e *TTL) Open(ctx *operators.Context, ttl flow.Time) {
	e.ctx, e.duration, e.wakeAt = ctx, ttl, flow.MaxTime
	if ttl > 0 {
		e.Timers = NewTimers(ctx)
	}
}

// step is the granularity of access times.
func (e *TTL) step() flow.Time { return stepOf(e.duration) }

func stepOf(ttl flow.Time) flow.Time { return max(1, ttl/TTLSteps) }

// Now returns the access time for the current rows: the processing time, rounded down to a step. It is 0 if nothing
// expires.
func (e *TTL) Now() flow.Time {
	if e.duration == 0 {
		return 0
	}
	step := e.step()
	return e.ctx.Clock.Now() / step * step
}

// Touch registers an access to a key, which it copies. at is a result of Now, and the caller must store it in the key's
// state.
func (e *TTL) Touch(key string, at flow.Time) {
	if e.duration == 0 {
		return
	}
	e.Timers.Add(at, key)
	if e.wakeAt == flow.MaxTime { // otherwise a wake-up for an earlier key is scheduled already
		e.ScheduleWakeUp()
	}
}

// Renew sets *lastAccess to now, and calls Touch if that is a change. It reports whether this is the key's first row in
// the current step.
func (e *TTL) Renew(key string, lastAccess *flow.Time, now flow.Time) bool {
	if *lastAccess == now {
		return false
	}
	*lastAccess = now
	e.Touch(key, now)
	return e.duration > 0
}

// Restored is Touch for a restored key. A key that was written without a time to live has the access time 0, and its
// life starts now.
func (e *TTL) Restored(key string, lastAccess flow.Time) {
	if lastAccess == 0 {
		lastAccess = e.Now()
	}
	e.Touch(key, lastAccess)
}

// ExpiredUntil returns the latest access time that has expired at now. It allows one more step, because access times
// are rounded down.
func (e *TTL) ExpiredUntil(now flow.Time) flow.Time { return ExpiredUntil(e.duration, now) }

// ExpiredUntil is TTL.ExpiredUntil for any time to live.
func ExpiredUntil(ttl, now flow.Time) flow.Time { return now.Add(-ttl - stepOf(ttl)) }

// ScheduleWakeUp asks the engine to call the operator's ProcessingTime when the first key expires. Call it after
// restoring keys.
func (e *TTL) ScheduleWakeUp() {
	if e.duration == 0 {
		return
	}
	if at, ok := e.Timers.Next(); ok {
		e.wakeAt = at.Add(e.duration + e.step())
		e.ctx.Task.WakeAt(e.wakeAt)
	}
}

// Expire calls drop for each key that has expired. lastAccess returns the access time of a key, or flow.MinTime if the
// key no longer exists.
func (e *TTL) Expire(now flow.Time, lastAccess func(key string) flow.Time, drop func(key string)) {
	e.ForEachDue(now, func(key string, at flow.Time) {
		if last := lastAccess(key); last == at || last == 0 { // no row since this timer was set; 0 is a key restored without an access time
			drop(key)
		}
	})
}

// ForEachDue fires the timers that have expired at now. It calls f with the key and the access time that Touch has
// registered. The key may have been accessed again since, which f must check.
func (e *TTL) ForEachDue(now flow.Time, f func(key string, at flow.Time)) {
	if e.duration == 0 || now < e.wakeAt {
		if e.duration > 0 && e.wakeAt < flow.MaxTime {
			e.ctx.Task.WakeAt(e.wakeAt) // the operator was woken for another timer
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
	e.wakeAt = flow.MaxTime
	e.ScheduleWakeUp()
}

// ExpireKeys is TTL.Expire for a table whose expired keys are simply removed.
func ExpireKeys[V any](e *TTL, now flow.Time, t *Table[V], lastAccess func(v *V) flow.Time) {
	e.Expire(now, func(key string) flow.Time {
		if v := t.Find(key); v != nil {
			return lastAccess(v)
		}
		return flow.MinTime
	}, t.Remove)
}
