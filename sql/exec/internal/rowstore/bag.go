package rowstore

import (
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Bag is a multiset of rows: those of one key of a join, a Top-N or a session. A small bag is a List that is scanned. A
// large one gets an index on the first operation that needs it. Removed rows then stay in the list as tombstones, so
// that the positions of the others are stable, until they outnumber the live rows.
//
// The index is derived data. A bag is encoded as the plain list of its live rows, and decoded without an index.
type Bag struct {
	List  List
	Index *bagIndex // nil until a large bag needs it
}

// MaxScannedRows is the size up to which scanning and shifting a list is cheaper than keeping an index. Tests change it.
var MaxScannedRows = 128

// The operator's words of a row of a join. A Top-N with a time to live uses TimeWord too.
const (
	// TimeWord is the time until which the row can match, in an interval join. Otherwise it is the row's arrival time, if
	// there is a time to live.
	TimeWord = 0
	// MatchesWord is the number of rows of the other side that the row matches. Only a side that counts matches has it.
	MatchesWord = 1
)

// Uncounted is the MatchesWord of a row that has at least one match, but whose matches are no longer counted. A semi or
// anti join with an append-only right side uses it, because there a row's first match decides its result for good.
const Uncounted = 1 << 40

// NoRow is the position of no row. It ends a chain.
const NoRow = -1

// bagIndex holds positions in the list of a bag. Each of its parts is nil until it is first used.
type bagIndex struct {
	Dead  []bool // marks the tombstones, by position
	nDead int

	// Chains links the rows that have the same hash, in the order in which equal rows are retracted. Dead rows are
	// unlinked when a search meets them.
	Chains map[uint64]chain
	next   []int32 // by position: the next row of the same chain

	Orders []*SortedIndex // at most one for each column

	// Ranks lists the live rows of a Top-N by rank: in its sort order, and equal rows by position. Package rank maintains
	// it.
	Ranks *Sequence[RankEntry]

	// Pending and Fewest serve semi and anti joins without a condition, where each right row changes the match count of
	// every left row. The join adds such a change only to Pending, so the true count of a row is its MatchesWord plus
	// Pending. Fewest is a lower bound of the true counts, by which the join knows that no row gains its first match or
	// loses its last.
	Pending, Fewest int64
}

// chain is a linked list of rows with the same hash.
type chain struct{ first, last int32 }

// Len returns the number of live rows.
func (b *Bag) Len() int {
	if b.Index == nil {
		return b.List.Len()
	}
	return b.List.Len() - b.Index.nDead
}

// IsLarge reports whether operations on the bag should use an index.
func (b *Bag) IsLarge() bool { return b.Index != nil || b.List.Len() > MaxScannedRows }

// EnsureIndex returns the index, which it creates if there is none.
func (b *Bag) EnsureIndex() *bagIndex {
	if b.Index == nil {
		b.Index = &bagIndex{Dead: make([]bool, b.List.N)}
	}
	return b.Index
}

// Positions returns the positions of the live rows: by rank if the bag has that index, and otherwise ascending. The
// result is read-only, and may use the memory of scratch.
func (b *Bag) Positions(scratch *[]int32) []int32 {
	n := b.List.Len()
	if b.Index == nil && n <= len(rowdata.Identity) {
		return rowdata.Identity[:n] // 0, 1, 2 and so on
	}
	all := (*scratch)[:0]
	if b.Index != nil && b.Index.Ranks != nil {
		for e := range b.Index.Ranks.From(0) {
			all = append(all, e.At)
		}
	} else {
		for at := range int32(n) {
			if b.Index == nil || !b.Index.Dead[at] {
				all = append(all, at)
			}
		}
	}
	*scratch = all
	return all
}

// LiveRows returns the live rows of a bag as a list, which is read-only. It does not modify the bag.
func (l *Layout) LiveRows(b *Bag) *List {
	if b.Index == nil {
		return &b.List
	}
	list, scratch := &List{}, make([]int32, 0, b.Len())
	l.Reserve(list, b.Len())
	for _, at := range b.Positions(&scratch) {
		l.add(list, l.Row(&b.List, int(at)))
		if b.Index.Pending != 0 {
			*l.Row(list, list.Len()-1).Word(MatchesWord) += b.Index.Pending
		}
	}
	return list
}

// Put appends a copy of a row to a bag.
func (l *Layout) Put(b *Bag, r Row) {
	l.add(&b.List, r)
	if b.Index != nil {
		l.indexLast(b)
	}
}

// indexLast adds the last row of a bag's list to its index.
func (l *Layout) indexLast(b *Bag) {
	x, at := b.Index, b.List.N-1
	r := l.Row(&b.List, int(at))
	x.Dead = append(x.Dead, false)
	if x.Chains != nil {
		x.next = append(x.next, NoRow)
		x.link(l.hash(r), at)
	}
	for _, o := range x.Orders {
		o.add(l, r, at)
	}
	if x.Pending != 0 || x.Fewest > 0 { // store the new row's true count relative to Pending
		x.Fewest = min(x.Fewest, *r.Word(MatchesWord))
		*r.Word(MatchesWord) -= x.Pending
	}
}

// hash returns a hash of the columns of a row.
func (l *Layout) hash(r Row) (h uint64) {
	l.Visits++
	for k := l.NullWord; k < l.Words; k++ {
		h = rowdata.MixHash(h, uint64(*r.Word(k)))
	}
	for k := range l.Texts {
		h = rowdata.MixHash(h, flow.HashString(*r.Text(k)))
	}
	return h
}

// link adds the row at a position to the chain of its hash. Unlink finds the first equal row of a chain. A Top-N
// retracts the oldest of equal rows, so it appends. A join retracts the newest, so it prepends.
func (x *bagIndex) link(hash uint64, at int32) {
	c, ok := x.Chains[hash]
	x.next[at] = NoRow
	switch {
	case !ok:
		c = chain{at, at}
	case x.Ranks != nil: // a Top-N
		x.next[c.last], c.last = at, at
	default:
		x.next[at], c.first = c.first, at
	}
	x.Chains[hash] = c
}

// chained returns the index of a bag with its hash chains, which it builds on first use.
func (l *Layout) chained(b *Bag) *bagIndex {
	x := b.EnsureIndex()
	if x.Chains == nil {
		x.Chains, x.next = make(map[uint64]chain, b.Len()), make([]int32, b.List.N)
		for at := range b.List.N {
			if !x.Dead[at] {
				x.link(l.hash(l.Row(&b.List, int(at))), at)
			}
		}
	}
	return x
}

// Contains reports whether a bag has a live row that equals r.
func (l *Layout) Contains(b *Bag, r Row) bool {
	equals := func(at int32) bool { return l.Equal(l.Row(&b.List, int(at)), r) }
	if !b.IsLarge() {
		return slices.ContainsFunc(rowdata.Identity[:b.List.N], equals)
	}
	x := l.chained(b)
	c, ok := x.Chains[l.hash(r)]
	for at := c.first; ok && at != NoRow; at = x.next[at] {
		if !x.Dead[at] && equals(at) {
			return true
		}
	}
	return false
}

// Unlink finds a live row of an indexed bag that equals r, removes it from its chain, and returns its position. It
// returns NoRow if there is none.
func (l *Layout) Unlink(b *Bag, r Row) int32 {
	x := l.chained(b)
	hash := l.hash(r)
	c, ok := x.Chains[hash]
	if !ok {
		return NoRow
	}
	found, previous := int32(NoRow), int32(NoRow)
	// Walk the chain, and unlink the first equal row and all tombstones before it. previous is the last row that stays.
	for at := c.first; at != NoRow && found == NoRow; at = x.next[at] {
		if !x.Dead[at] {
			if !l.Equal(l.Row(&b.List, int(at)), r) {
				previous = at
				continue
			}
			found = at
		}
		if previous == NoRow {
			c.first = x.next[at]
		} else {
			x.next[previous] = x.next[at]
		}
		if at == c.last {
			c.last = previous
		}
	}
	if c.first == NoRow {
		delete(x.Chains, hash)
	} else {
		x.Chains[hash] = c
	}
	return found
}

// MarkDeleted turns a row of an indexed bag into a tombstone.
func (l *Layout) MarkDeleted(b *Bag, at int32) {
	x, r := b.Index, l.Row(&b.List, int(at))
	for _, o := range x.Orders {
		o.Remove(l, r, at)
	}
	for k := range l.Texts {
		*r.Text(k) = "" // release the string
	}
	x.Dead[at] = true
	x.nDead++
}

// Compact drops the tombstones of an indexed bag, and its index, once they outnumber the live rows.
func (l *Layout) Compact(b *Bag) {
	if b.Index.nDead > b.Len() {
		l.Visits += b.List.Len()
		*b = Bag{List: *l.LiveRows(b)}
	}
}

// Retract removes the newest row that equals r, if there is one.
func (l *Layout) Retract(b *Bag, r Row) {
	if !b.IsLarge() {
		l.RemoveEqual(&b.List, r)
		return
	}
	b.EnsureIndex()
	if at := l.Unlink(b, r); at != NoRow {
		l.MarkDeleted(b, at)
		l.Compact(b)
	}
}

// Expire removes the rows whose TimeWord is at most until, and calls expired with each, in the order of the bag. It
// returns the earliest TimeWord that is left.
func (l *Layout) Expire(b *Bag, until flow.Time, expired func(r Row)) (earliest flow.Time) {
	if !b.IsLarge() {
		return l.ExpireByScan(&b.List, until, expired)
	}
	const onlyUnmatched = false
	byTime := l.OrderBy(b, timeColumn, onlyUnmatched)
	due := byTime.Between(nil, math.MinInt64, int64(until), math.MaxInt)
	slices.Sort(due) // by position
	for _, at := range due {
		expired(l.Row(&b.List, int(at)))
		l.MarkDeleted(b, at)
	}
	earliest = flow.MaxTime
	if b.Len() > 0 {
		earliest = flow.Time(byTime.rows.At(0).value)
	}
	l.Compact(b)
	return earliest
}

// ExpireByScan is Expire for a plain list.
func (l *Layout) ExpireByScan(list *List, until flow.Time, expired func(r Row)) flow.Time {
	earliest := flow.MaxTime
	l.Filter(list, func(r Row) bool {
		t := flow.Time(*r.Word(TimeWord))
		if t <= until {
			expired(r)
			return false
		}
		earliest = min(earliest, t)
		return true
	})
	return earliest
}
