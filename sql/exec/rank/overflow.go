package rank

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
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
// The serial keeps rows that tie in the order of their arrival. byValue finds a retracted row among those, and has no others. With a
// time to live, the row's stamp is a second half of the serial, and the number has stampedFlag.
const byRank, byValue = 0, 1

const serialBytes, stampBytes = 8, 8

const stampedFlag = 1 << 33

// tailMarker precedes a stored partition that has a tail. It is no valid count, so earlier releases refuse the state.
const tailMarker = 3

// countedTailMarker and the size of the tail take its place if the tail may have stamps, which release 0.5 cannot read.
const countedTailMarker = 5

// spareRows is how many rows beyond the result a head gets. A retraction needs one. Tests lower it.
var spareRows = 64

// tail accesses the last rows of one partition.
type tail struct {
	*topN
	v             *topNState
	ranks, values overflow.Tree
}

func (r *topN) tailOf(key string, v *topNState) tail {
	return tail{r, v, r.tails.Tree(key, byRank), r.tails.Tree(key, byValue)}
}

// emitsTail reports whether all rows of a tail are in the result, as with an OFFSET without a limit.
func (r *topN) emitsTail() bool { return r.spec.End == math.MaxInt && !r.spec.Number }

// neededRows returns how many rows a head must have: those up to the last boundary of the result.
func (r *topN) neededRows() int {
	if r.emitsTail() {
		return max(r.spec.Offset, 1)
	}
	return r.spec.End
}

// removePartition removes a partition with its tail.
func (r *topN) removePartition(key string) {
	if v := r.table.Find(key); v != nil && v.hasTail {
		r.tails.Tree(key, byRank).Drop()
		r.tails.Tree(key, byValue).Drop()
	}
	r.table.Remove(key)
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
	if !s.OnlyMovesUp && !s.NewestFirst && !r.emitsOnce() && r.neededRows() < math.MaxInt32 {
		r.headLimit = overflow.Limit(r.ctx)
		return nil
	}
	for _, t := range r.tails.Trees() {
		if t.Number == byRank {
			v, _ := r.table.GetOrCreate(t.Owner)
			r.tailOf(t.Owner, v).refill(math.MaxInt)
			r.ctx.State().Trim()
		}
	}
	return nil
}

// pageOutLarge shortens the heads of the current batch that have grown too large. A short one is also faster, once there is a tail.
func (r *topN) pageOutLarge(values []*topNState) {
	for k, v := range values {
		extra := v.rows.Len() - r.neededRows() - spareRows
		if !v.hasTail && extra <= r.headLimit {
			continue
		}
		t := r.tailOf(r.batchKeys.Keys[k], v)
		busy := r.spec.StampsRows() && r.traffic.Busy(t.ranks, int(r.batchKeys.Counts[k]), v.rows.Len()+int(v.tailRows), v.hasTail)
		if busy && v.hasTail {
			t.refill(math.MaxInt)
		} else if !busy && (extra > spareRows || !v.hasTail) {
			t.pageOut()
		}
	}
}

// apply inserts or retracts a row of a partition that has a tail.
func (t tail) apply(row rowstore.Row, retracts bool) {
	v := t.v
	t.fillHead()
	order := t.layout.Compare(t.spec.By, row, t.rowAt(&v.rows, v.rows.Len()-1))
	switch {
	case !retracts && (order < 0 || !v.hasTail):
		t.insert(&v.rows, row)
	case !retracts:
		t.add(row, t.ranks.Serial())
		if t.emitsTail() {
			t.emitRow(operators.Insert, row, 0)
		}
	case order <= 0 && t.remove(&v.rows, row):
	case order >= 0 && t.retract(row):
		v.tailRows--
		v.hasTail = !t.ranks.Empty()
		if t.emitsTail() {
			t.emitRow(operators.Delete, row, 0)
		}
	}
}

// fillHead gives the head a spare row, if the tail has one.
func (t tail) fillHead() {
	if t.v.rows.Len() <= t.neededRows() {
		t.refill(t.neededRows() + spareRows)
	}
}

// pageOut moves the last rows of a head to the front of the tail.
func (t tail) pageOut() {
	v := t.v
	if !v.hasTail {
		v.counted, v.tailRows = false, 0
	}
	all := *t.layout.LiveRows(&v.rows)
	for ; all.Len() > t.neededRows()+spareRows; all.N-- {
		t.add(t.layout.Row(&all, all.Len()-1), -t.ranks.Serial())
	}
	v.rows, v.hasTail = rowstore.Bag{}, true
	t.layout.AddAll(&v.rows.List, &all)
}

