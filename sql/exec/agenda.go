package exec

import (
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/timeservice"
)

// agenda has the keys that are to be looked at when a time has come, those of one time in the order in which they were added. A key may be
// there twice. A block of keys shares one timer. It is an index of a table: see index.go.
type agenda struct {
	timers *timeservice.Timers[string, struct{}] // whose keys are blocks
	open   []keyBlock                            // that have no timer yet
	places map[flow.Time]int                     // in open
	bytes  int                                   // in open
	blocks uint64                                // how many there have been
	n      int                                   // of keys
	byKey  bool                                  // the keys of timers are those of the table, and there are no blocks

	inherited []inheritedBlocks

	// What take has found.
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

// keyBlock is keys of one time. Its bytes are its number, by which timers of one time are in order, then each key behind its length.
type keyBlock struct {
	time  flow.Time
	bytes []byte
}

const (
	// blockHead is the bytes of a block's number.
	blockHead = 8
	// openBytes is how many bytes of keys are collected before they get their timers: a few hundred keys.
	openBytes = 4 << 10
	// blockBytes is the size from which a block is full. A block is the key of a timer, and an index in memory may hold some of these keys.
	blockBytes = 512
)

func newAgenda(ctx *operators.Context) *agenda {
	return &agenda{timers: newBlockTimers(ctx), places: map[flow.Time]int{}}
}

// newBlockTimers makes timers whose keys are blocks. A block has keys of many key groups, so all timers count as one group.
func newBlockTimers(ctx *operators.Context) *timeservice.Timers[string, struct{}] {
	timers := operators.NewKeyTimers(ctx, "timers", textKey)
	timers.CountByKeyGroup(1)
	return timers
}

// add notes a copy of a key for a time.
func (a *agenda) add(t flow.Time, key string) {
	b := a.block(t)
	b.bytes = append(binary.AppendUvarint(b.bytes, uint64(len(key))), key...)
	a.n++
	if a.bytes += 1 + len(key); a.bytes >= openBytes {
		a.seal()
	}
}

// block is the open block of a time.
func (a *agenda) block(t flow.Time) *keyBlock {
	n := len(a.open)
	if n > 0 && a.open[n-1].time == t && len(a.open[n-1].bytes) < blockBytes {
		return &a.open[n-1]
	}
	if at, ok := a.places[t]; ok && len(a.open[at].bytes) < blockBytes {
		return &a.open[at]
	}
	a.blocks++
	a.places[t], a.open = n, slices.Grow(a.open, 1)[:n+1]
	a.open[n] = keyBlock{t, binary.BigEndian.AppendUint64(a.open[n].bytes[:0], a.blocks)}
	return &a.open[n]
}

// seal gives the open blocks their timers.
func (a *agenda) seal() {
	for _, b := range a.open {
		a.timers.Register(b.time, flow.HashBytes(b.bytes), string(b.bytes), struct{}{})
		delete(a.places, b.time)
	}
	a.open, a.bytes = a.open[:0], 0
}

// take takes out a block of the earliest time, if that has come by now.
func (a *agenda) take(now flow.Time) (t flow.Time, ok bool) {
	for a.keys, a.hashes = a.keys[:0], a.hashes[:0]; len(a.keys) == 0; {
		timers, old := a.earliest()
		timer, ok := timers.PopDue(now)
		if !ok {
			return 0, false
		}
		for rest := timer.Key[blockHead:]; rest != ""; {
			size, w := uvarint(rest)
			key := rest[w : w+size]
			if hash := flow.HashString(key); old == nil || old.groups.Contains(flow.KeyGroup(hash, old.maxGroups)) {
				a.keys, a.hashes = append(a.keys, key), append(a.hashes, hash)
			}
			rest = rest[w+size:]
		}
		if t = timer.Time; old == nil {
			a.n -= len(a.keys)
		} else if old.n -= len(a.keys); timers.Len() == 0 {
			timers.Clear() // frees their memory
			a.inherited = slices.DeleteFunc(a.inherited, func(b inheritedBlocks) bool { return b.timers == timers })
		}
	}
	return t, true
}

// earliest is the timers that have the next block. old is nil unless they are inherited; those come first among equal times.
func (a *agenda) earliest() (timers *timeservice.Timers[string, struct{}], old *inheritedBlocks) {
	a.seal()
	timers = a.timers
	for i, b := range a.inherited {
		least, _ := timers.Next()
		if t, ok := b.timers.Next(); ok && t <= least {
			timers, old = b.timers, &a.inherited[i]
		}
	}
	return timers, old
}

// Next is the earliest time, if there is a key. After a rescale it may be that of another subtask's key.
func (a *agenda) Next() (flow.Time, bool) {
	timers, _ := a.earliest()
	return timers.Next()
}

// Len is the number of keys. After a rescale it is an estimate.
func (a *agenda) Len() int {
	n := a.n
	for _, b := range a.inherited {
		n += max(b.n, 1)
	}
	return n
}

// wake asks for a call of ProcessingTime at the earliest time, for an agenda that goes by the clock.
func (a *agenda) wake(ctx *operators.Context) {
	if t, ok := a.Next(); ok {
		ctx.Task.WakeAt(t)
	}
}

// eachDue is for operators with a timer for each row. It visits each key once that has timers up to now, so visit must deal with all rows
// of the key that are due. It returns false when it pauses.
func eachDue(ctx *operators.Context, timers *timeservice.Timers[string, struct{}], now flow.Time, visit func(key string)) (done bool) {
	const lookEvery, remembered = 64, 1 << 16 // keys
	seen := map[string]bool{}
	for t, ok := timers.PopDue(now); ok; t, ok = timers.PopDue(now) {
		if seen[t.Key] {
			continue
		}
		if len(seen) == remembered {
			clear(seen)
		}
		seen[t.Key] = true
		if visit(t.Key); len(seen)%lookEvery == 0 && pauses(ctx, len(seen)) {
			return false
		}
	}
	return true
}
