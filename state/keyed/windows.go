package keyed

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// WindowsSpec describes Windows.
type WindowsSpec[K comparable, L, R any] struct {
	Key codec.Key[K]
	// Left and Right are the models of the sides of each window.
	Left  Side[K, L]
	Right Side[K, R]
	// Size, Slide and Offset are those of the windows, in milliseconds.
	Size, Slide, Offset flow.Time
	// LastStart is the start of the last window that has a time. Other goroutines call it, too.
	LastStart func(t flow.Time) flow.Time
	// AddLeft and AddRight put a restored record into all its windows that are open.
	AddLeft  func(v *L, t flow.Time)
	AddRight func(v *R, t flow.Time)
}

// Windows keeps the records of two sides by window and key. A record of several windows is in each.
type Windows[K comparable, L, R any] struct {
	// Live are the open windows in the order of time, to be read.
	Live []*Window[K, L, R]

	store *Store
	spec  WindowsSpec[K, L, R]
	runs  state.TableSpec // of each window, but for its Head
	free  []*Window[K, L, R]
	pos   int // of DrainFirst
}

// Window is the records of one window.
type Window[K comparable, L, R any] struct {
	Start flow.Time
	Left  Side[K, L]
	Right Side[K, R]
	index recordTable[K]
}

// Find sets at to the entries of keys. New keys get an empty entry. The entries are valid until the next look-up.
func (w *Window[K, L, R]) Find(hashes []uint64, keys []K, at []*Entry) {
	w.index.find(hashes, keys, at)
}

// FindOne is Find for one key.
func (w *Window[K, L, R]) FindOne(hash uint64, key *K) *Entry { return w.index.upsert(hash, key) }

// Peek is the entry of a key, to be read.
func (w *Window[K, L, R]) Peek(key K) Entry { return w.index.peek(key) }

// Open opens the windows in a Store. They must not be copied afterwards.
func (c *Windows[K, L, R]) Open(s *Store, spec WindowsSpec[K, L, R]) error {
	layout := fmt.Sprintf("windows %d %d %d", spec.Size, spec.Slide, spec.Offset)
	if spec.Size > spec.Slide {
		layout += " " + state.CopiesFormat
	}
	*c = Windows[K, L, R]{store: s, spec: spec, runs: recordsSpec(s, spec.Key, layout, &spec.Left, &spec.Right)}
	s.OnSnapshot(c.snapshot)
	return c.restore()
}

// At is the window that begins at start. It is made if there is none.
func (c *Windows[K, L, R]) At(start flow.Time) (w *Window[K, L, R]) {
	i := len(c.Live)
	for i > 0 && c.Live[i-1].Start > start {
		i--
	}
	if i > 0 && c.Live[i-1].Start == start {
		return c.Live[i-1]
	}
	if n := len(c.free); n > 0 {
		w, c.free = c.free[n-1], c.free[:n-1]
	} else {
		w = &Window[K, L, R]{Left: c.spec.Left, Right: c.spec.Right}
		w.index.open(c.store, c.spec.Key, &w.Left, &w.Right)
	}
	w.Start = start
	c.Live = slices.Insert(c.Live, i, w)
	return w
}

// DrainFirst visits about n more keys of the first window, and deletes the window after its last key. No record may be added to it, and no
// snapshot taken, until then. visit returns false to end the call early.
func (c *Windows[K, L, R]) DrainFirst(n int, visit func(key *K, e *Entry) bool) {
	w, done := c.Live[0], false
	w.index.pinned = w.index.space != nil
	if c.pos, done = w.index.table.Read(c.pos, n, visit); !done {
		return
	}
	if c.pos = 0; w.index.space != nil && w.index.advance() {
		return
	}
	c.Live = slices.Delete(c.Live, 0, 1)
	w.index.table.Rows.Reset()
	w.Left.reset()
	w.Right.reset()
	if c.store.reuses(len(c.free)) {
		c.free = append(c.free, w)
	}
}
