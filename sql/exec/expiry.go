package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// expiry forgets keys whose last row is longer ago than a time to live, by processing time. The state of a key has the time of its
// last row, so that a snapshot needs no more.
type expiry struct {
	ctx  *operators.Context
	ttl  flow.Time // 0: for ever
	wake flow.Time
	keys *agenda // by the times at which they were touched; nil where nothing expires
}

// ttlStep is in how many steps a time to live passes: a key is kept for up to one step longer.
const ttlStep = 8

func (e *expiry) open(ctx *operators.Context, ttl flow.Time) {
	e.ctx, e.ttl, e.wake = ctx, ttl, flow.MaxTime
	if ttl > 0 {
		e.keys = newAgenda(ctx)
	}
}

// now is the time to give rows; 0 where nothing expires.
func (e *expiry) now() flow.Time {
	if e.ttl == 0 {
		return 0
	}
	step := max(1, e.ttl/ttlStep)
	return e.ctx.Clock.Now() / step * step
}

// touch notes that a key has got its last row at a time made by now, which is to be kept with the key's state. It copies key.
func (e *expiry) touch(key string, at flow.Time) {
	if e.ttl == 0 {
		return
	}
	e.keys.add(at, key)
	if e.wake == flow.MaxTime {
		e.arm()
	}
}

// renew is touch for a key whose time is *seen. It reports whether this is the key's first row in the current step.
func (e *expiry) renew(key string, seen *flow.Time, now flow.Time) bool {
	if *seen == now {
		return false
	}
	*seen = now
	e.touch(key, now)
	return e.ttl > 0
}

// restored is touch for a restored key. One that was written without a time to live has the time 0, and lives from now
// on.
func (e *expiry) restored(key string, seen flow.Time) {
	if seen == 0 {
		seen = e.now()
	}
	e.touch(key, seen)
}

// until is the latest time of now's kind that has expired.
func (e *expiry) until(now flow.Time) flow.Time { return now.Add(-e.ttl - max(1, e.ttl/ttlStep)) }

// arm asks to be woken when the first key is due. It is also called when the keys were restored.
func (e *expiry) arm() {
	if e.ttl == 0 {
		return
	}
	if at, ok := e.keys.Next(); ok {
		e.wake = at.Add(e.ttl + max(1, e.ttl/ttlStep))
		e.ctx.Task.WakeAt(e.wake)
	}
}

// expire drops the keys that are due. seen is the time of a key's last row, MinTime for one that is gone.
func (e *expiry) expire(now flow.Time, seen func(key string) flow.Time, drop func(key string)) {
	e.each(now, func(key string, at flow.Time) {
		if last := seen(key); last == at || last == 0 {
			drop(key)
		}
	})
}

// each calls f with what was touched, and when, once that is due.
func (e *expiry) each(now flow.Time, f func(key string, at flow.Time)) {
	if e.ttl == 0 || now < e.wake {
		if e.ttl > 0 && e.wake < flow.MaxTime {
			e.ctx.Task.WakeAt(e.wake) // somebody else's time has come
		}
		return
	}
	last := e.until(now)
	for e.keys.take(last) {
		for k, key := range e.keys.keys {
			f(key, e.keys.times[k])
		}
		e.ctx.State().Trim()
	}
	e.wake = flow.MaxTime
	e.arm()
}

// expireKeys is expire for a table whose keys are simply dropped.
func expireKeys[V any](e *expiry, now flow.Time, t *table[V], seen func(v *V) flow.Time) {
	e.expire(now, func(key string) flow.Time {
		if v := t.find(key); v != nil {
			return seen(v)
		}
		return flow.MinTime
	}, t.drop)
}

// stampMarker precedes an encoded value that has times which older releases did not write. It is the varint -1, and
// values without it begin with a count.
const stampMarker = 1

// marked consumes a stampMarker, if there is one.
func (d *decoder) marked() bool {
	if len(d.buf) == 0 || d.buf[0] != stampMarker {
		return false
	}
	d.buf = d.buf[1:]
	return true
}

// appendSeen writes the time of a key's last row in front of its value, unless that time is 0.
func appendSeen(buf []byte, seen flow.Time) []byte {
	if seen == 0 {
		return buf
	}
	return appendInt(append(buf, stampMarker), int64(seen))
}

// seen reads what appendSeen has written.
func (d *decoder) seen() flow.Time {
	if !d.marked() {
		return 0
	}
	return flow.Time(d.int())
}
