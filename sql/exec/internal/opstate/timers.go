package opstate

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/timeservice"
)

// Timers has the keys that are to be looked at when a time has come, those of one time in the order in which they were added. A key may be
// there twice. New keys wait in a buffer, and get timers when that is full or a checkpoint keeps them. A block of keys shares one timer.
// It is an index of a table: see index.go.
type Timers struct {
	buffer   timerBuffer
	capacity int                                   // of the buffer, in bytes
	service  *timeservice.Timers[string, struct{}] // whose keys are blocks
	blocks   uint64                                // how many there have been
	n        int                                   // of the keys in blocks
	byKey    bool                                  // the keys of timers are those of the table, and there are no blocks
	// Stepwise has take return the keys of one time only. It is for visitors that add a key again for a time that may have come.
	Stepwise bool

	inherited []inheritedBlocks

	// What take has found.
	times  []flow.Time
	keys   []string
	hashes []uint64
}

// inheritedBlocks is the blocks of a subtask from before a rescale. Only the keys of some key groups count.
type inheritedBlocks struct {
	timers    *timeservice.Timers[string, struct{}]
	groups    flow.KeyGroupRange
	maxGroups int
	width     int // of how many key groups the blocks have keys
	n         int // about how many keys count
}

const (
	// blockHead is the bytes of a block's number, by which timers of one time are in order. Each key follows behind its length.
	blockHead = 8
	// blockBytes is the size from which a block is full. A block is the key of a timer, and an index in memory may hold some of these keys.
	blockBytes = 512
	// The capacity of the buffer, which does not count in a memory budget. Moving it to timers pauses the subtask for some milliseconds.
	heapDueBytes, budgetedDueBytes = 2 << 20, 128 << 10
	// takenKeys is how many keys take collects, so that a table looks them up side by side.
	takenKeys = 128
)

func NewTimers(ctx *operators.Context) *Timers {
	return &Timers{service: newBlockTimers(ctx), capacity: dueCapacity(ctx)}
}

// NewPerKeyTimers makes an agenda that has a timer for each key and time. Keys of one time are in their own order.
func NewPerKeyTimers(ctx *operators.Context) *Timers {
	timers := operators.NewKeyTimers(ctx, "timers", PackedKey)
	return &Timers{service: timers, capacity: dueCapacity(ctx), byKey: true, buffer: timerBuffer{byKey: true}}
}

func dueCapacity(ctx *operators.Context) int {
	if ctx.State().Budgeted() {
		return budgetedDueBytes
	}
	return heapDueBytes
}

// newBlockTimers makes timers whose keys are blocks. A block has keys of many key groups, so all timers count as one group.
func newBlockTimers(ctx *operators.Context) *timeservice.Timers[string, struct{}] {
	timers := operators.NewKeyTimers(ctx, "timers", PackedKey)
	timers.CountByKeyGroup(1)
	return timers
}

// Add notes a copy of a key for a time.
func (a *Timers) Add(t flow.Time, key string) {
	a.buffer.add(t, key)
	if a.buffer.bytes() >= a.capacity {
		a.flushBuffer()
	}
}

// flushBuffer gives the keys of the buffer their timers.
func (a *Timers) flushBuffer() {
	var block []byte
	var due flow.Time // of block
	for t, key, ok := a.buffer.pop(flow.MaxTime); ok; t, key, ok = a.buffer.pop(flow.MaxTime) {
		if a.byKey {
			a.register(t, key)
			continue
		}
		if len(block) > 0 && (t != due || len(block) >= blockBytes) {
			a.register(due, rowdata.View(block))
			block = block[:0]
		}
		if len(block) == 0 {
			a.blocks++
			block, due = binary.BigEndian.AppendUint64(block, a.blocks), t
		}
		block = append(binary.AppendUvarint(block, uint64(len(key))), key...)
		a.n++
	}
	if len(block) > 0 {
		a.register(due, rowdata.View(block))
	}
}

func (a *Timers) register(t flow.Time, key string) {
	a.service.Register(t, flow.HashString(key), strings.Clone(key), struct{}{})
}

