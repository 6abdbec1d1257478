package opstate

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/timeservice"
)

// Timers holds the keys of a Table that must be visited when a time has come. Keys with the same time fire in the order
// in which they were added. A key that is added twice may fire twice, and no timer can be deleted.
//
// A key is in one of three places, which takeDue merges by time:
//
//   - buffer, a write buffer in memory, where all new keys begin.
//   - service, the engine's timer service. Keys move there when the buffer is full or a checkpoint stores them. To need
//     fewer timers, keys with the same time are concatenated into a block, and the block is the key of a single timer.
//   - inherited, the timer services of the subtasks from before a rescale.
//
// If a checkpoint has no usable timers, Table.RestoreTimers rebuilds them from the entries of the table.
type Timers struct {
	buffer       timerBuffer
	capacity     int                                   // of the buffer, in bytes
	service      *timeservice.Timers[string, struct{}] // its keys are blocks, unless byKey is set
	lastBlock    uint64                                // the number of the newest block; blocks are numbered from 1
	keysInBlocks int                                   // the number of keys in the blocks of service
	byKey        bool                                  // service has one timer for each key and time, and there are no blocks
	// OneTimePerCall makes takeDue return the keys of one time only. An operator sets it if a visit may add a timer that
	// is due already. That timer then still fires before those of later times.
	OneTimePerCall bool
	// Lookahead lets OneTimePerCall also take the keys that are due up to this much later, so that they are looked up
	// together. The order stays the same. A visit may then add timers only for its own key, and only few within that span.
	Lookahead flow.Time
	visiting  bool        // the keys of takeDue are being visited, with a Lookahead
	early     []flow.Time // the timers that the current visit has added before the last of those

	inherited []inheritedBlocks

	// The result of takeDue.
	times  []flow.Time
	keys   []string
	hashes []uint64
}

// inheritedBlocks are the timers of a subtask from before a rescale. They are restored as a whole, and the keys of
// other subtasks are skipped when a block fires.
type inheritedBlocks struct {
	timers        *timeservice.Timers[string, struct{}]
	ownedGroups   flow.KeyGroupRange // the key groups whose keys belong to this subtask
	maxGroups     int                // the maximum parallelism
	spannedGroups int                // how many key groups the blocks have keys of, including other subtasks' groups
	keyCount      int                // an estimate of how many of their keys belong to this subtask
}

const (
	// blockHeaderBytes is the size of a block's number, which orders the blocks of one time. The keys follow, each after
	// its length.
	blockHeaderBytes = 8
	// blockBytes is the size from which a block is full. It is small because a block is the key of a timer, and an
	// in-memory index may hold some of those keys.
	blockBytes = 512
	// The capacity of the write buffer, for state on the heap and for state with a memory budget. The budget does not
	// count the buffer, so the second is small. Flushing a buffer pauses the subtask for some milliseconds.
	heapBufferBytes, budgetedBufferBytes = 2 << 20, 128 << 10
	// maxTakenKeys is about how many keys takeDue collects, so that a table can look them up in one batch.
	maxTakenKeys = 128
)

// NewTimers returns empty Timers that store keys in blocks.
func NewTimers(ctx *operators.Context) *Timers {
	return &Timers{service: newBlockTimers(ctx), capacity: bufferCapacity(ctx)}
}

// NewPerKeyTimers returns empty Timers with one timer for each key and time. Keys with the same time fire in the order
// of their bytes.
func NewPerKeyTimers(ctx *operators.Context) *Timers {
	timers := operators.NewKeyTimers(ctx, "timers", PackedKey)
	return &Timers{service: timers, capacity: bufferCapacity(ctx), byKey: true, buffer: timerBuffer{byKey: true}}
}

// bufferCapacity returns the size of the write buffer, in bytes.
func bufferCapacity(ctx *operators.Context) int {
	if ctx.State().Budgeted() {
		return budgetedBufferBytes
	}
	return heapBufferBytes
}

