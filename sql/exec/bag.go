package exec

import (
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
)

// rowBag is the rows of one key of a join, a Top-N or a session. A small bag is a rowList that is scanned. A large one gets an
// index on the first operation that needs it: removed rows then stay in the list as tombstones, so that the positions of
// the others are stable, until they outnumber the live rows.
//
// The index is derived data. A bag is encoded as the plain list of its live rows, and decoded without an index.
type rowBag struct {
	list  rowList
	index *bagIndex
}

// scannedRows is the size up to which scanning and shifting a list is cheaper than keeping an index. Tests change it.
var scannedRows = 128

// bagIndex holds positions in the list of a bag. Each of its parts is nil until it is first used.
type bagIndex struct {
	dead  []bool // by position
	nDead int

	// chains links the rows that have the same hash, in the order in which equal rows are retracted. Dead rows are
	// unlinked when a search meets them.
	chains map[uint64]chain
	next   []int32

	orders []*rowOrder

	// ranks is the order of a Top-N: its sort order, then the position.
	ranks *sequence[rankEntry]

	// Semi and anti joins without a condition change the match counts of all rows at once. pending is still to be
	// added to each row's matchesWord, and no row has fewer than fewest matches.
	pending, fewest int64
}

type chain struct{ first, last int32 }

// noRow ends a chain.
const noRow = -1

func (b *rowBag) len() int {
	if b.index == nil {
		return b.list.len()
	}
	return b.list.len() - b.index.nDead
}

func (b *rowBag) large() bool { return b.index != nil || b.list.len() > scannedRows }

// indexed returns the index, which it creates if there is none.
func (b *rowBag) indexed() *bagIndex {
	if b.index == nil {
		b.index = &bagIndex{dead: make([]bool, b.list.n)}
	}
	return b.index
}

// positions returns the positions of the live rows, in order. The result is read-only, and may use scratch.
func (b *rowBag) positions(scratch *[]int32) []int32 {
	n := b.list.len()
	if b.index == nil && n <= len(identity) {
		return identity[:n]
	}
	all := (*scratch)[:0]
	if b.index != nil && b.index.ranks != nil {
		for e := range b.index.ranks.from(0) {
			all = append(all, e.at)
		}
	} else {
		for at := range int32(n) {
			if b.index == nil || !b.index.dead[at] {
				all = append(all, at)
			}
		}
	}
	*scratch = all
	return all
}

// plain returns the live rows of a bag as a list, which is read-only. It does not modify the bag.
func (l *layout) plain(b *rowBag) *rowList {
	if b.index == nil {
		return &b.list
	}
	list, scratch := &rowList{}, make([]int32, 0, b.len())
	l.reserve(list, b.len())
	for _, at := range b.positions(&scratch) {
		l.add(list, l.row(&b.list, int(at)))
		if b.index.pending != 0 {
			*l.row(list, list.len()-1).word(matchesWord) += b.index.pending
		}
	}
	return list
}

// put appends a copy of a row to a bag.
func (l *layout) put(b *rowBag, r storedRow) {
	if l.add(&b.list, r); b.index != nil {
		l.indexLast(b)
	}
}

func (l *layout) indexLast(b *rowBag) {
	x, at := b.index, b.list.n-1
	r := l.row(&b.list, int(at))
	if x.dead = append(x.dead, false); x.chains != nil {
		x.next = append(x.next, noRow)
		x.link(l.hash(r), at)
	}
	for _, o := range x.orders {
		o.add(l, r, at)
	}
	if x.pending != 0 || x.fewest > 0 {
		x.fewest = min(x.fewest, *r.word(matchesWord))
		*r.word(matchesWord) -= x.pending
	}
}

// hash is equal for rows that are equal.
func (l *layout) hash(r storedRow) (h uint64) {
	l.visits++
	for k := l.nulls; k < l.words; k++ {
		h = mix(h, uint64(*r.word(k)))
	}
	for k := range l.texts {
		h = mix(h, flow.HashString(*r.text(k)))
	}
	return h
}

