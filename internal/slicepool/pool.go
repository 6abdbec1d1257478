package slicepool

import (
	"math/bits"
	"sync"
	"unsafe"
)

// A slice of class c has the capacity 1<<c. Larger slices than those of the last class are not reused.
const firstClass, classes = 3, 21

// Pool has spare slices. The zero value is empty, and safe for concurrent use.
type Pool[T any] struct {
	spare [classes]sync.Pool // of pointers to the first elements, which need no allocation to become an interface
}

// Get returns a slice of length n with unspecified elements.
func (p *Pool[T]) Get(n int) []T {
	class := max(bits.Len(uint(max(n, 1)-1)), firstClass)
	if class >= classes {
		return make([]T, n, n+n/4)
	}
	if first, ok := p.spare[class].Get().(*T); ok {
		return unsafe.Slice(first, 1<<class)[:n]
	}
	return make([]T, n, 1<<class)
}

// Put takes s over. It does not clear the elements, so what they refer to may stay alive as long as the slice is reused.
func (p *Pool[T]) Put(s []T) {
	if class := bits.Len(uint(cap(s))) - 1; class >= firstClass && class < classes {
		p.spare[class].Put(unsafe.SliceData(s))
	}
}

// Extend returns s with n more elements, which are unspecified. If s lacks the room, the pool takes it over.
func (p *Pool[T]) Extend(s []T, n int) []T {
	if len(s)+n <= cap(s) {
		return s[:len(s)+n]
	}
	larger := p.Get(len(s) + n)
	copy(larger, s)
	clear(s) // or its elements would stay alive after those of the larger slice were cleared
	p.Put(s)
	return larger
}