// newBlockTimers returns a timer service whose keys are blocks. A block has keys of many key groups, so all timers
// count as one group.
func newBlockTimers(ctx *operators.Context) *timeservice.Timers[string, struct{}] {
	timers := operators.NewKeyTimers(ctx, "timers", PackedKey)
	timers.CountByKeyGroup(1)
	return timers
}

// Add registers a timer at t for a copy of key.
func (ts *Timers) Add(t flow.Time, key string) {
	if ts.visiting && t < ts.times[len(ts.times)-1] {
		ts.early = append(ts.early, t)
		return
	}
	ts.buffer.add(t, key)
	if ts.buffer.bytes() >= ts.capacity {
		ts.flushBuffer()
	}
}

// flushBuffer moves all keys of the write buffer to the timer service.
func (ts *Timers) flushBuffer() {
	var block []byte
	var due flow.Time // of block
	for t, key, ok := ts.buffer.pop(flow.MaxTime); ok; t, key, ok = ts.buffer.pop(flow.MaxTime) {
		if ts.byKey {
			ts.register(t, key)
			continue
		}
		if len(block) > 0 && (t != due || len(block) >= blockBytes) {
			ts.register(due, rowdata.View(block))
			block = block[:0]
		}
		if len(block) == 0 {
			ts.lastBlock++
			block, due = binary.BigEndian.AppendUint64(block, ts.lastBlock), t
		}
		block = append(binary.AppendUvarint(block, uint64(len(key))), key...)
		ts.keysInBlocks++
	}
	if len(block) > 0 {
		ts.register(due, rowdata.View(block))
	}
}

func (ts *Timers) register(t flow.Time, key string) {
	ts.service.Register(t, flow.HashString(key), strings.Clone(key), struct{}{})
}

// takeDue removes some of the earliest keys that are due at now, and reports whether there were any. It leaves them in
// ts.keys, with ts.times and ts.hashes. The keys share memory, so a caller that keeps one must copy it.
func (ts *Timers) takeDue(now flow.Time) bool {
	clear(ts.keys)
	ts.times, ts.keys, ts.hashes = ts.times[:0], ts.keys[:0], ts.hashes[:0]
	for len(ts.keys) < maxTakenKeys {
		timers, old := ts.earliest()
		next, hasTimer := timers.Next()
		until := now
		if ts.OneTimePerCall && len(ts.keys) > 0 {
			until = min(now, ts.times[0].Add(ts.Lookahead))
		}
		if hasTimer && next <= min(until, ts.buffer.next()) { // at equal times, the service's keys were added first
			ts.takeTimer(timers, old, next)
			continue
		}
		// The buffer is next, but only for the times before the service's next timer.
		if hasTimer && next <= until {
			until = next - 1
		}
		if !ts.takeBuffered(until) {
			break
		}
	}
	return len(ts.keys) > 0
}

// takeBuffered takes the keys of the write buffer that are due at until, and reports whether there were any.
func (ts *Timers) takeBuffered(until flow.Time) bool {
	had := len(ts.keys)
	for len(ts.keys) < maxTakenKeys {
		t, key, ok := ts.buffer.pop(until)
		if !ok {
			break
		}
		prefetch.String(key)
		ts.times, ts.keys = append(ts.times, t), append(ts.keys, key)
		if ts.OneTimePerCall {
			until = min(until, ts.times[0].Add(ts.Lookahead))
		}
	}
	for _, key := range ts.keys[had:] {
		ts.hashes = append(ts.hashes, flow.HashString(key))
	}
	return len(ts.keys) > had
}

