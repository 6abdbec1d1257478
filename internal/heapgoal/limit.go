package heapgoal

import (
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// budget is memory whose owner keeps count of it.
type budget struct {
	bytes, used func() int64
	outside     atomic.Int64 // bytes that were alive and not counted by used, at the collection before
}

var (
	active  atomic.Bool // Set has taken charge of the collector
	held    atomic.Pointer[budget]
	ceiling atomic.Int64 // what Limit returns while active
	capped  atomic.Int64 // see Cap
)

// Limit is the most bytes that the process may take, by GOMEMLIMIT or SetLimit; math.MaxInt64 for no limit. Go's own limit may be lower: see Hold.
func Limit() int64 {
	if active.Load() {
		return ceiling.Load()
	}
	return debug.SetMemoryLimit(-1)
}

// Most is Limit, or the bytes of Cap if they are fewer.
func Most() int64 {
	if c := capped.Load(); c > 0 {
		return min(c, Limit())
	}
	return Limit()
}

// SetLimit sets what Limit returns.
func SetLimit(bytes int64) {
	ceiling.Store(bytes)
	debug.SetMemoryLimit(bytes)
	adjust()
}

// Cap keeps Go's memory limit at or below bytes, without changing what Limit returns; 0 for no cap. Otherwise garbage
// would exhaust the machine when half of its memory is alive. Cap has no effect in a process that has not called Set.
func Cap(bytes int64) {
	capped.Store(bytes)
	adjust()
}

// Hold has Go's memory limit keep the heap within a budget of bytes(), of which used() are alive. Without it the heap would grow to twice of
// what is alive. The limit rises when more is alive than the budget knows of, so the collector never runs without pause.
//
// One budget counts, the latest, until release is called. Hold has no effect in a process that has not called Set.
func Hold(bytes, used func() int64) (release func()) {
	b := &budget{bytes: bytes, used: used}
	held.Store(b)
	adjust()
	return func() {
		held.CompareAndSwap(b, nil)
		adjust()
	}
}

// limitStep is what a budget's limit is a multiple of, in bytes: to set another one stops the world for a moment.
const limitStep = 1 << 20

// adjust sets Go's memory limit.
func adjust() {
	if !active.Load() {
		return
	}
	m := []metrics.Sample{
		{Name: "/gc/gomemlimit:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(m)
	at := func(i int) int64 { return int64(m[i].Value.Uint64()) }
	limit := Most()
	if b := held.Load(); b != nil {
		overhead := at(2) - at(3) - at(4) - at(5) // stacks, the runtime's own tables, gaps between objects
		// What was allocated or freed during a collection looks alive once. It must not raise the limit, which would make more of it.
		now := at(1) - b.used()
		outside := min(now, b.outside.Swap(now))
		limit = min(limit, limitFor(b.bytes(), outside, at(1), overhead, limit)/limitStep*limitStep)
	}
	if limit != at(0) {
		debug.SetMemoryLimit(limit)
	}
}

// limitFor returns the budget, or more if that leaves too little room for garbage. The live memory outside the budget may
// double, as it does without a budget, but its garbage gets only half of the room below most. The heap keeps growing during
// a collection, and large values would otherwise push it past the limit at which the system ends the process.
func limitFor(budget, outside, live, overhead, most int64) int64 {
	needed := overhead + live
	garbage := min(outside-budget/8, (most-needed)/2)
	return max(budget, needed+max(garbage, budget/8, least))
}

// Live is the bytes that were alive at the last collection. It is 0 in a process that has not called Set.
func Live() int64 {
	if !active.Load() {
		return 0
	}
	m := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(m)
	return int64(m[0].Value.Uint64())
}
