package scratch

import (
	"slices"
	"unsafe"
)

const (
	// BlockBytes is the size at which a block of encoded values is full.
	BlockBytes = 32 << 10
	// mergeWidth is the most runs that are merged at once. Each has one block in memory.
	mergeWidth = 64
	// reserveBytes is how much memory a Sorter asks for at a time, and the least that it works with.
	reserveBytes = 64 << 10
	// pruneSlack is how many values a Sorter collects beyond twice its limit before it drops the surplus.
	pruneSlack = 1024
)

// Order says how a Sorter compares and encodes values.
type Order[T any] struct {
	Compare func(a, b T) int
	// Append encodes v after buf. It adds at least one byte.
	Append func(buf []byte, v T) []byte
	// Read decodes the first value of buf. The value may refer to buf, which never changes.
	Read func(buf []byte) (v T, rest []byte)
}

// Sorter is a stable external merge sort.
type Sorter[T any] struct {
	order          Order[T]
	space          *Space
	limit          int
	entries        []entry[T]
	used, reserved int64
	runs           []*Log
	cutoff         *T // values from this one on are beyond the limit; nil while that is not known
}

type entry[T any] struct {
	value T
	place uint32 // breaks ties
	size  uint32
}

// NewSorter returns a sorter that delivers only the first limit values, or all if limit is negative.
func NewSorter[T any](s *Space, order Order[T], limit int) *Sorter[T] {
	return &Sorter[T]{order: order, space: s, limit: limit}
}

// Wants reports whether v can still be within the limit.
func (s *Sorter[T]) Wants(v T) bool {
	return s.limit != 0 && (s.cutoff == nil || s.order.Compare(v, *s.cutoff) < 0)
}

// Add adds v, which refers to size bytes of memory. The sorter keeps v.
func (s *Sorter[T]) Add(v T, size int) {
	bytes := int64(size) + 2*int64(unsafe.Sizeof(entry[T]{})) // a growing slice has spare room
	if s.used+bytes > s.reserved {
		more := max(bytes, reserveBytes)
		if len(s.entries) >= 1<<31-1 || !s.space.Reserve(more) {
			s.writeRun()
			s.space.Take(more)
		}
		s.reserved += more
	}
	s.used += bytes
	s.entries = append(s.entries, entry[T]{v, uint32(len(s.entries)), uint32(min(bytes, 1<<32-1))})
	if s.limit >= 0 && (len(s.entries)-pruneSlack)/2 > s.limit {
		s.sort()
	}
}

// sort sorts the entries, and drops those beyond the limit.
func (s *Sorter[T]) sort() {
	s.space.Check()
	compare := s.order.Compare
	slices.SortFunc(s.entries, func(a, b entry[T]) int {
		if c := compare(a.value, b.value); c != 0 {
			return c
		}
		return int(a.place) - int(b.place)
	})
	if s.limit < 0 || len(s.entries) <= s.limit {
		return
	}
	s.entries, s.used = slices.Delete(s.entries, s.limit, len(s.entries)), 0
	for i := range s.entries {
		s.entries[i].place = uint32(i)
		s.used += int64(s.entries[i].size)
	}
	if s.limit > 0 {
		s.cutoff = new(s.entries[s.limit-1].value)
	}
}

// writeRun moves the entries to a sorted run, and returns their memory.
func (s *Sorter[T]) writeRun() {
	if len(s.entries) > 0 {
		s.sort()
		s.runs = append(s.runs, s.write(&Cursor[T]{entries: s.entries, left: s.limit}))
	}
	s.space.Release(s.reserved)
	s.entries, s.used, s.reserved = nil, 0, 0
}

func (s *Sorter[T]) write(c *Cursor[T]) *Log {
	run, buf := s.space.NewLog(), []byte(nil)
	for v, ok := c.Next(); ok; v, ok = c.Next() {
		if buf = s.order.Append(buf, v); len(buf) >= BlockBytes {
			run.Append(buf)
			buf = buf[:0]
		}
	}
	if len(buf) > 0 {
		run.Append(buf)
	}
	return run
}

// Sorted ends the input and returns the values in order. Their memory and files are returned when the Space is closed.
func (s *Sorter[T]) Sorted() *Cursor[T] {
	if len(s.runs) == 0 {
		s.sort()
		return &Cursor[T]{entries: s.entries, left: s.limit}
	}
	s.writeRun()
	for len(s.runs) > mergeWidth {
		var merged []*Log
		for some := range slices.Chunk(s.runs, mergeWidth) { // neighbours, which keeps the sort stable
			merged = append(merged, s.write(s.merge(some)))
			for _, run := range some {
				run.Free()
			}
		}
		s.runs = merged
	}
	return s.merge(s.runs)
}

func (s *Sorter[T]) merge(runs []*Log) *Cursor[T] {
	c := &Cursor[T]{order: s.order, left: s.limit}
	for i, run := range runs {
		if r := (&runReader[T]{run: run, place: i}); r.advance(s.order.Read) {
			c.heap = append(c.heap, r)
		}
	}
	for i := len(c.heap)/2 - 1; i >= 0; i-- {
		c.down(i)
	}
	return c
}

// Cursor delivers sorted values.
type Cursor[T any] struct {
	order   Order[T]
	entries []entry[T]      // if nothing was spilled
	heap    []*runReader[T] // otherwise
	left    int             // values up to the limit; negative for no limit
}

type runReader[T any] struct {
	run   *Log
	place int
	next  int // block
	rest  []byte
	value T
}

func (r *runReader[T]) advance(read func([]byte) (T, []byte)) bool {
	if len(r.rest) == 0 {
		if r.next == r.run.Len() {
			return false
		}
		r.rest = r.run.Read(r.next, nil)
		r.next++
	}
	r.value, r.rest = read(r.rest)
	return true
}

// Next returns the next value, which the caller may keep.
func (c *Cursor[T]) Next() (v T, ok bool) {
	if c.left == 0 || len(c.entries)+len(c.heap) == 0 {
		return v, false
	}
	if c.left > 0 {
		c.left--
	}
	if len(c.entries) > 0 {
		v, c.entries = c.entries[0].value, c.entries[1:]
		return v, true
	}
	top := c.heap[0]
	if v = top.value; !top.advance(c.order.Read) {
		last := len(c.heap) - 1
		c.heap[0], c.heap = c.heap[last], c.heap[:last]
	}
	c.down(0)
	return v, true
}

func (c *Cursor[T]) down(i int) {
	h := c.heap
	less := func(a, b *runReader[T]) bool {
		order := c.order.Compare(a.value, b.value)
		return order < 0 || order == 0 && a.place < b.place
	}
	for {
		child := 2*i + 1
		if child+1 < len(h) && less(h[child+1], h[child]) {
			child++
		}
		if child >= len(h) || !less(h[child], h[i]) {
			return
		}
		h[i], h[child], i = h[child], h[i], child
	}
}