// takeTimer takes the keys of the first timer of a service, which has the time t. old is nil unless the service is
// inherited.
func (ts *Timers) takeTimer(timers *timeservice.Timers[string, struct{}], old *inheritedBlocks, t flow.Time) {
	timer, _ := timers.PopDue(t)
	if ts.byKey {
		ts.appendTaken(t, timer.Key, flow.HashString(timer.Key))
		return
	}
	had := len(ts.keys)
	for rest := timer.Key[blockHeaderBytes:]; rest != ""; {
		size, w := rowdata.Uvarint(rest) // the length of the key, and the width of that length
		key := rest[w : w+size]
		if hash := flow.HashString(key); old == nil || old.ownedGroups.Contains(flow.KeyGroup(hash, old.maxGroups)) {
			ts.appendTaken(t, key, hash)
		}
		rest = rest[w+size:]
	}
	if old == nil {
		ts.keysInBlocks -= len(ts.keys) - had
		return
	}
	old.keyCount -= len(ts.keys) - had
	if timers.Len() == 0 {
		timers.Clear() // frees their memory
		ts.inherited = slices.DeleteFunc(ts.inherited, func(b inheritedBlocks) bool { return b.timers == timers })
	}
}

func (ts *Timers) appendTaken(t flow.Time, key string, hash uint64) {
	ts.times, ts.keys, ts.hashes = append(ts.times, t), append(ts.keys, key), append(ts.hashes, hash)
}

// earliest returns the service that has the next timer. old is nil unless it is inherited. At equal times, inherited
// services come first.
func (ts *Timers) earliest() (timers *timeservice.Timers[string, struct{}], old *inheritedBlocks) {
	timers = ts.service
	for i, b := range ts.inherited {
		least, _ := timers.Next()
		if t, ok := b.timers.Next(); ok && t <= least {
			timers, old = b.timers, &ts.inherited[i]
		}
	}
	return timers, old
}

// Next returns the time of the earliest timer, if there is one. After a rescale it may be that of another subtask's
// key.
func (ts *Timers) Next() (flow.Time, bool) {
	timers, _ := ts.earliest()
	t, ok := timers.Next()
	return min(t, ts.buffer.next()), ok || ts.buffer.n > 0
}

// Len is the number of keys. After a rescale it is an estimate.
func (ts *Timers) Len() int {
	n := ts.keysInBlocks + ts.buffer.n
	if ts.byKey {
		n += ts.service.Len()
	}
	for _, b := range ts.inherited {
		n += max(b.keyCount, 1) // an inherited service is never empty, whatever the estimate says
	}
	return n
}

// ScheduleWakeUp asks for a call of ProcessingTime at the earliest timer. It is for Timers in processing time.
func (ts *Timers) ScheduleWakeUp(ctx *operators.Context) {
	if t, ok := ts.Next(); ok {
		ctx.Task.WakeAt(t)
	}
}

// SingleTimer is a field of a key's state that avoids duplicate timers: it remembers the earliest one that is
// registered. It is not stored, because losing it only causes an extra visit.
type SingleTimer struct {
	at  flow.Time
	set bool
}

// Set makes sure that a key is visited at t or earlier. It adds a timer unless the remembered one is still to come at
// now, and no later than t. So a visit may come early, and the visitor must then call Set again.
func (x *SingleTimer) Set(ts *Timers, t, now flow.Time, key string) {
	if !x.set || x.at <= now || t < x.at {
		*x = SingleTimer{t, true}
		ts.Add(t, key)
	}
}

// timerQueue is implemented by Timers and by the engine's timer services.
type timerQueue interface {
	Next() (flow.Time, bool)
	Len() int
}

// WaitsOf reports how many timers are pending and when the next one fires, for an operator's metrics. kind says what
// they wait for, such as "window". A timer is at the last millisecond of its window, so the reported time is one later.
func WaitsOf(kind string, timers timerQueue) operators.Waits {
	w := operators.Waits{Kind: kind, Next: flow.MaxTime, Count: int64(timers.Len())}
	if next, ok := timers.Next(); ok {
		w.Next = next.Add(1)
	}
	return w
}
