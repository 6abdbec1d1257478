package groupstate

import (
	"cmp"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// maxBufferedBytes bounds the keys and accumulators in the buffer.
	maxBufferedBytes = 4 << 20
	// MaxBufferedWindows bounds the windows in the buffer, and so what one watermark emits.
	MaxBufferedWindows = 16
	// MinBufferedRows is how many rows a batch needs to begin a window in the buffer. A slow stream has nothing to gain.
	MinBufferedRows = 8
)

// WindowBuffer is the write buffer of a window aggregation.
//
// A window that begins and ends between two checkpoints needs no keyed state. So new windows begin in this small
// buffer, where groups are only appended and a window is dropped as a whole. They move to keyed state when a checkpoint
// comes or the buffer is full, and stay there.
//
// It takes only accumulators without pointers, because others have no fixed size.
//
// The operator calls Split for each batch, and Find for the rows that go to the buffer. It emits Windows[0] when that
// is due, and calls DropFirst. It calls Drain before a checkpoint, and when the buffer is Full. No window is in both
// places.
type WindowBuffer struct {
	Words       int                       // the size of a group's accumulators, in 64-bit words
	dueAt       func(end int64) flow.Time // when a window fires, given its value of the column that identifies windows
	timers      *opstate.Timers           // one for each group in keyed state
	storedUntil flow.Time                 // keyed state has no window that is due later
	Windows     []*BufferedWindow         // in the order of time, all due after storedUntil
	free        *BufferedWindow           // an empty window for reuse, or nil
	Traced      bool                      // set by the operator if the next batch is a single row that is being traced

	// Scratch memory for the current batch.
	forState, forBuffer []int32 // the result of Split
	groups              []bufferedGroup
	found               []unsafe.Pointer // the result of Find
}

// bufferedGroup locates the group of a key.
type bufferedGroup struct {
	window *BufferedWindow
	group  int
}

// NewWindowBuffer returns an empty buffer. timers are those of the windows in keyed state.
func NewWindowBuffer(aggs *accum.Aggregator, timers *opstate.Timers, dueAt func(end int64) flow.Time) WindowBuffer {
	// Any window may have been restored, so none is buffered until keyed state is empty.
	return WindowBuffer{Words: aggs.Words, timers: timers, dueAt: dueAt, storedUntil: flow.MaxTime}
}

// Split divides rows into those for keyed state and those for the buffer. windowEnds is the column that identifies
// the window of each row. Windows that are due at or before lateUntil are late, and are never buffered.
func (b *WindowBuffer) Split(
	ctx *operators.Context, windowEnds []int64, rows []int32, lateUntil flow.Time,
) (forState, forBuffer []int32) {
	if b.timers.Len() == 0 { // keyed state is empty
		b.storedUntil = flow.MinTime
	}
	// A small batch means a slow stream, which does not start to use the buffer.
	smallFirstBatch := len(b.Windows) == 0 && len(rows) < MinBufferedRows
	tooFewRows := smallFirstBatch && !b.exemptsSmallBatch(ctx)
	b.Traced = false
	b.forState, b.forBuffer = b.forState[:0], b.forBuffer[:0]
	for len(rows) > 0 {
		n := rowdata.RunLength(windowEnds, rows) // the next n rows have the same window
		due := b.dueAt(windowEnds[rows[0]])
		if tooFewRows || due <= max(b.storedUntil, lateUntil) {
			b.forState = append(b.forState, rows[:n]...)
			b.storedUntil = max(b.storedUntil, due)
		} else {
			b.forBuffer = append(b.forBuffer, rows[:n]...)
		}
		rows = rows[n:]
	}
	return b.forState, b.forBuffer
}

// exemptsSmallBatch reports whether the current batch may start the buffer although it is small. While a job ramps up,
// even a fast stream has small batches. A traced row is never exempt, because a trace shows only keyed state.
func (b *WindowBuffer) exemptsSmallBatch(ctx *operators.Context) bool {
	return !b.Traced && ctx.RampingUp()
}

// Find returns the accumulators of each key, in the window of the key's first row. It adds the missing groups. The
// result is valid until the next call.
func (b *WindowBuffer) Find(keys *rowdata.BatchKeys, windowEnds []int64) []unsafe.Pointer {
	b.groups = rowdata.Resize(b.groups, len(keys.Keys))
	b.found = rowdata.Resize(b.found, len(keys.Keys))
	end := windowEnds[keys.FirstRow[0]]
	w := b.window(b.dueAt(end))
	w.Prefetch(keys.Hashes)
	for k, r := range keys.FirstRow {
		if windowEnds[r] != end {
			end, w = windowEnds[r], b.window(b.dueAt(windowEnds[r]))
		}
		b.groups[k] = bufferedGroup{w, w.Group(keys.Keys[k], keys.Hashes[k], b.Words)}
	}
	for k, p := range b.groups { // take addresses only now, because adding a group may move the accumulators
		b.found[k] = b.Accumulators(p.window, p.group)
	}
	clear(b.groups)
	return b.found
}

// Accumulators returns the accumulators of a group. They move when the window gets another group.
func (b *WindowBuffer) Accumulators(w *BufferedWindow, group int) unsafe.Pointer {
	return unsafe.Pointer(&w.accs[group*b.Words])
}

// window returns the window that is due at a time, which it adds if necessary.
func (b *WindowBuffer) window(due flow.Time) *BufferedWindow {
	at, found := slices.BinarySearchFunc(b.Windows, due, func(w *BufferedWindow, t flow.Time) int { return cmp.Compare(w.Due, t) })
	if found {
		return b.Windows[at]
	}
	w := cmp.Or(b.free, &BufferedWindow{})
	if b.free == nil && at > 0 && at == len(b.Windows) { // it will be about as large as the previous window
		w.reserve(b.Windows[at-1].NumGroups(), len(b.Windows[at-1].keys), b.Words)
	}
	w.Due = due
	b.free = nil
	b.Windows = slices.Insert(b.Windows, at, w)
	return w
}

