package exec

import "math/bits"

const (
	// listClasses is the number of sizes of pooled lists: 1, 2, 4 rows and so on.
	listClasses = 13
	// pooledBytes bounds the unused memory of each size. A single list may have up to largestPooled.
	pooledBytes, largestPooled = 64 << 10, 512 << 10
)

// listPool reuses the memory of the lists of one layout. Most keys outgrow a list or expire soon after they have got it, while it is
// still in the processor's cache. The zero value is empty.
type listPool struct {
	free [listClasses][]rowList
}

// reserve is layout.reserve. No other list may share the memory of s.
func (p *listPool) reserve(l *layout, s *rowList, n int) {
	if n <= int(s.room) {
		return
	}
	class := bits.Len(uint(n - 1))
	if class >= listClasses {
		l.reserve(s, n)
		return
	}
	var larger rowList
	if free := p.free[class]; len(free) > 0 {
		last := len(free) - 1
		larger, free[last], p.free[class] = free[last], rowList{}, free[:last]
	} else {
		l.reserve(&larger, 1<<class)
	}
	p.move(l, s, larger)
}

// reserveUpTo is reserve for a list that never has more than most rows.
func (p *listPool) reserveUpTo(l *layout, s *rowList, n, most int) {
	if n = min(n, most); n <= int(s.room) || 2*n <= most {
		p.reserve(l, s, n)
		return
	}
	var full rowList
	l.reserve(&full, most)
	p.move(l, s, full)
}

// move gives a list the memory of an empty one.
func (p *listPool) move(l *layout, s *rowList, larger rowList) {
	if s.n > 0 {
		l.addAll(&larger, s)
	}
	p.release(l, s)
	*s = larger
}

// release empties a list, and takes its memory.
func (p *listPool) release(l *layout, s *rowList) {
	class, bytes := bits.Len32(uint32(s.room))-1, int(s.room)*(8*l.words+16*l.texts)
	if class >= 0 && class < listClasses && len(p.free[class])*bytes < pooledBytes && bytes <= largestPooled {
		l.truncate(s, 0)
		p.free[class] = append(p.free[class], *s)
	}
	*s = rowList{}
}
