package rowstore

import (
	"slices"
	"sort"
)

// SortBuffer holds rows that wait for a watermark, and releases them in a sort order. Equal rows leave in the order of
// their arrival. The cost of a watermark depends on the rows that have arrived since the previous one and on those that
// leave, not on those that keep waiting.
//
// New rows are appended to the slice Recent, which each watermark sorts. If more than MaxScannedRows of them have to
// keep waiting, they move to the B-tree older, so that later watermarks need not shift them.
type SortBuffer[T any] struct {
	Recent []T          // the rows that are not in older
	Sorted int          // the length of the prefix of Recent that is known to be sorted
	older  *Sequence[T] // sorted; nil while few rows have outlasted a watermark
}

// Add adds a row.
func (b *SortBuffer[T]) Add(row T) { b.Recent = append(b.Recent, row) }

// Len returns the number of waiting rows.
func (b *SortBuffer[T]) Len() int {
	if b.older == nil {
		return len(b.Recent)
	}
	return len(b.Recent) + b.older.Len()
}

// Front returns the first few rows of Recent, for prefetching.
func (b *SortBuffer[T]) Front() []T {
	const few = 2
	return b.Recent[:min(len(b.Recent), few)]
}

// All returns the rows, read-only. Equal ones are in the order of their arrival.
func (b *SortBuffer[T]) All() []T {
	if b.older == nil {
		return b.Recent
	}
	all := make([]T, 0, b.Len())
	for row := range b.older.From(0) {
		all = append(all, *row)
	}
	return append(all, b.Recent...)
}

// sort sorts Recent. If at least half of it is sorted already, it only inserts the new rows. That is common, because
// the rows of a source partition that is read ahead of the others outlast many watermarks.
func (b *SortBuffer[T]) sort(compare func(a, b T) int) {
	rows := b.Recent
	if len(rows) < 2 {
		return
	}
	if len(rows) > 2*b.Sorted {
		slices.SortStableFunc(rows, compare)
		return
	}
	for i := b.Sorted; i < len(rows); i++ {
		row := rows[i]
		at := sort.Search(i, func(k int) bool { return compare(rows[k], row) > 0 })
		copy(rows[at+1:i+1], rows[at:])
		rows[at] = row
	}
}

// TakeDue removes the rows that are due, and returns them sorted. In the order of compare, all due rows must precede
// all others.
func (b *SortBuffer[T]) TakeDue(compare func(a, b T) int, due func(row T) bool) []T {
	b.sort(compare)
	n := 0
	for n < len(b.Recent) && due(b.Recent[n]) {
		n++
	}
	ready, rest := b.Recent[:n], b.Recent[n:]
	// If few rows keep waiting, they stay in Recent.
	if b.older == nil && len(rest) <= MaxScannedRows {
		b.Sorted, b.Recent = len(rest), rest
		if len(rest) < n { // do not hold a large array for a few rows
			b.Recent = append([]T(nil), rest...)
		}
		return ready
	}
	b.Recent, b.Sorted = nil, 0
	if b.older == nil {
		b.older = &Sequence[T]{}
	}
	// Merge the due rows of older with ready. Of equal rows, those of older arrived first.
	merged := make([]T, 0, len(ready))
	for b.older.Len() > 0 && due(*b.older.At(0)) {
		row := *b.older.At(0)
		for ; len(ready) > 0 && compare(ready[0], row) < 0; ready = ready[1:] {
			merged = append(merged, ready[0])
		}
		merged = append(merged, row)
		b.older.Remove(0)
	}
	// Move the rows that keep waiting to older. Mostly they belong at its end.
	for _, row := range rest {
		at := b.older.Len()
		if at > 0 && compare(*b.older.At(at - 1), row) > 0 {
			at = b.older.Search(func(x *T) bool { return compare(*x, row) > 0 })
		}
		b.older.Insert(at, row)
	}
	if b.older.Len() == 0 {
		b.older = nil
	}
	return append(merged, ready...)
}

// Reuse recycles a result of TakeDue that the caller is done with. It clears the rows, which may share an array with
// the waiting ones and would stay reachable. It keeps a tiny slice as Recent, so that a key with an occasional row
// allocates nothing.
func (b *SortBuffer[T]) Reuse(taken []T) {
	clear(taken)
	if b.Recent == nil && cap(taken) <= 2 {
		clear(taken[:cap(taken)])
		b.Recent = taken[:0]
	}
}
