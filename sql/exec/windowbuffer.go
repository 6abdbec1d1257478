package exec

import (
	"cmp"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// A window that begins and ends between two checkpoints needs no keyed state. So new windows begin in a small write buffer, which only appends
// and is dropped as a whole. They move to keyed state when a checkpoint comes or the buffer is full, and stay there.

const (
	// maxBufferedBytes bounds the keys and accumulators in the buffer.
	maxBufferedBytes = 4 << 20
	// minBufferedRows is how many rows a batch needs to begin a window in the buffer. A slow stream has nothing to gain.
	minBufferedRows = 8
)

// bufferedWindow is the groups of one window, or of one step of HOP, in the order in which they came.
type bufferedWindow struct {
	due   flow.Time
	keys  []byte   // packed, one behind the other
	ends  []uint32 // of each key
	memos []uint64 // the accumulators of each group
	slots []uint64 // an open table: the lower half of a key's hash, then the number of its group plus 1
	sink  uint64   // keeps the reads of fetch from being optimized away
}

func (w *bufferedWindow) key(group int) string {
	if group == 0 {
		return view(w.keys[:w.ends[0]])
	}
	return view(w.keys[w.ends[group-1]:w.ends[group]])
}

// group is the number of a key's group. A new group has so many words of accumulators.
func (w *bufferedWindow) group(key string, hash uint64, words int) int {
	if 4*len(w.ends) >= 3*len(w.slots) {
		w.reserve(len(w.ends)+1, len(w.keys), words)
	}
	mask := uint64(len(w.slots) - 1)
	at := hash & mask
	for ; w.slots[at] != 0; at = (at + 1) & mask {
		if s := w.slots[at]; uint32(s>>32) == uint32(hash) && w.key(int(uint32(s)-1)) == key {
			return int(uint32(s) - 1)
		}
	}
	w.keys, w.memos = append(w.keys, key...), append(w.memos, make([]uint64, words)...)
	w.ends = append(w.ends, uint32(len(w.keys)))
	w.slots[at] = hash<<32 | uint64(len(w.ends))
	return len(w.ends) - 1
}

// fetch brings the slots of some keys into the processor's cache, side by side.
func (w *bufferedWindow) fetch(hashes []uint64) {
	if len(w.slots) == 0 {
		return
	}
	slots, sum := w.slots, uint64(0)
	for _, h := range hashes {
		sum += slots[h&uint64(len(slots)-1)]
	}
	w.sink = sum
}

// reserve makes room for so many more groups, and bytes of their keys.
func (w *bufferedWindow) reserve(groups, bytes, words int) {
	w.keys, w.memos, w.ends = slices.Grow(w.keys, bytes), slices.Grow(w.memos, groups*words), slices.Grow(w.ends, groups)
	old, size := w.slots, max(16, 1<<bits.Len(uint((len(w.ends)+groups)*5/4)))
	if size <= len(old) {
		return
	}
	w.slots = make([]uint64, size)
	mask := uint64(len(w.slots) - 1)
	for _, s := range old {
		if s == 0 {
			continue
		}
		at := s >> 32 & mask
		for w.slots[at] != 0 {
			at = (at + 1) & mask
		}
		w.slots[at] = s
	}
}

// clear drops all groups, and keeps their memory unless that is far too large.
func (w *bufferedWindow) clear() {
	if 16*len(w.ends) < len(w.slots) {
		*w = bufferedWindow{}
	}
	clear(w.slots)
	w.keys, w.ends, w.memos = w.keys[:0], w.ends[:0], w.memos[:0]
}

// windowBuffer is the write buffer of an operator. It takes accumulators without pointers only: others have no fixed size.
type windowBuffer struct {
	words   int                       // of the accumulators of a group
	dueAt   func(end int64) flow.Time // of a value of the column that tells windows apart
	dues    *agenda                   // of keyed state
	stored  flow.Time                 // keyed state has no window that is due later
	windows []*bufferedWindow         // in the order of time, all behind stored
	free    *bufferedWindow
	traced  bool // the next batch is a traced row

	// Of the current batch.
	older, newer []int32 // rows
	places       []bufferedGroup
	memos        []unsafe.Pointer
}

type bufferedGroup struct {
	window *bufferedWindow
	group  int
}

func newWindowBuffer(aggs *aggregator, dues *agenda, dueAt func(end int64) flow.Time) windowBuffer {
	return windowBuffer{words: aggs.words, dues: dues, dueAt: dueAt, stored: flow.MaxTime} // which windows were restored is not known
}

// split divides rows into those for keyed state and those for the buffer. Windows that are due up to late are not for the buffer.
func (b *windowBuffer) split(ctx *operators.Context, ends []int64, rows []int32, late flow.Time) (older, newer []int32) {
	if b.dues.Len() == 0 {
		b.stored = flow.MinTime
	}
	few := len(b.windows) == 0 && len(rows) < minBufferedRows && (b.traced || !ctx.RampingUp())
	b.traced = false
	b.older, b.newer = b.older[:0], b.newer[:0]
	for len(rows) > 0 {
		n := runOf(ends, rows)
		if due := b.dueAt(ends[rows[0]]); few || due <= max(b.stored, late) {
			b.older, b.stored = append(b.older, rows[:n]...), max(b.stored, due)
		} else {
			b.newer = append(b.newer, rows[:n]...)
		}
		rows = rows[n:]
	}
	return b.older, b.newer
}

// find is the accumulators of each of some keys, in the window of the key's first row. They are valid until the next call.
func (b *windowBuffer) find(found *distincts, ends []int64) []unsafe.Pointer {
	b.places, b.memos = sized(b.places, len(found.keys)), sized(b.memos, len(found.keys))
	end := ends[found.first[0]]
	w := b.window(b.dueAt(end))
	w.fetch(found.hashes)
	for k, r := range found.first {
		if ends[r] != end {
			end, w = ends[r], b.window(b.dueAt(ends[r]))
		}
		b.places[k] = bufferedGroup{w, w.group(found.keys[k], found.hashes[k], b.words)}
	}
	for k, p := range b.places { // accumulators do not move any more
		b.memos[k] = b.memo(p.window, p.group)
	}
	clear(b.places)
	return b.memos
}

func (b *windowBuffer) memo(w *bufferedWindow, group int) unsafe.Pointer {
	return unsafe.Pointer(&w.memos[group*b.words])
}

func (b *windowBuffer) window(due flow.Time) *bufferedWindow {
	at, found := slices.BinarySearchFunc(b.windows, due, func(w *bufferedWindow, t flow.Time) int { return cmp.Compare(w.due, t) })
	if found {
		return b.windows[at]
	}
	w := cmp.Or(b.free, &bufferedWindow{})
	if b.free == nil && at > 0 && at == len(b.windows) { // it will be about as large as the one before
		w.reserve(len(b.windows[at-1].ends), len(b.windows[at-1].keys), b.words)
	}
	w.due, b.free, b.windows = due, nil, slices.Insert(b.windows, at, w)
	return w
}

// full says whether the buffer must be drained. Keyed state takes all groups in one call, so they are no more than it can take without a trim.
func (b *windowBuffer) full(ctx *operators.Context) bool {
	size, groups := 0, 0
	for _, w := range b.windows {
		size, groups = size+len(w.keys)+8*len(w.memos), groups+len(w.ends)
	}
	return size > maxBufferedBytes || len(b.windows) > maxHeldWindows || ctx.State().NeedsTrim(groups)
}

// dropFirst forgets the earliest window.
func (b *windowBuffer) dropFirst() {
	b.free = b.windows[0]
	b.free.clear()
	b.windows = slices.Delete(b.windows, 0, 1)
}

// drain empties the buffer. It copies the accumulators of each group to the memory that to returns.
func (b *windowBuffer) drain(to func(due flow.Time, key string) unsafe.Pointer) {
	for _, w := range b.windows {
		for i := range w.ends {
			copy(unsafe.Slice((*uint64)(to(w.due, w.key(i))), b.words), w.memos[i*b.words:])
		}
		b.stored = w.due
	}
	b.windows, b.free = nil, nil
}

// waits adds the groups of the buffer to those that wait in keyed state. None is due before from.
func (b *windowBuffer) waits(from flow.Time) operators.Waits {
	waits := waitsOf("window", b.dues)
	for _, w := range b.windows {
		waits.Next, waits.Count = min(waits.Next, max(from, w.due).Add(1)), waits.Count+int64(len(w.ends))
	}
	return waits
}
