package aggregate

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// This file computes PERCENTILE incrementally, so that a large group is not sorted again for each result.
//
// A number is an input value, as the int64 that ordered returns for it. The accumulator counts the rows that have each
// number. A share is a requested percentile, from 0 to 1. With the rows sorted and numbered from 0, a share's result
// lies at the place share * (rows - 1), and is interpolated between the two rows around that place. A cursor remembers
// each of those two rows. For example:
//
//	row      0   1   2   3   4   5
//	number   10  10  20  30  30  30
//
// The share 0.5 has the place 2.5, and the result 25. Its cursors are {Number: 20, Rows: 1, Below: 2} and {Number: 30,
// Rows: 3, Below: 3}. A change of the input only adjusts the counts in the cursors (update). Before a result is
// computed, each cursor walks to its new row (settle), which is usually near.

// percentile is the accumulator of PERCENTILE, and implements Pageable. It has three forms:
//
//   - With up to fewNumbers distinct numbers, it needs only the counts, and sorts them for each result.
//   - With more, a result builds an index, which has the numbers in order, and the cursors.
//   - While it is paged, the counts are in a Tree. The cursors are in paged, so that a result does not need the tree.
type percentile struct {
	numberCounts            // its Counts are empty while it is paged
	paged        *positions // nil unless the counts are in a tree
	index        *numberIndex
}

// fewNumbers is the most distinct numbers for which no index is built, to save its memory.
const fewNumbers = 16

// numberIndex is the part of a percentile that is not stored in checkpoints. A paged percentile has one only between
// Attach and Detach, and uses only its fields tree and backlog.
type numberIndex struct {
	positions
	numbers sortedNumbers
	tree    Tree
	backlog *Backlog // takes the changes if it is set
}

// positions has the cursors, how many distinct numbers have a count, and how many rows there are. A negative count,
// from a retraction that came before its insert, adds no rows.
type positions struct {
	Numbers, Rows int64
	Cursors       []cursor // two for each share
}

// cursor is a number, with how many rows have it and how many have a lower one.
type cursor struct{ Number, Rows, Below int64 }

var percentileCodec = newPageableCodec(func(a *percentile) (*numberCounts, **positions) { return &a.numberCounts, &a.paged })

// update notes that the count of v has changed from old to now.
func (p *positions) update(v, old, now int64) {
	if old == 0 {
		p.Numbers++
	} else if now == 0 {
		p.Numbers--
	}
	rows := max(now, 0) - max(old, 0)
	p.Rows += rows
	for i := range p.Cursors {
		if c := &p.Cursors[i]; v < c.Number {
			c.Below += rows
		} else if v == c.Number {
			c.Rows += rows
		}
	}
}

// add changes the count of the number v by n, which is negative for a retraction.
func (a *percentile) add(v, n int64) {
	switch x := a.index; {
	case n == 0:
	case a.paged != nil && x.backlog != nil:
		x.backlog.changes = append(x.backlog.changes, numberChange{v, n})
	case a.paged != nil:
		// Tree cannot add to a single count. So this stores the count that is right if v is new, or is gone after a
		// retraction, and corrects it otherwise.
		key, guess := intKey(v), max(n, 0) // most numbers occur once
		old := x.tree.Set(key, guess)
		if old+n != guess {
			x.tree.Set(key, old+n)
		}
		a.paged.update(v, old, old+n)
	case x == nil:
		addCount(a.Counts, v, n)
	default:
		old := a.Counts[v]
		addCount(a.Counts, v, n)
		x.update(v, old, old+n)
		if old == 0 || old+n == 0 {
			x.numbers.toggle(v)
		}
	}
}

func (a *percentile) buildIndex() {
	x := &numberIndex{numbers: newSortedNumbers(slices.Sorted(maps.Keys(a.Counts)))}
	x.Cursors = slices.Repeat([]cursor{{Number: math.MinInt64}}, 2*len(a.Shares))
	for v, n := range a.Counts {
		x.update(v, 0, n)
	}
	a.index = x
}

// walk returns the numbers from v on, with their counts, in the direction of step, which is 1 or -1.
func (a *percentile) walk(v int64, step int) iter.Seq2[int64, int64] {
	return func(yield func(v, n int64) bool) {
		if a.paged == nil {
			a.index.numbers.walk(v, step, func(v int64) bool { return yield(v, a.Counts[v]) })
		} else if step > 0 {
			a.index.tree.Ascend(intKey(v))(func(key string, n int64) bool { return yield(intAt(key), n) })
		} else {
			a.index.tree.Descend(intKey(v) + "\x00")(func(key string, n int64) bool { return yield(intAt(key), n) })
		}
	}
}

