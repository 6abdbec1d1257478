package rank

import (
	"encoding/binary"
	"math"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// With retractions, a partition stores all its rows. A large one keeps only its head in topNState: the result and some spare rows. The
// rest, its tail, is in two trees of package overflow:
//
//	tree      key                      number
//	byRank    sort key, serial, row    where the row begins in the key, times two; plus one if it is in byValue
//	byValue   row, serial              1
//
// The serial keeps rows that tie in the order of their arrival. byValue finds a retracted row among those, and has no others.
const byRank, byValue = 0, 1

const serialBytes = 8

// tailMarker precedes a stored partition that has a tail. It is no valid count, so earlier releases refuse the state.
const tailMarker = 3

// spareRows is how many rows beyond the result a head gets. A retraction needs one. Tests lower it.
var spareRows = 64

// tail accesses the last rows of one partition.
type tail struct {
	*topN
	ranks, values overflow.Tree
}

func (r *topN) tailOf(key string) tail {
	return tail{r, r.tails.Tree(key, byRank), r.tails.Tree(key, byValue)}
}

// openTails restores the tails. If the query has changed so that it cannot have any, they return to their partitions.
func (r *topN) openTails() (err error) {
	s := &r.spec
	r.headLimit = math.MaxInt
	if !s.Updating {
		return nil
	}
	if r.tails, err = overflow.Open(r.ctx, "rank.pages"); err != nil {
		return err
	}
	if s.TTL == 0 && !s.OnlyMovesUp && !s.NewestFirst && !r.emitsOnce() && s.End < math.MaxInt32 {
		r.headLimit = overflow.Limit(r.ctx)
		return nil
	}
	for _, t := range r.tails.Trees() {
		if t.Number == byRank {
			v, _ := r.table.GetOrCreate(t.Owner)
			r.tailOf(t.Owner).refill(v, math.MaxInt)
			r.ctx.State().Trim()
		}
	}
	return nil
}

// pageOutLarge shortens the heads of the current batch that have grown too large. A short one is also faster, once there is a tail.
func (r *topN) pageOutLarge(values []*topNState) {
	for k, v := range values {
		if extra := v.rows.Len() - r.spec.End - spareRows; extra > r.headLimit || v.hasTail && extra > spareRows {
			r.tailOf(r.batchKeys.Keys[k]).pageOut(v)
		}
	}
}

// apply inserts or retracts a row of a partition that has a tail.
func (t tail) apply(v *topNState, row rowstore.Row, retracts bool) {
	if v.rows.Len() <= t.spec.End {
		t.refill(v, t.spec.End+spareRows)
	}
	order := t.layout.Compare(t.spec.By, row, t.rowAt(&v.rows, v.rows.Len()-1))
	switch {
	case !retracts && (order < 0 || !v.hasTail):
		t.insert(&v.rows, row)
	case !retracts:
		t.add(row, t.ranks.Serial())
	case order <= 0 && t.remove(&v.rows, row):
	case order >= 0:
		t.retract(row)
		v.hasTail = !t.ranks.Empty()
	}
}

// pageOut moves the last rows of a head to the front of the tail.
func (t tail) pageOut(v *topNState) {
	all := *t.layout.LiveRows(&v.rows)
	for ; all.Len() > t.spec.End+spareRows; all.N-- {
		t.add(t.layout.Row(&all, all.Len()-1), -t.ranks.Serial())
	}
	v.rows, v.hasTail = rowstore.Bag{}, true
	t.layout.AddAll(&v.rows.List, &all)
}

// refill moves rows from the front of the tail until the head has so many.
func (t tail) refill(v *topNState, rows int) {
	for e := range t.ranks.Drain {
		t.unindex(e)
		t.insertSorted(&v.rows, t.readRows(&rowdata.Decoder{Buf: []byte(rowOf(e))}).First)
		if v.rows.Len() >= rows {
			break
		}
	}
	v.hasTail = !t.ranks.Empty()
}

// entryOf returns the entry of byRank for a row. Its key is valid until the next call.
func (t tail) entryOf(row rowstore.Row, serial int64) overflow.Entry {
	key := t.layout.AppendSortKey(t.entryKey[:0], t.spec.By, row, math.MaxInt)
	key = binary.BigEndian.AppendUint64(key, uint64(serial)^rowdata.SignBit)
	t.entryKey = t.layout.Append(key, &rowstore.List{First: row, N: 1})
	return overflow.Entry{Key: rowdata.View(t.entryKey), N: 2 * int64(len(key))}
}

// These return the parts of an entry of byRank.
func sortKeyOf(e overflow.Entry) string { return e.Key[:e.N/2-serialBytes] }
func serialOf(e overflow.Entry) string  { return e.Key[e.N/2-serialBytes : e.N/2] }
func rowOf(e overflow.Entry) string     { return e.Key[e.N/2:] }
func isIndexed(e overflow.Entry) bool   { return e.N%2 == 1 }

func (t tail) add(row rowstore.Row, serial int64) {
	e := t.entryOf(row, serial)
	tie := t.ranks.First(sortKeyOf(e))
	if tie.N == 0 {
		t.ranks.Set(e.Key, e.N)
		return
	}
	t.index(e)
	if !isIndexed(tie) {
		t.index(tie)
	}
}

func (t tail) index(e overflow.Entry) {
	t.ranks.Set(e.Key, e.N+1)
	t.values.Set(rowOf(e)+serialOf(e), 1)
}

func (t tail) unindex(e overflow.Entry) {
	if isIndexed(e) {
		t.values.Set(rowOf(e)+serialOf(e), 0)
	}
}

// retract removes the first row that equals row, if there is one.
func (t tail) retract(row rowstore.Row) {
	e := t.entryOf(row, 0)
	if first := t.ranks.First(sortKeyOf(e)); first.N != 0 && rowOf(first) == rowOf(e) {
		t.ranks.Set(first.Key, 0)
		t.unindex(first)
	} else if found := t.values.First(rowOf(e)); found.N != 0 {
		t.ranks.Set(sortKeyOf(e)+found.Key[len(rowOf(e)):]+rowOf(e), 0)
		t.values.Set(found.Key, 0)
	}
}
