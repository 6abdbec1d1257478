package rowstore

import (
	"iter"
	"slices"
	"sort"
)

// Sequence is a list with logarithmic access, insertion and removal at any position: a B-tree whose nodes count their items.
// The zero value is empty. Reading does not modify it, so a snapshot may be encoded from another goroutine.
type Sequence[T any] struct {
	n        int           // the number of items in this subtree
	items    []T           // of a leaf
	children []Sequence[T] // of an inner node; none is empty
}

// nodeWidth is the number of items or children at which a node splits.
const nodeWidth = 64

// Len returns the number of items.
func (s *Sequence[T]) Len() int { return s.n }

func (s *Sequence[T]) width() int { return len(s.items) + len(s.children) }

// child returns the child that holds position i, and the position within it. The end belongs to the last child.
func (s *Sequence[T]) child(i int) (k, rest int) {
	last := len(s.children) - 1
	if before := s.n - s.children[last].n; i >= before {
		return last, i - before
	}
	for i >= s.children[k].n {
		i -= s.children[k].n
		k++
	}
	return k, i
}

// At returns item i. The pointer is valid until the next insertion or removal.
func (s *Sequence[T]) At(i int) *T {
	for s.children != nil {
		k, rest := s.child(i)
		s, i = &s.children[k], rest
	}
	return &s.items[i]
}

// Search returns the first position whose item satisfies reached, or the length. As for sort.Search, all later items must
// satisfy it too.
func (s *Sequence[T]) Search(reached func(item *T) bool) (at int) {
	for s.children != nil {
		children := s.children
		k := sort.Search(len(children)-1, func(k int) bool { return reached(children[k].At(children[k].n - 1)) })
		for i := range k {
			at += children[i].n
		}
		s = &children[k]
	}
	return at + sort.Search(len(s.items), func(i int) bool { return reached(&s.items[i]) })
}

// Push appends an item.
func (s *Sequence[T]) Push(item T) { s.Insert(s.n, item) }

// Insert puts an item in front of position i.
func (s *Sequence[T]) Insert(i int, item T) {
	s.insertBelow(i, item)
	if s.width() == nodeWidth {
		left, right := s.halves()
		*s = Sequence[T]{n: s.n, children: []Sequence[T]{left, right}}
	}
}

// insertBelow inserts into a subtree. It splits full children, but leaves s itself to the caller.
func (s *Sequence[T]) insertBelow(i int, item T) {
	if s.children == nil {
		s.items = slices.Insert(s.items, i, item)
	} else {
		k, rest := s.child(i)
		c := &s.children[k]
		c.insertBelow(rest, item)
		if c.width() == nodeWidth {
			left, right := c.halves()
			s.children = slices.Replace(s.children, k, k+1, left, right)
		}
	}
	s.n++
}

// halves splits a full node.
func (s *Sequence[T]) halves() (left, right Sequence[T]) {
	const half = nodeWidth / 2
	if s.children == nil {
		left.items, right.items, left.n = slices.Clone(s.items[:half]), slices.Clone(s.items[half:]), half
	} else {
		left.children, right.children = slices.Clone(s.children[:half]), slices.Clone(s.children[half:])
		for i := range left.children {
			left.n += left.children[i].n
		}
	}
	right.n = s.n - left.n
	return left, right
}

// Remove deletes item i.
func (s *Sequence[T]) Remove(i int) {
	s.removeBelow(i)
	for len(s.children) == 1 {
		*s = s.children[0]
	}
}

// removeBelow removes from a subtree. It drops an empty child, and merges two small neighbours.
func (s *Sequence[T]) removeBelow(i int) {
	if s.children == nil {
		s.items = slices.Delete(s.items, i, i+1)
		s.n--
		return
	}
	k, rest := s.child(i)
	s.n--
	s.children[k].removeBelow(rest)
	if s.children[k].n == 0 {
		s.children = slices.Delete(s.children, k, k+1)
		return
	}
	k = min(k, len(s.children)-2) // the left one of the pair that may be merged
	if k < 0 {
		return
	}
	if a, b := &s.children[k], &s.children[k+1]; a.width()+b.width() <= nodeWidth/2 {
		a.n += b.n
		a.items = append(a.items, b.items...)
		a.children = append(a.children, b.children...)
		s.children = slices.Delete(s.children, k+1, k+2)
	}
}

// From iterates over the items from position i on. The loop must not insert or remove.
func (s *Sequence[T]) From(i int) iter.Seq[*T] {
	return func(yield func(*T) bool) { s.walk(i, yield) }
}

// walk yields the items of a subtree from position i on. It returns false if yield has stopped the iteration.
func (s *Sequence[T]) walk(i int, yield func(*T) bool) bool {
	for ; i < len(s.items); i++ {
		if !yield(&s.items[i]) {
			return false
		}
	}
	for k := range s.children {
		c := &s.children[k]
		if i < c.n && !c.walk(i, yield) {
			return false
		}
		i = max(0, i-c.n)
	}
	return true
}
