package rowstore

import "math/bits"

const (
	// listClasses is the number of sizes of pooled lists: 1, 2, 4 rows and so on.
	listClasses = 13
	// pooledBytes bounds the unused memory of each size. A single list may have up to largestPooled.
	pooledBytes, largestPooled = 64 << 10, 512 << 10
)

// ListPool reuses the memory of the lists of one layout. Most keys outgrow a list or expire soon after it was
// allocated, while it is still in the processor's cache. The zero value is empty.
type ListPool struct {
	free [listClasses][]List // free[c] has empty lists with room for at least 1<<c rows
}

// Reserve grows the capacity of s to at least n rows, with memory from the pool if it has some. The old memory of s
// goes to the pool, so no other list may share it.
func (p *ListPool) Reserve(l *Layout, s *List, n int) {
	if n <= int(s.Capacity) {
		return
	}
	class := bits.Len(uint(n - 1)) // log2 of n, rounded up
	if class >= listClasses {
		l.Reserve(s, n)
		return
	}
	var larger List
	if free := p.free[class]; len(free) > 0 {
		last := len(free) - 1
		larger = free[last]
		free[last] = List{}
		p.free[class] = free[:last]
	} else {
		l.Reserve(&larger, 1<<class)
	}
	p.move(l, s, larger)
}

// ReserveUpTo is Reserve for a list that never has more than maxRows rows. If rounding up to a power of two could
// exceed maxRows, it allocates exactly maxRows.
func (p *ListPool) ReserveUpTo(l *Layout, s *List, n, maxRows int) {
	n = min(n, maxRows)
	if n <= int(s.Capacity) || 2*n <= maxRows {
		p.Reserve(l, s, n)
		return
	}
	var full List
	l.Reserve(&full, maxRows)
	p.move(l, s, full)
}

// move moves the rows of s into the empty list larger, which replaces s, and releases the old memory.
func (p *ListPool) move(l *Layout, s *List, larger List) {
	if s.N > 0 {
		l.AddAll(&larger, s)
	}
	p.Release(l, s)
	*s = larger
}

// Release empties a list, and keeps its memory for reuse if the pool has room.
func (p *ListPool) Release(l *Layout, s *List) {
	class := bits.Len32(uint32(s.Capacity)) - 1         // log2, rounded down; -1 for a list without memory
	bytes := int(s.Capacity) * (8*l.Words + 16*l.Texts) // a string header takes 16 bytes
	if class >= 0 && class < listClasses && len(p.free[class])*bytes < pooledBytes && bytes <= largestPooled {
		l.truncate(s, 0)
		p.free[class] = append(p.free[class], *s)
	}
	*s = List{}
}