// takeDue takes out some of the earliest keys whose time has come by now, and reports whether there were any. A key that is kept must be
// copied, or it keeps the memory of others alive.
func (a *Timers) takeDue(now flow.Time) bool {
	clear(a.keys)
	a.times, a.keys, a.hashes = a.times[:0], a.keys[:0], a.hashes[:0]
	for len(a.keys) < takenKeys {
		timers, old := a.earliest()
		next, some := timers.Next()
		until := now
		if a.Stepwise && len(a.keys) > 0 {
			until = a.times[0]
		}
		if some && next <= min(until, a.buffer.next()) { // timers are older than the buffer
			a.takeTimer(timers, old, next)
			continue
		}
		if some && next <= until {
			until = next - 1
		}
		if !a.takeBuffered(until) {
			break
		}
	}
	return len(a.keys) > 0
}

// takeBuffered takes keys of the buffer, and reports whether there were any.
func (a *Timers) takeBuffered(until flow.Time) bool {
	had := len(a.keys)
	for len(a.keys) < takenKeys {
		t, key, ok := a.buffer.pop(until)
		if !ok {
			break
		}
		a.taken(t, key, flow.HashString(key))
		if a.Stepwise {
			until = t
		}
	}
	return len(a.keys) > had
}

// takeTimer takes the keys of the first of some timers, which has the time t.
func (a *Timers) takeTimer(timers *timeservice.Timers[string, struct{}], old *inheritedBlocks, t flow.Time) {
	timer, _ := timers.PopDue(t)
	if a.byKey {
		a.taken(t, timer.Key, flow.HashString(timer.Key))
		return
	}
	had := len(a.keys)
	for rest := timer.Key[blockHead:]; rest != ""; {
		size, w := rowdata.Uvarint(rest)
		key := rest[w : w+size]
		if hash := flow.HashString(key); old == nil || old.groups.Contains(flow.KeyGroup(hash, old.maxGroups)) {
			a.taken(t, key, hash)
		}
		rest = rest[w+size:]
	}
	if old == nil {
		a.n -= len(a.keys) - had
	} else if old.n -= len(a.keys) - had; timers.Len() == 0 {
		timers.Clear() // frees their memory
		a.inherited = slices.DeleteFunc(a.inherited, func(b inheritedBlocks) bool { return b.timers == timers })
	}
}

func (a *Timers) taken(t flow.Time, key string, hash uint64) {
	a.times, a.keys, a.hashes = append(a.times, t), append(a.keys, key), append(a.hashes, hash)
}

// earliest is the timers that have the next block. old is nil unless they are inherited; those come first among equal times.
func (a *Timers) earliest() (timers *timeservice.Timers[string, struct{}], old *inheritedBlocks) {
	timers = a.service
	for i, b := range a.inherited {
		least, _ := timers.Next()
		if t, ok := b.timers.Next(); ok && t <= least {
			timers, old = b.timers, &a.inherited[i]
		}
	}
	return timers, old
}

// Next is the earliest time, if there is a key. After a rescale it may be that of another subtask's key.
func (a *Timers) Next() (flow.Time, bool) {
	timers, _ := a.earliest()
	t, ok := timers.Next()
	return min(t, a.buffer.next()), ok || a.buffer.n > 0
}

// Len is the number of keys. After a rescale it is an estimate.
func (a *Timers) Len() int {
	n := a.n + a.buffer.n
	if a.byKey {
		n += a.service.Len()
	}
	for _, b := range a.inherited {
		n += max(b.n, 1)
	}
	return n
}

// ScheduleWakeUp asks for a call of ProcessingTime at the earliest time, for an agenda that goes by the clock.
func (a *Timers) ScheduleWakeUp(ctx *operators.Context) {
	if t, ok := a.Next(); ok {
		ctx.Task.WakeAt(t)
	}
}

// SingleTimer keeps a key on an agenda once, however often it asks for a visit. It is not stored: without it, a key is visited once too often.
type SingleTimer struct {
	at  flow.Time
	set bool
}

// Set has a key visited at t at the latest. now is the time of the current visit. The visitor must ask again each time.
func (x *SingleTimer) Set(a *Timers, t, now flow.Time, key string) {
	if !x.set || x.at <= now || t < x.at {
		*x = SingleTimer{t, true}
		a.Add(t, key)
	}
}

// dueTimes is a queue of timers.
type dueTimes interface {
	Next() (flow.Time, bool)
	Len() int
}

func WaitsOf(kind string, dues dueTimes) operators.Waits {
	w := operators.Waits{Kind: kind, Next: flow.MaxTime, Count: int64(dues.Len())}
	if next, ok := dues.Next(); ok {
		w.Next = next.Add(1)
	}
	return w
}