// link adds a row to its chain. Of equal rows a Top-N retracts the oldest, and a join the newest.
func (x *bagIndex) link(hash uint64, at int32) {
	c, ok := x.chains[hash]
	switch x.next[at] = noRow; {
	case !ok:
		c = chain{at, at}
	case x.ranks != nil:
		x.next[c.last], c.last = at, at
	default:
		x.next[at], c.first = c.first, at
	}
	x.chains[hash] = c
}

// unlink finds a live row of an indexed bag that equals r, and takes it out of its chain. It returns noRow if there is none.
func (l *layout) unlink(b *rowBag, r storedRow) int32 {
	x := b.index
	if x.chains == nil {
		x.chains, x.next = make(map[uint64]chain, b.len()), make([]int32, b.list.n)
		for at := range b.list.n {
			if !x.dead[at] {
				x.link(l.hash(l.row(&b.list, int(at))), at)
			}
		}
	}
	hash := l.hash(r)
	c, ok := x.chains[hash]
	if !ok {
		return noRow
	}
	found, previous := int32(noRow), int32(noRow)
	for at := c.first; at != noRow && found == noRow; at = x.next[at] {
		if !x.dead[at] {
			if !l.equal(l.row(&b.list, int(at)), r) {
				previous = at
				continue
			}
			found = at
		}
		if previous == noRow {
			c.first = x.next[at]
		} else {
			x.next[previous] = x.next[at]
		}
		if at == c.last {
			c.last = previous
		}
	}
	if c.first == noRow {
		delete(x.chains, hash)
	} else {
		x.chains[hash] = c
	}
	return found
}

// bury turns a row of an indexed bag into a tombstone.
func (l *layout) bury(b *rowBag, at int32) {
	x, r := b.index, l.row(&b.list, int(at))
	for _, o := range x.orders {
		o.remove(l, r, at)
	}
	for k := range l.texts {
		*r.text(k) = ""
	}
	x.dead[at] = true
	x.nDead++
}

// compact drops the tombstones of an indexed bag, and its index, once they outnumber the live rows.
func (l *layout) compact(b *rowBag) {
	if b.index.nDead > b.len() {
		l.visits += b.list.len()
		*b = rowBag{list: *l.plain(b)}
	}
}

// retract removes the newest row that equals r, if there is one.
func (l *layout) retract(b *rowBag, r storedRow) {
	if !b.large() {
		l.removeEqual(&b.list, r)
		return
	}
	b.indexed()
	if at := l.unlink(b, r); at != noRow {
		l.bury(b, at)
		l.compact(b)
	}
}

// expire removes the rows whose timeWord is at most until, and calls gone with each in the order of the bag. It returns the
// earliest timeWord that is left.
func (l *layout) expire(b *rowBag, until flow.Time, gone func(r storedRow)) (earliest flow.Time) {
	if !b.large() {
		return l.expireByScan(&b.list, until, gone)
	}
	byTime := l.orderBy(b, timeColumn, false)
	due := byTime.between(nil, math.MinInt64, int64(until), math.MaxInt)
	slices.Sort(due)
	for _, at := range due {
		gone(l.row(&b.list, int(at)))
		l.bury(b, at)
	}
	if earliest = flow.MaxTime; b.len() > 0 {
		earliest = flow.Time(byTime.rows.at(0).value)
	}
	l.compact(b)
	return earliest
}

// expireByScan is expire for a plain list.
func (l *layout) expireByScan(list *rowList, until flow.Time, gone func(r storedRow)) flow.Time {
	earliest := flow.MaxTime
	l.filter(list, func(r storedRow) bool {
		t := flow.Time(*r.word(timeWord))
		if t <= until {
			gone(r)
			return false
		}
		earliest = min(earliest, t)
		return true
	})
	return earliest
}