// Full reports whether the buffer must be drained. Drain moves all groups in one call, so there must be no more of them
// than keyed state can take before it has to evict entries to disk.
func (b *WindowBuffer) Full(ctx *operators.Context) bool {
	size, groups := 0, 0
	for _, w := range b.Windows {
		size, groups = size+len(w.keys)+8*len(w.accs), groups+w.NumGroups()
	}
	return size > maxBufferedBytes || len(b.Windows) > MaxBufferedWindows || ctx.State().NeedsTrim(groups)
}

// DropFirst forgets the earliest window.
func (b *WindowBuffer) DropFirst() {
	b.free = b.Windows[0]
	b.free.Clear()
	b.Windows = slices.Delete(b.Windows, 0, 1)
}

// Drain moves all groups to keyed state. It copies the accumulators of each to the memory that
// storedGroup returns, which is that of the same group in keyed state.
func (b *WindowBuffer) Drain(storedGroup func(due flow.Time, key string) unsafe.Pointer) {
	for _, w := range b.Windows {
		for i := range w.NumGroups() {
			copy(unsafe.Slice((*uint64)(storedGroup(w.Due, w.Key(i))), b.Words), w.accs[i*b.Words:])
		}
		b.storedUntil = w.Due
	}
	b.Windows, b.free = nil, nil
}

// Waits reports for the metrics how many groups wait for a watermark, in keyed state and in the buffer together, and
// when the next is due. nextFiring is the earliest time at which the operator can emit, so no buffered window is
// reported as due before it.
func (b *WindowBuffer) Waits(nextFiring flow.Time) operators.Waits {
	waits := opstate.WaitsOf("window", b.timers)
	for _, w := range b.Windows {
		// Due is the last millisecond of a window. The metric shows the window's end, which is one later.
		waits.Next = min(waits.Next, max(nextFiring, w.Due).Add(1))
		waits.Count += int64(w.NumGroups())
	}
	return waits
}

// BufferedWindow is a hash table of the groups of one window, or of one step of HOP. Groups are numbered in insertion
// order.
type BufferedWindow struct {
	Due        flow.Time // when the window fires
	keys       []byte    // the packed keys, concatenated
	keyOffsets []uint32  // for each group, the offset in keys just after its key
	accs       []uint64  // the accumulators of each group
	// slots is the hash table, with linear probing. The upper 32 bits of a slot are the lower 32 bits of a key's hash, and
	// its lower 32 bits are the number of the key's group plus 1. A free slot is 0.
	slots []uint64
	sink  uint64 // keeps the reads of Prefetch from being optimized away
}

// NumGroups returns the number of groups.
func (w *BufferedWindow) NumGroups() int { return len(w.keyOffsets) }

// Key returns the packed key of a group. It shares the window's memory.
func (w *BufferedWindow) Key(group int) string {
	if group == 0 {
		return rowdata.View(w.keys[:w.keyOffsets[0]])
	}
	return rowdata.View(w.keys[w.keyOffsets[group-1]:w.keyOffsets[group]])
}

// Group returns the number of a key's group. For a new key it adds a group with the given words of empty accumulators.
func (w *BufferedWindow) Group(key string, hash uint64, words int) int {
	if 4*w.NumGroups() >= 3*len(w.slots) { // three quarters full
		w.reserve(w.NumGroups()+1, len(w.keys), words)
	}
	mask := uint64(len(w.slots) - 1)
	at := hash & mask
	for ; w.slots[at] != 0; at = (at + 1) & mask {
		if s := w.slots[at]; uint32(s>>32) == uint32(hash) && w.Key(int(uint32(s)-1)) == key {
			return int(uint32(s) - 1)
		}
	}
	w.keys, w.accs = append(w.keys, key...), append(w.accs, make([]uint64, words)...)
	w.keyOffsets = append(w.keyOffsets, uint32(len(w.keys)))
	w.slots[at] = hash<<32 | uint64(w.NumGroups())
	return w.NumGroups() - 1
}

// Prefetch loads the slots of some keys into the processor's cache, so that the cache misses overlap.
func (w *BufferedWindow) Prefetch(hashes []uint64) {
	if len(w.slots) == 0 {
		return
	}
	slots, sum := w.slots, uint64(0)
	for _, h := range hashes {
		sum += slots[h&uint64(len(slots)-1)]
	}
	w.sink = sum
}

// reserve makes room for more groups, and for more bytes of their keys.
func (w *BufferedWindow) reserve(groups, bytes, words int) {
	w.keys = slices.Grow(w.keys, bytes)
	w.accs = slices.Grow(w.accs, groups*words)
	w.keyOffsets = slices.Grow(w.keyOffsets, groups)
	old, size := w.slots, max(16, 1<<bits.Len(uint((w.NumGroups()+groups)*5/4)))
	if size <= len(old) {
		return
	}
	w.slots = make([]uint64, size)
	mask := uint64(len(w.slots) - 1)
	for _, s := range old {
		if s == 0 {
			continue
		}
		at := s >> 32 & mask // by the part of the hash that the slot holds
		for w.slots[at] != 0 {
			at = (at + 1) & mask
		}
		w.slots[at] = s
	}
}

// Clear drops all groups, and keeps their memory unless that is far too large.
func (w *BufferedWindow) Clear() {
	if 16*w.NumGroups() < len(w.slots) {
		*w = BufferedWindow{}
	}
	clear(w.slots)
	w.keys, w.keyOffsets, w.accs = w.keys[:0], w.keyOffsets[:0], w.accs[:0]
}
