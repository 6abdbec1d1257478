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

// A window that begins and ends between two checkpoints needs no keyed state. So new windows begin in a small write buffer, which only appends
// and is dropped as a whole. They move to keyed state when a checkpoint comes or the buffer is full, and stay there.

const (
	// maxBufferedBytes bounds the keys and accumulators in the buffer.
	maxBufferedBytes = 4 << 20
	// MaxBufferedWindows bounds the windows in the buffer, and so what one watermark emits.
	MaxBufferedWindows = 16
	// MinBufferedRows is how many rows a batch needs to begin a window in the buffer. A slow stream has nothing to gain.
	MinBufferedRows = 8
)

// BufferedWindow is the groups of one window, or of one step of HOP, in the order in which they came.
type BufferedWindow struct {
	Due   flow.Time
	keys  []byte   // packed, one behind the other
	Ends  []uint32 // of each key
	memos []uint64 // the accumulators of each group
	slots []uint64 // an open table: the lower half of a key's hash, then the number of its group plus 1
	sink  uint64   // keeps the reads of fetch from being optimized away
}

func (w *BufferedWindow) Key(group int) string {
	if group == 0 {
		return rowdata.View(w.keys[:w.Ends[0]])
	}
	return rowdata.View(w.keys[w.Ends[group-1]:w.Ends[group]])
}

// Group is the number of a key's group. A new group has so many words of accumulators.
func (w *BufferedWindow) Group(key string, hash uint64, words int) int {
	if 4*len(w.Ends) >= 3*len(w.slots) {
		w.reserve(len(w.Ends)+1, len(w.keys), words)
	}
	mask := uint64(len(w.slots) - 1)
	at := hash & mask
	for ; w.slots[at] != 0; at = (at + 1) & mask {
		if s := w.slots[at]; uint32(s>>32) == uint32(hash) && w.Key(int(uint32(s)-1)) == key {
			return int(uint32(s) - 1)
		}
	}
	w.keys, w.memos = append(w.keys, key...), append(w.memos, make([]uint64, words)...)
	w.Ends = append(w.Ends, uint32(len(w.keys)))
	w.slots[at] = hash<<32 | uint64(len(w.Ends))
	return len(w.Ends) - 1
}