// refill moves rows from the front of the tail until the head has so many.
func (t tail) refill(rows int) {
	v := t.v
	for e := range t.ranks.Drain {
		t.unindex(e)
		t.insertSorted(&v.rows, t.decode(e, stampOf(e)))
		v.tailRows--
		if v.rows.Len() >= rows {
			break
		}
	}
	v.hasTail = !t.ranks.Empty()
}

func (t tail) decode(e overflow.Entry, stamp flow.Time) rowstore.Row {
	buf := []byte(rowOf(e))
	if t.spec.StampsRows() {
		buf = slices.Insert(buf, countBytes, rowdata.AppendInt(nil, int64(stamp))...)
	}
	return t.layout.Read(&rowdata.Decoder{Buf: buf}).First
}

// expire is expireRows for a tail. It reads a row only once in each of the few steps of the row's time to live.
func (t tail) expire(now flow.Time) {
	if t.emitsTail() && t.v.counted {
		return
	}
	t.fillHead()
	t.v.counted, t.v.tailRows = true, 0
	until, previous := t.ttl.ExpiredUntil(now), ""
	for e := range t.ranks.From("") {
		serial := serialOf(e)[:serialBytes]
		if serial == previous { // the loop has just stamped this row
			continue
		}
		previous = serial
		stamp := stampOf(e)
		unstamped := stamp == 0 && now != 0
		if unstamped {
			t.restamp(e, now) // before the removal, because an empty tree forgets its serial numbers
		}
		if unstamped || stamp <= until {
			t.ranks.Set(e.Key, 0)
			t.unindex(e)
		}
		if unstamped || stamp > until {
			t.v.tailRows++
		}
		t.tails.Trim()
	}
	t.v.hasTail = !t.ranks.Empty()
}

// restamp adds a copy of an entry, with another stamp.
func (t tail) restamp(old overflow.Entry, stamp flow.Time) {
	e := t.entryOf(t.decode(old, stamp), int64(binary.BigEndian.Uint64([]byte(serialOf(old)))^rowdata.SignBit))
	if isIndexed(old) {
		t.index(e)
	} else {
		t.ranks.Set(e.Key, e.N)
	}
}

// countBytes is the size of the number of rows with which an encoded list of one row begins. The row's stamp follows it.
const countBytes = 1

// entryOf returns the entry of byRank for a row. Its key is valid until the next call.
func (t tail) entryOf(row rowstore.Row, serial int64) overflow.Entry {
	key := t.layout.AppendSortKey(t.entryKey[:0], t.spec.By, row, math.MaxInt)
	key = binary.BigEndian.AppendUint64(key, uint64(serial)^rowdata.SignBit)
	var flags int64
	if t.spec.StampsRows() {
		key, flags = binary.BigEndian.AppendUint64(key, uint64(*row.Word(rowstore.TimeWord))), stampedFlag
	}
	t.entryKey = t.layout.Append(key, &rowstore.List{First: row, N: 1})
	if at := len(key) + countBytes; t.spec.StampsRows() { // equal rows must have equal bytes
		_, width := binary.Varint(t.entryKey[at:])
		t.entryKey = slices.Delete(t.entryKey, at, at+width)
	}
	return overflow.Entry{Key: rowdata.View(t.entryKey), N: 2*int64(len(key)) + flags}
}

// These return the parts of an entry of byRank.
func rowStart(e overflow.Entry) int64 { return e.N % stampedFlag / 2 }
func sortKeyOf(e overflow.Entry) string {
	return e.Key[:rowStart(e)-serialBytes-e.N/stampedFlag*stampBytes]
}
func serialOf(e overflow.Entry) string { return e.Key[len(sortKeyOf(e)):rowStart(e)] }
func rowOf(e overflow.Entry) string    { return e.Key[rowStart(e):] }
func isIndexed(e overflow.Entry) bool  { return e.N%2 == 1 }

// stampOf returns the arrival time of an entry's row, or 0.
func stampOf(e overflow.Entry) flow.Time {
	if e.N < stampedFlag {
		return 0
	}
	return flow.Time(binary.BigEndian.Uint64([]byte(serialOf(e)[serialBytes:])))
}

func (t tail) add(row rowstore.Row, serial int64) {
	t.v.tailRows++
	t.v.counted = t.v.counted || t.spec.StampsRows()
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

// retract removes the first row that equals row, and reports whether there was one.
func (t tail) retract(row rowstore.Row) bool {
	e := t.entryOf(row, 0)
	if first := t.ranks.First(sortKeyOf(e)); first.N != 0 && rowOf(first) == rowOf(e) {
		t.ranks.Set(first.Key, 0)
		t.unindex(first)
		return true
	}
	found := t.values.First(rowOf(e))
	if found.N != 0 {
		t.ranks.Set(sortKeyOf(e)+found.Key[len(rowOf(e)):]+rowOf(e), 0)
		t.values.Set(found.Key, 0)
	}
	return found.N != 0
}
