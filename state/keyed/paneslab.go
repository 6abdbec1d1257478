package keyed

import (
	"reflect"
	"sync/atomic"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/blocks"
	"github.com/weirstream/weir/state"
)

// Span is the type of a window: the times with Start ≤ t < End.
type Span interface {
	~struct{ Start, End flow.Time }
}

type span = struct{ Start, End flow.Time }

// lastOf is the last millisecond of w.
func lastOf[W Span](w W) flow.Time { return max(span(w).End, flow.MinTime+1) - 1 }

// compareWindows orders windows by their start, then by their end.
func compareWindows(a, b span) int {
	switch {
	case a.Start < b.Start || a.Start == b.Start && a.End < b.End:
		return -1
	case a == b:
		return 0
	}
	return 1
}

// triggerState is what a trigger remembers for a pane.
type triggerState = [2]int64

// Pane is one window of one key. Its accumulator lies behind it: with a key of one word and a small accumulator both are one line of
// the cache.
type Pane[K comparable, W Span] struct {
	Key   K
	Hash  uint64
	Win   W
	due   flow.Time // of its note in the calendar; other notes for it are void
	Next  int32     // of the same key, later; of the free list
	Flags PaneFlags
}

// PaneFlags are the flags of a pane and, above them, how often it has fired.
type PaneFlags uint32

const (
	paneLive   PaneFlags = 1 // not in the free list
	PaneHas    PaneFlags = 2 // acc has something
	PanePassed PaneFlags = 4 // fired at its end; for sessions of the default trigger: not to fire again without a record
	paneFired  PaneFlags = 8 // one firing

	// maxFirings is what firings are counted to.
	maxFirings = 1<<29 - 1
)

// Firings is how often the pane has fired.
func (f PaneFlags) Firings() int { return int(f / paneFired) }

// WithFirings is f after n firings.
func (f PaneFlags) WithFirings(n int) PaneFlags {
	return f%paneFired + PaneFlags(min(n, maxFirings))*paneFired
}

// paneSlab keeps panes in blocks, numbered from 1.
type paneSlab[K comparable, W Span] struct {
	cells    state.ValueLayout // a pane and its accumulator
	panes    blocks.Array
	states   blocks.Array // what the trigger remembers for each pane; empty without triggers
	triggers bool
	held     *atomic.Int32 // how many frozenPanes are alive
	free     int32         // first of the free panes
	sink     uint64        // takes what is read only to have it near
	end      int32         // panes ≥ end were never handed out
}

func newPaneSlab[K comparable, W Span](acc state.ValueLayout, triggers bool) paneSlab[K, W] {
	s := paneSlab[K, W]{cells: acc.Behind(reflect.TypeFor[Pane[K, W]]()), triggers: triggers, held: new(atomic.Int32)}
	s.panes, s.states = blocks.New(s.cells.Cells(), s.held, nil), blocks.New(blocks.Cells{Size: unsafe.Sizeof(triggerState{})}, s.held, nil)
	return s
}

// State is what the trigger remembers for pane i, to be written; nil without a trigger.
func (s *paneSlab[K, W]) State(i int32) *[2]int64 {
	if !s.triggers {
		return nil
	}
	return (*triggerState)(s.states.Write(uint32(i)))
}

// Acc is a pane's accumulator, which lies behind it.
func (e *Pane[K, W]) Acc() unsafe.Pointer { return unsafe.Add(unsafe.Pointer(e), unsafe.Sizeof(*e)) }

// At is pane i, to be read. It repeats Array.At, which the compiler does not inline where a job instantiates this type.
func (s *paneSlab[K, W]) At(i int32) *Pane[K, W] {
	a := &s.panes
	return (*Pane[K, W])(unsafe.Add(a.Base[uint32(i)>>(a.Shift&31)], uintptr(uint32(i)&a.Mask)*a.Cells.Size))
}

// fetch reads something of panes, or of pane 0, in a loop of nothing else, so that a core has many misses of its cache under way.
func (s *paneSlab[K, W]) fetch(panes []int32) {
	if s.end != 0 {
		s.sink += touchPanes(&s.panes, panes)
	}
}

// touchPanes reads both ends of each pane. It is not generic, so that its loop has no calls.
//
//go:noinline
func touchPanes(a *blocks.Array, panes []int32) (sink uint64) {
	all := a.View()
	for _, i := range panes {
		e := all.At(uint32(i))
		sink += uint64(*(*byte)(e)) + uint64(*(*byte)(unsafe.Add(e, all.Size-1)))
	}
	return sink
}

// Own is pane i, to be written.
func (s *paneSlab[K, W]) Own(i int32) *Pane[K, W] { return (*Pane[K, W])(s.panes.Write(uint32(i))) }

// take hands out a pane.
func (s *paneSlab[K, W]) take() int32 {
	if i := s.free; i != 0 {
		s.free = s.At(i).Next
		return i
	}
	if s.end == 0 {
		s.end = 1 // 0 is no pane
	}
	i := s.end
	if s.panes.ExtendFixed(uint32(i)); s.triggers {
		s.states.ExtendFixed(uint32(i))
	}
	s.end++
	return i
}

// Release frees pane i, which is in no list any more.
func (s *paneSlab[K, W]) Release(i int32) {
	e := s.Own(i)
	s.cells.Clear(unsafe.Pointer(e))
	if s.triggers {
		*s.State(i) = triggerState{}
	}
	e.Next = s.free
	s.free = i
}

// each visits all live panes in the order of their numbers.
func (s *paneSlab[K, W]) each(visit func(i int32, e *Pane[K, W])) {
	(&frozenPanes[K, W]{panes: s.panes.View(), end: s.end}).each(visit)
}

// frozenPanes is a paneSlab as it was at freeze. Accumulators that share memory with their copies are not protected by it.
type frozenPanes[K comparable, W Span] struct {
	panes, states blocks.Frozen
	held          *atomic.Int32
	end           int32
}

// freeze returns the slab as it is now, for writePanes.
func (s *paneSlab[K, W]) freeze() *frozenPanes[K, W] {
	s.held.Add(1)
	return &frozenPanes[K, W]{s.panes.Freeze(), s.states.Freeze(), s.held, s.end}
}

func (f *frozenPanes[K, W]) At(i int32) *Pane[K, W] { return (*Pane[K, W])(f.panes.At(uint32(i))) }

func (f *frozenPanes[K, W]) State(i int32) *[2]int64 {
	if f.states.Base == nil {
		return nil
	}
	return (*triggerState)(f.states.At(uint32(i)))
}

func (f *frozenPanes[K, W]) each(visit func(i int32, e *Pane[K, W])) {
	for i := int32(1); i < f.end; i++ {
		if e := f.At(i); e.Flags&paneLive != 0 {
			visit(i, e)
		}
	}
}