// Fetch brings the slots of some keys into the processor's cache, side by side.
func (w *BufferedWindow) Fetch(hashes []uint64) {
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
func (w *BufferedWindow) reserve(groups, bytes, words int) {
	w.keys, w.memos, w.Ends = slices.Grow(w.keys, bytes), slices.Grow(w.memos, groups*words), slices.Grow(w.Ends, groups)
	old, size := w.slots, max(16, 1<<bits.Len(uint((len(w.Ends)+groups)*5/4)))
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

// Clear drops all groups, and keeps their memory unless that is far too large.
func (w *BufferedWindow) Clear() {
	if 16*len(w.Ends) < len(w.slots) {
		*w = BufferedWindow{}
	}
	clear(w.slots)
	w.keys, w.Ends, w.memos = w.keys[:0], w.Ends[:0], w.memos[:0]
}

// WindowBuffer is the write buffer of an operator. It takes accumulators without pointers only: others have no fixed size.
type WindowBuffer struct {
	Words   int                       // of the accumulators of a group
	dueAt   func(end int64) flow.Time // of a value of the column that tells windows apart
	timers  *opstate.Timers           // of keyed state
	stored  flow.Time                 // keyed state has no window that is due later
	Windows []*BufferedWindow         // in the order of time, all behind stored
	free    *BufferedWindow
	Traced  bool // the next batch is a traced row

	// Of the current batch.
	older, newer []int32 // rows
	places       []bufferedGroup
	memos        []unsafe.Pointer
}

type bufferedGroup struct {
	window *BufferedWindow
	group  int
}

func NewWindowBuffer(aggs *accum.Aggregator, dues *opstate.Timers, dueAt func(end int64) flow.Time) WindowBuffer {
	return WindowBuffer{Words: aggs.Words, timers: dues, dueAt: dueAt, stored: flow.MaxTime} // which windows were restored is not known
}

// Split divides rows into those for keyed state and those for the buffer. Windows that are due up to late are not for the buffer.
func (b *WindowBuffer) Split(ctx *operators.Context, ends []int64, rows []int32, late flow.Time) (older, newer []int32) {
	if b.timers.Len() == 0 {
		b.stored = flow.MinTime
	}
	few := len(b.Windows) == 0 && len(rows) < MinBufferedRows && (b.Traced || !ctx.RampingUp())
	b.Traced = false
	b.older, b.newer = b.older[:0], b.newer[:0]
	for len(rows) > 0 {
		n := rowdata.RunLength(ends, rows)
		if due := b.dueAt(ends[rows[0]]); few || due <= max(b.stored, late) {
			b.older, b.stored = append(b.older, rows[:n]...), max(b.stored, due)
		} else {
			b.newer = append(b.newer, rows[:n]...)
		}
		rows = rows[n:]
	}
	return b.older, b.newer
}

// Find is the accumulators of each of some keys, in the window of the key's first row. They are valid until the next call.
func (b *WindowBuffer) Find(found *rowdata.BatchKeys, ends []int64) []unsafe.Pointer {
	b.places, b.memos = rowdata.Resize(b.places, len(found.Keys)), rowdata.Resize(b.memos, len(found.Keys))
	end := ends[found.FirstRow[0]]
	w := b.window(b.dueAt(end))
	w.Fetch(found.Hashes)
	for k, r := range found.FirstRow {
		if ends[r] != end {
			end, w = ends[r], b.window(b.dueAt(ends[r]))
		}
		b.places[k] = bufferedGroup{w, w.Group(found.Keys[k], found.Hashes[k], b.Words)}
	}
	for k, p := range b.places { // accumulators do not move any more
		b.memos[k] = b.Memo(p.window, p.group)
	}
	clear(b.places)
	return b.memos
}

func (b *WindowBuffer) Memo(w *BufferedWindow, group int) unsafe.Pointer {
	return unsafe.Pointer(&w.memos[group*b.Words])
}

func (b *WindowBuffer) window(due flow.Time) *BufferedWindow {
	at, found := slices.BinarySearchFunc(b.Windows, due, func(w *BufferedWindow, t flow.Time) int { return cmp.Compare(w.Due, t) })
	if found {
		return b.Windows[at]
	}
	w := cmp.Or(b.free, &BufferedWindow{})
	if b.free == nil && at > 0 && at == len(b.Windows) { // it will be about as large as the one before
		w.reserve(len(b.Windows[at-1].Ends), len(b.Windows[at-1].keys), b.Words)
	}
	w.Due, b.free, b.Windows = due, nil, slices.Insert(b.Windows, at, w)
	return w
}

// Full says whether the buffer must be drained. Keyed state takes all groups in one call, so they are no more than it can take without a trim.
func (b *WindowBuffer) Full(ctx *operators.Context) bool {
	size, groups := 0, 0
	for _, w := range b.Windows {
		size, groups = size+len(w.keys)+8*len(w.memos), groups+len(w.Ends)
	}
	return size > maxBufferedBytes || len(b.Windows) > MaxBufferedWindows || ctx.State().NeedsTrim(groups)
}

// DropFirst forgets the earliest window.
func (b *WindowBuffer) DropFirst() {
	b.free = b.Windows[0]
	b.free.Clear()
	b.Windows = slices.Delete(b.Windows, 0, 1)
}

// Drain empties the buffer. It copies the accumulators of each group to the memory that to returns.
func (b *WindowBuffer) Drain(to func(due flow.Time, key string) unsafe.Pointer) {
	for _, w := range b.Windows {
		for i := range w.Ends {
			copy(unsafe.Slice((*uint64)(to(w.Due, w.Key(i))), b.Words), w.memos[i*b.Words:])
		}
		b.stored = w.Due
	}
	b.Windows, b.free = nil, nil
}

// Waits adds the groups of the buffer to those that wait in keyed state. None is due before from.
func (b *WindowBuffer) Waits(from flow.Time) operators.Waits {
	waits := opstate.WaitsOf("window", b.timers)
	for _, w := range b.Windows {
		waits.Next, waits.Count = min(waits.Next, max(from, w.Due).Add(1)), waits.Count+int64(len(w.Ends))
	}
	return waits
}
