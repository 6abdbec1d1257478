package aggregate

import (
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// Bests is the accumulator of MIN and MAX where rows may go, too. Up to fewBests values are a sorted list, which is smaller and faster
// than a map. More are a heap. It is always stored as a heap.
type Bests[T int64 | string] struct {
	bestsHeap[T]
	few []counted[T] // the best first, none with the count 0; empty once there is a heap
}

// bestsHeap is how often each value is there, and the values as a heap. Values that are gone stay in both until they are on top, or until
// they are half of all.
type bestsHeap[T int64 | string] struct {
	Counts map[T]int64
	Heap   []T
	Gone   int64
}

type counted[T int64 | string] struct {
	value T
	n     int64
}

const fewBests = 32

// add changes how often v is there by n.
func (a *Bests[T]) add(v T, n int64, before func(a, b T) bool) {
	if a.Counts != nil {
		a.bestsHeap.add(v, n, before)
		return
	}
	at := 0
	for at < len(a.few) && before(a.few[at].value, v) {
		at++
	}
	switch {
	case at < len(a.few) && a.few[at].value == v:
		if a.few[at].n += n; a.few[at].n == 0 {
			a.few = slices.Delete(a.few, at, at+1)
		}
	case n == 0:
	case len(a.few) < fewBests:
		a.few = slices.Insert(a.few, at, counted[T]{v, n})
	default:
		a.heap().add(v, n, before)
	}
}

// best is the best value that is there. One that has been taken away before it came is not.
func (a *Bests[T]) best(before func(a, b T) bool) (best T, ok bool) {
	for _, c := range a.few {
		if c.n > 0 {
			return c.value, true
		}
	}
	return a.bestsHeap.best(before)
}

// count returns how often v is there.
func (a *Bests[T]) count(v T) int64 {
	for _, c := range a.few {
		if c.value == v {
			return c.n
		}
	}
	return a.Counts[v]
}

// all yields the values with their counts, which may be 0.
func (a *Bests[T]) all(yield func(T, int64) bool) {
	for _, c := range a.few {
		if !yield(c.value, c.n) {
			return
		}
	}
	for _, v := range a.Heap {
		if !yield(v, a.Counts[v]) {
			return
		}
	}
}

// heap turns the list into a heap, for good.
func (a *Bests[T]) heap() *bestsHeap[T] {
	if a.Counts == nil {
		a.bestsHeap, a.few = heapOf(a.few), nil
	}
	return &a.bestsHeap
}

func heapOf[T int64 | string](few []counted[T]) bestsHeap[T] {
	h := bestsHeap[T]{Counts: make(map[T]int64, len(few)), Heap: make([]T, len(few))}
	for i, c := range few {
		h.Counts[c.value], h.Heap[i] = c.n, c.value
	}
	return h
}

// bestsCodec stores Bests as its heap.
type bestsCodec[T int64 | string] struct {
	flow.Codec[bestsHeap[T]]
	before func(a, b T) bool
}

func newBestsCodec[T int64 | string](before func(a, b T) bool) flow.Codec[Bests[T]] {
	return bestsCodec[T]{codec.MustFor[bestsHeap[T]](), before}
}

func (c bestsCodec[T]) Append(buf []byte, a *Bests[T]) ([]byte, error) {
	if len(a.few) > 0 {
		return c.Codec.Append(buf, new(heapOf(a.few)))
	}
	return c.Codec.Append(buf, &a.bestsHeap)
}

func (c bestsCodec[T]) Read(buf []byte, a *Bests[T]) ([]byte, error) {
	*a = Bests[T]{}
	rest, err := c.Codec.Read(buf, &a.bestsHeap)
	if h := a.bestsHeap; err == nil && len(h.Heap) <= fewBests {
		*a = Bests[T]{few: make([]counted[T], 0, len(h.Heap))}
		for _, v := range h.Heap {
			a.add(v, h.Counts[v], c.before)
		}
	}
	return rest, err
}

// add changes how often v is there by n, and keeps the best on top.
func (a *bestsHeap[T]) add(v T, n int64, before func(a, b T) bool) {
	was, known := a.Counts[v]
	now := was + n
	if !known {
		if a.Counts == nil {
			a.Counts = map[T]int64{}
		}
		a.Heap = append(a.Heap, v)
		for i := len(a.Heap) - 1; i > 0 && before(a.Heap[i], a.Heap[(i-1)/2]); i = (i - 1) / 2 {
			a.Heap[i], a.Heap[(i-1)/2] = a.Heap[(i-1)/2], a.Heap[i]
		}
	}
	a.Counts[v] = now
	if (!known || was != 0) && now == 0 {
		a.Gone++
	} else if known && was == 0 && now != 0 {
		a.Gone--
	}
	for len(a.Heap) > 0 && a.Counts[a.Heap[0]] == 0 {
		delete(a.Counts, a.Heap[0])
		a.Gone--
		last := len(a.Heap) - 1
		a.Heap[0] = a.Heap[last]
		a.Heap = a.Heap[:last]
		a.sink(0, before)
	}
	if a.Gone > 16 && a.Gone > int64(len(a.Heap))/2 {
		a.compact(before)
	}
}

func (a *bestsHeap[T]) best(before func(a, b T) bool) (best T, ok bool) {
	if len(a.Heap) == 0 || a.Counts[a.Heap[0]] > 0 {
		if len(a.Heap) > 0 {
			best, ok = a.Heap[0], true
		}
		return best, ok
	}
	for _, v := range a.Heap {
		if a.Counts[v] > 0 && (!ok || before(v, best)) {
			best, ok = v, true
		}
	}
	return best, ok
}

func (a *bestsHeap[T]) sink(i int, before func(a, b T) bool) {
	for {
		child := 2*i + 1
		if child+1 < len(a.Heap) && before(a.Heap[child+1], a.Heap[child]) {
			child++
		}
		if child >= len(a.Heap) || !before(a.Heap[child], a.Heap[i]) {
			return
		}
		a.Heap[i], a.Heap[child] = a.Heap[child], a.Heap[i]
		i = child
	}
}

// compact leaves out the values that are gone.
func (a *bestsHeap[T]) compact(before func(a, b T) bool) {
	live := a.Heap[:0]
	for _, v := range a.Heap {
		if a.Counts[v] != 0 {
			live = append(live, v)
		} else {
			delete(a.Counts, v)
		}
	}
	clear(a.Heap[len(live):])
	a.Heap, a.Gone = live, 0
	for i := len(live)/2 - 1; i >= 0; i-- {
		a.sink(i, before)
	}
}
