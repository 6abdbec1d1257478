package exec

import (
	"slices"
	"sort"
	"strings"
)

// backlog is rows that wait for a watermark, to leave in a sort order; equal ones in the order of their arrival. A watermark
// costs what has arrived since the previous one and what leaves, however many rows keep waiting.
type backlog[T any] struct {
	recent []T
	sorted int          // so many at the start of recent are
	older  *sequence[T] // sorted; nil while few rows have outlasted a watermark
}

func (b *backlog[T]) add(row T) { b.recent = append(b.recent, row) }

func (b *backlog[T]) len() int {
	if b.older == nil {
		return len(b.recent)
	}
	return len(b.recent) + b.older.len()
}

// all returns the rows, read-only. Equal ones are in the order of their arrival.
func (b *backlog[T]) all() []T {
	if b.older == nil {
		return b.recent
	}
	all := make([]T, 0, b.len())
	for row := range b.older.from(0) {
		all = append(all, *row)
	}
	return append(all, b.recent...)
}

// sort sorts recent. Rows of a partition that is read ahead of the others outlast many watermarks, and are not compared again.
func (b *backlog[T]) sort(compare func(a, b T) int) {
	rows := b.recent
	if len(rows) > 2*b.sorted {
		slices.SortStableFunc(rows, compare)
		return
	}
	for i := b.sorted; i < len(rows); i++ {
		row := rows[i]
		at := sort.Search(i, func(k int) bool { return compare(rows[k], row) > 0 })
		copy(rows[at+1:i+1], rows[at:])
		rows[at] = row
	}
}

// take removes the rows that are due, and returns them sorted. These must be a prefix of the order.
func (b *backlog[T]) take(compare func(a, b T) int, due func(row T) bool) []T {
	b.sort(compare)
	n := 0
	for n < len(b.recent) && due(b.recent[n]) {
		n++
	}
	ready, rest := b.recent[:n], b.recent[n:]
	if b.older == nil && len(rest) <= scannedRows {
		if b.sorted, b.recent = len(rest), rest; len(rest) < n {
			b.recent = append([]T(nil), rest...)
		}
		return ready
	}
	if b.recent, b.sorted = nil, 0; b.older == nil {
		b.older = &sequence[T]{}
	}
	merged := make([]T, 0, len(ready))
	for b.older.len() > 0 && due(*b.older.at(0)) {
		row := *b.older.at(0)
		for ; len(ready) > 0 && compare(ready[0], row) < 0; ready = ready[1:] {
			merged = append(merged, ready[0])
		}
		merged = append(merged, row)
		b.older.remove(0)
	}
	for _, row := range rest {
		at := b.older.len()
		if at > 0 && compare(*b.older.at(at - 1), row) > 0 {
			at = b.older.search(func(x *T) bool { return compare(*x, row) > 0 })
		}
		b.older.insert(at, row)
	}
	if b.older.len() == 0 {
		b.older = nil
	}
	return append(merged, ready...)
}

// reuse recycles the result of take, so that a key with a row now and then allocates nothing. Until then the rows that
// still wait may keep the taken ones alive.
func (b *backlog[T]) reuse(taken []T) {
	if clear(taken); b.recent == nil && cap(taken) <= 2 {
		clear(taken[:cap(taken)])
		b.recent = taken[:0]
	}
}

func byOrder(a, b rankedRow) int { return strings.Compare(a.order, b.order) }

// retractions are retractions from a list of rows that only grows at its end. They are applied in bulk, which spares a search
// for each. For a packed row they have the lengths that the list had: a retraction only cancels an earlier row.
type retractions struct {
	lengths map[string][]int
	n       int
}

func (r *retractions) add(row string, length int) {
	if r.lengths == nil {
		r.lengths = map[string][]int{}
	}
	r.lengths[row] = append(r.lengths[row], length)
	r.n++
}

// applied returns the rows that are left when each retraction has cancelled the oldest equal row. It modifies neither the
// list nor r, which may be nil.
func (r *retractions) applied(rows []rankedRow) []rankedRow {
	if r == nil {
		return rows
	}
	left, used := make([]rankedRow, 0, max(0, len(rows)-r.n)), make(map[string]int, len(r.lengths))
	for i, row := range rows {
		lengths, k := r.lengths[row.row], used[row.row]
		for k < len(lengths) && lengths[k] <= i {
			k++
		}
		if k == len(lengths) {
			left = append(left, row)
		} else {
			k++
		}
		if k > 0 {
			used[row.row] = k
		}
	}
	return left
}