// seek moves a cursor to the number that a row has. row counts from 0, and rows is the total. For a row outside that
// range, the cursor moves to the lowest or the highest number.
func (a *percentile) seek(c *cursor, row, rows int64) {
	switch {
	case row < 0:
		v, n := head(a.walk(math.MinInt64, 1))
		*c = cursor{v, max(n, 0), 0}
	case row >= rows:
		v, n := head(a.walk(math.MaxInt64, -1))
		*c = cursor{v, max(n, 0), rows - max(n, 0)}
	case row < c.Below:
		for v, n := range a.walk(c.Number-1, -1) {
			*c = cursor{v, max(n, 0), c.Below - max(n, 0)}
			if row >= c.Below {
				break
			}
		}
	case row >= c.Below+c.Rows:
		for v, n := range a.walk(c.Number+1, 1) {
			*c = cursor{v, max(n, 0), c.Below + c.Rows}
			if row < c.Below+c.Rows {
				break
			}
		}
	}
}

// settle moves all cursors to their rows.
func (a *percentile) settle(p *positions) {
	for i, share := range a.Shares {
		place := share * float64(p.Rows-1)
		a.seek(&p.Cursors[2*i], int64(math.Floor(place)), p.Rows)
		a.seek(&p.Cursors[2*i+1], int64(math.Ceil(place)), p.Rows)
	}
}

// results returns the percentile of each share. There must be a number.
func (a *percentile) results() []types.Value {
	p := a.paged
	if p == nil {
		if a.index == nil && len(a.Counts) <= fewNumbers {
			return a.percentiles()
		} else if a.index == nil {
			a.buildIndex()
		}
		p = &a.index.positions
	}
	if a.index != nil { // otherwise Detach or PageOut has done so
		a.settle(p)
	}
	out := make([]types.Value, len(a.Shares))
	for i, share := range a.Shares {
		out[i] = interpolate(unordered(p.Cursors[2*i].Number), unordered(p.Cursors[2*i+1].Number), share*float64(p.Rows-1))
	}
	return out
}

// interpolate returns the number at a place between two rows, whose numbers are x and y.
func interpolate(x, y, place float64) float64 {
	if x == y {
		return x
	}
	return x*(math.Ceil(place)-place) + y*(place-math.Floor(place))
}

func (a *percentile) Size() (int, bool) {
	if a.paged != nil {
		return int(a.paged.Numbers), true
	}
	return len(a.Counts), false
}

func (a *percentile) PageOut(store func(string, int64)) {
	if a.index == nil {
		a.buildIndex()
	}
	a.settle(&a.index.positions)
	for v, n := range a.walk(math.MinInt64, 1) {
		store(intKey(v), n)
	}
	a.Counts, a.paged, a.index = map[int64]int64{}, new(a.index.positions), nil
}

func (a *percentile) PageIn(t Tree) {
	a.Counts, a.paged = make(map[int64]int64, a.paged.Numbers), nil
	for key, n := range t.Ascend("") {
		a.Counts[intAt(key)] = n
	}
}

func (a *percentile) Put(like Combiner, key string, n int64) {
	if a.Counts == nil {
		a.Counts, a.Shares = map[int64]int64{}, like.(*percentile).Shares
	}
	a.add(intAt(key), n)
}

func (a *percentile) Attach(t Tree) { a.index = &numberIndex{tree: t} }

func (a *percentile) Postpone(to *Backlog) { a.index.backlog = to }

func (a *percentile) Apply(b *Backlog) {
	const keysAtOnce = 1 << 12
	var keys []string
	var counts []int64
	for some := range slices.Chunk(netChanges(b.changes), keysAtOnce) {
		keys, counts = keys[:0], counts[:0]
		for _, c := range some {
			keys, counts = append(keys, intKey(c.number)), append(counts, c.n)
		}
		a.index.tree.AddAll(keys, counts)
		for i, c := range some {
			a.paged.update(c.number, counts[i], counts[i]+c.n)
		}
	}
}

// netChanges sorts changes in place, and leaves one for each number whose count changes.
func netChanges(changes []numberChange) []numberChange {
	slices.SortFunc(changes, func(a, b numberChange) int { return cmp.Compare(a.number, b.number) })
	net := changes[:0]
	for _, c := range changes {
		if last := len(net) - 1; last >= 0 && net[last].number == c.number {
			net[last].n += c.n
		} else {
			net = append(net, c)
		}
	}
	return slices.DeleteFunc(net, func(c numberChange) bool { return c.n == 0 })
}

func (a *percentile) Detach() {
	a.settle(a.paged)
	a.index = nil
}
