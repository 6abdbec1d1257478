package rowstore

import (
	"cmp"
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/types"
)

// SortedIndex lists the live rows of a bag, sorted by the SortValue of one column and then by position. A join uses it
// to find the rows with a value in a range, and Expire to find the oldest rows.
type SortedIndex struct {
	column int
	// Unmatched makes the index omit the rows that have a match on the other side of the join. It is for a semi or anti
	// join in which a row's first match decides its result for good. An omitted row gets no further matches, so its count
	// of matches (MatchesWord) is set to the marker Uncounted.
	Unmatched bool
	rows      Sequence[valueAt]
}

// Pseudo-columns, for an index that is not sorted by a column of the rows.
const (
	timeColumn = -1 // by the operator's TimeWord: when the row arrived, or until when it can match
	NoColumn   = -2 // by position alone
)

// NullValue is the SortValue of NULL. A real value may be equal to it. That is harmless, because the rows that an index
// finds are only candidates, which the join then tests.
const NullValue = math.MinInt64

// SortValue returns what a SortedIndex sorts by: the stored integer of a column, or the hash of its string.
func (l *Layout) SortValue(r Row, column int) int64 {
	switch {
	case column == timeColumn:
		return *r.Word(TimeWord)
	case column == NoColumn:
		return 0
	case l.IsNull(r, column):
		return NullValue
	case l.Form[column] == types.Texts:
		return int64(flow.HashString(*r.Text(l.offsets[column])))
	}
	return l.Int(r, column)
}

// valueAt is an item of a SortedIndex: the SortValue of a row, and its position in the bag's list.
type valueAt struct {
	value int64
	at    int32
}

func (a valueAt) compare(b valueAt) int {
	if a.value != b.value {
		return cmp.Compare(a.value, b.value)
	}
	return cmp.Compare(a.at, b.at)
}

// OrderBy returns the index of a bag by a column, which it creates on first use. unmatched sets SortedIndex.Unmatched
// of a new index.
func (l *Layout) OrderBy(b *Bag, column int, unmatched bool) *SortedIndex {
	x := b.EnsureIndex()
	for _, o := range x.Orders {
		if o.column == column {
			return o
		}
	}
	o := &SortedIndex{column: column, Unmatched: unmatched}
	for at := range b.List.N {
		if !x.Dead[at] {
			o.add(l, l.Row(&b.List, int(at)), at)
		}
	}
	x.Orders = append(x.Orders, o)
	return o
}

// find returns the index of the first item that is not less than v.
func (o *SortedIndex) find(v valueAt) int {
	if n := o.rows.Len(); n == 0 || o.rows.At(n-1).compare(v) < 0 { // rows mostly arrive in order
		return n
	}
	return o.rows.Search(func(x *valueAt) bool { return x.compare(v) >= 0 })
}

// add inserts the row r, which is at a position of the bag's list.
func (o *SortedIndex) add(l *Layout, r Row, at int32) {
	l.Visits++
	if o.Unmatched && *r.Word(MatchesWord) > 0 {
		*r.Word(MatchesWord) = Uncounted
		return
	}
	v := valueAt{l.SortValue(r, o.column), at}
	o.rows.Insert(o.find(v), v)
}

// Remove removes the row r, which is at a position of the bag's list, unless Unmatched has omitted it.
func (o *SortedIndex) Remove(l *Layout, r Row, at int32) {
	if !o.Unmatched || *r.Word(MatchesWord) <= 0 {
		o.rows.Remove(o.find(valueAt{l.SortValue(r, o.column), at}))
	}
}

// Between appends the positions of the rows with low ≤ value ≤ high, but no more than limit of them.
func (o *SortedIndex) Between(to []int32, low, high int64, limit int) []int32 {
	for v := range o.rows.From(o.find(valueAt{low, 0})) {
		limit--
		if v.value > high || limit < 0 {
			break
		}
		to = append(to, v.at)
	}
	return to
}
