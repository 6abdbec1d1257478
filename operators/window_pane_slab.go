package operators

import (
	"reflect"
	"sync/atomic"
	"unsafe"

	"github.com/weirstream/weir/internal/blocks"
	"github.com/weirstream/weir/state"
)

// paneSlab keeps panes in blocks, numbered from 1.
type paneSlab[K comparable] struct {
	cells    state.ValueLayout // a pane and its accumulator
	panes    blocks.Array
	states   blocks.Array // what the trigger remembers for each pane; empty without triggers
	triggers bool
	held     *atomic.Int32 // how many frozenPanes are alive
	free     int32         // first of the free panes
	sink     uint64        // takes what is read only to have it near
	end      int32         // panes ≥ end were never handed out
}

func newPaneSlab[K comparable](acc state.ValueLayout, triggers bool) paneSlab[K] {
	s := paneSlab[K]{cells: acc.Behind(reflect.TypeFor[pane[K]]()), triggers: triggers, held: new(atomic.Int32)}
	s.panes, s.states = blocks.New(s.cells.Cells(), s.held, nil), blocks.New(blocks.Cells{Size: unsafe.Sizeof(TriggerState{})}, s.held, nil)
	return s
}

// state is what the trigger remembers for pane i, to be written; nil without a trigger.
func (s *paneSlab[K]) state(i int32) *TriggerState {
	if !s.triggers {
		return nil
	}
	return (*TriggerState)(s.states.Write(uint32(i)))
}

// acc is a pane's accumulator, which lies behind it.
func (e *pane[K]) acc() unsafe.Pointer { return unsafe.Add(unsafe.Pointer(e), unsafe.Sizeof(*e)) }

// at is pane i, to be read.
func (s *paneSlab[K]) at(i int32) *pane[K] { return (*pane[K])(s.panes.At(uint32(i))) }

// fetch reads something of panes, or of pane 0, in a loop of nothing else, so that a core has many misses of its cache under way.
func (s *paneSlab[K]) fetch(panes []int32) {
	if s.end == 0 {
		return
	}
	all, sink := s.panes.View(), uint64(0)
	for _, i := range panes {
		sink += uint64((*pane[K])(all.At(uint32(i))).flags)
	}
	s.sink += sink
}

// own is pane i, to be written.
func (s *paneSlab[K]) own(i int32) *pane[K] { return (*pane[K])(s.panes.Write(uint32(i))) }

// take hands out a pane.
func (s *paneSlab[K]) take() int32 {
	if i := s.free; i != 0 {
		s.free = s.at(i).next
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

// release takes pane i back.
func (s *paneSlab[K]) release(i int32) {
	e := s.own(i)
	s.cells.Clear(unsafe.Pointer(e))
	if s.triggers {
		*s.state(i) = TriggerState{}
	}
	e.next = s.free
	s.free = i
}

// each visits all live panes in the order of their numbers.
func (s *paneSlab[K]) each(visit func(i int32, e *pane[K])) {
	(&frozenPanes[K]{panes: s.panes.View(), end: s.end}).each(visit)
}

// frozenPanes is a paneSlab as it was at freeze. Accumulators that share memory with their copies are not protected by it.
type frozenPanes[K comparable] struct {
	panes, states blocks.Frozen
	held          *atomic.Int32
	end           int32
}

// freeze returns the slab as it is now, for writePanes.
func (s *paneSlab[K]) freeze() *frozenPanes[K] {
	s.held.Add(1)
	return &frozenPanes[K]{s.panes.Freeze(), s.states.Freeze(), s.held, s.end}
}

func (f *frozenPanes[K]) at(i int32) *pane[K] { return (*pane[K])(f.panes.At(uint32(i))) }

func (f *frozenPanes[K]) state(i int32) *TriggerState {
	if f.states.Base == nil {
		return nil
	}
	return (*TriggerState)(f.states.At(uint32(i)))
}

func (f *frozenPanes[K]) each(visit func(i int32, e *pane[K])) {
	for i := int32(1); i < f.end; i++ {
		if e := f.at(i); e.flags&paneLive != 0 {
			visit(i, e)
		}
	}
}
