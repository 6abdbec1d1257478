package exec

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/timeservice"
)

// agenda has the keys that are to be looked at when a time has come. The keys of one time lie side by side, in the order in which they
// were added, and share one timer. A key may be there twice. An agenda is in no snapshot: operators fill it from their restored state.
type agenda struct {
	times *timeservice.Timers[int64, struct{}]
	lists map[flow.Time]*dueKeys
	last  *dueKeys // that a key was added to; nil when it is gone

	// What next has found.
	keys   []string
	hashes []uint64
}

// dueKeys are the keys of one time, each behind its length. Its bytes are never written over.
type dueKeys struct {
	time  flow.Time
	bytes []byte
}

func newAgenda() *agenda {
	return &agenda{
		times: timeservice.NewTimers[int64, struct{}](func(a, b *int64) int { return cmp.Compare(*a, *b) }, nil),
		lists: map[flow.Time]*dueKeys{},
	}
}

// add notes a copy of a key for a time.
func (a *agenda) add(t flow.Time, key string) {
	if a.last == nil || a.last.time != t {
		if a.last = a.lists[t]; a.last == nil {
			a.last = &dueKeys{time: t}
			a.lists[t] = a.last
			a.times.Register(t, flow.HashUint64(uint64(t)), int64(t), struct{}{})
		}
	}
	l := a.last
	if cap(l.bytes)-len(l.bytes) <= len(key) { // append alone would grow a long list by a quarter only
		l.bytes = slices.Grow(l.bytes, len(l.bytes)+len(key)+1)
	}
	l.bytes = append(binary.AppendUvarint(l.bytes, uint64(len(key))), key...)
}

// next takes out up to a batch of the keys of the earliest time, if that has come by now.
func (a *agenda) next(now flow.Time) (t flow.Time, ok bool) {
	clear(a.keys)
	a.keys, a.hashes = a.keys[:0], a.hashes[:0]
	if t, ok = a.times.Next(); !ok || t > now {
		return 0, false
	}
	l := a.lists[t]
	for len(l.bytes) > 0 && len(a.keys) < column.BatchRows {
		size, w := uvarint(view(l.bytes))
		key := view(l.bytes[w : w+size])
		a.keys, a.hashes, l.bytes = append(a.keys, key), append(a.hashes, flow.HashString(key)), l.bytes[w+size:]
	}
	if len(l.bytes) == 0 {
		a.times.PopDue(now)
		delete(a.lists, t)
		a.last = nil
	}
	return t, true
}

// wake asks for a call of ProcessingTime at the earliest time, for an agenda that goes by the clock.
func (a *agenda) wake(ctx *operators.Context) {
	if t, ok := a.times.Next(); ok {
		ctx.Task.WakeAt(t)
	}
}
