package join

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// The rows of a window join often come from aggregates over the same windows: all at once, just before the watermark that ends the window.
// Such rows are held as columns and joined as a whole. They go to keyed state only if a checkpoint comes first.

// These limits bound the memory outside of keyed state, and what one watermark emits.
const (
	maxHeldValues  = 1 << 21
	maxHeldWindows = 16
)

// heldWindow is the rows of one window, of both sides.
type heldWindow struct {
	due   flow.Time
	sides [2]chunks
}

// windowJoin is an inner join of windows in which one side has each key once.
type windowJoin struct {
	*symmetricJoin
	held   []*heldWindow // in the order of time, all behind stored
	free   []*heldWindow
	values int       // in held
	stored flow.Time // keyed state has no window that is due later

	// Of the window that is being joined.
	readers           [2]chunkReader
	unique            column.Batch // the rows of the side that has each key once
	hashes            []uint64     // of unique
	slots             []int32      // an open table of the rows of unique, plus 1
	probes            []uint64     // the hashes of a chunk of the other side
	partners, matched []int32      // rows of unique, and of the chunk
	own, result       column.Batch // the columns of unique for a chunk; those of both sides
}

// Open implements operators.Operator.
func (j *windowJoin) Open(ctx *operators.Context) error {
	if err := j.symmetricJoin.Open(ctx); err != nil || ctx.State().Budgeted() { // held rows would be outside the budget
		return err
	}
	j.stored = flow.MinTime
	j.table.ForEach(func(_ string, v *joinState) { j.stored = max(j.stored, v.due) })
	j.result.Columns = make([]column.Column, len(j.out.Form))
	for s := range j.in {
		j.in[s].Record = func(b *column.Batch, _ flow.Time) { j.hold(s, b) }
	}
	return nil
}

// hold takes rows of side s, window by window.
func (j *windowJoin) hold(s int, b *column.Batch) {
	side, part := &j.side[s], *b
	ends := b.Columns[side.Rowtime].Ints
	for rows := rowdata.RowsOf(b); len(rows) > 0; rows = rows[len(part.Rows):] {
		n := rowdata.RunLength(ends, rows)
		part.Rows = rows[:n]
		due := rowdata.EpochTime(ends[rows[0]], side.unit, side.ToEpoch).Add(side.Keep)
		if due <= max(j.stored, j.wm) {
			j.batch(s, &part)
			continue
		}
		j.window(due).sides[s].add(side.rows.Form, b, part.Rows)
		j.values += n * len(b.Columns)
		if j.values > maxHeldValues || len(j.held) > maxHeldWindows {
			j.store()
		}
	}
}

func (j *windowJoin) window(due flow.Time) *heldWindow {
	at, found := slices.BinarySearchFunc(j.held, due, func(w *heldWindow, t flow.Time) int { return cmp.Compare(w.due, t) })
	if !found {
		w := &heldWindow{}
		if n := len(j.free); n > 0 {
			w, j.free = j.free[n-1], j.free[:n-1]
		}
		w.due, j.held = due, slices.Insert(j.held, at, w)
	}
	return j.held[at]
}

// DropFirst forgets the earliest window, and keeps its memory.
func (j *windowJoin) dropFirst() {
	w := j.held[0]
	for s, side := range w.sides {
		for i := range side {
			j.values -= side[i].N * len(side[i].Columns)
			rowdata.Reset(&side[i])
		}
		w.sides[s] = side[:0]
	}
	j.held = slices.Delete(j.held, 0, 1)
	if len(j.free) < 2 {
		j.free = append(j.free, w)
	}
}

// store moves all held rows to keyed state.
func (j *windowJoin) store() {
	wm := j.wm
	for j.wm = flow.MinTime; len(j.held) > 0; j.dropFirst() { // they have come in time
		j.stored = j.held[0].due
		for s, side := range j.held[0].sides {
			for i := range side {
				j.batch(s, j.readers[s].read(&side[i]))
			}
		}
	}
	j.wm = wm
}

// joinWindow emits the pairs of a window.
func (j *windowJoin) joinWindow(w *heldWindow) {
	one, many := 0, 1
	if j.spec.Right.Unique {
		one, many = 1, 0
	}
	j.index(one, w.sides[one])
	for i := range w.sides[many] {
		b := j.readers[many].read(&w.sides[many][i])
		j.probe(many, b)
		if len(j.matched) == 0 {
			continue
		}
		rowdata.CopyRows(&j.own, &j.unique, j.side[one].rows.Form, j.partners)
		copy(j.result.Columns[j.side[one].first:], j.own.Columns)
		copy(j.result.Columns[j.side[many].first:], b.Columns)
		j.result.N, j.result.Rows = b.N, j.matched
		j.emit.Emit(&j.result)
	}
	rowdata.Reset(&j.unique)
}

// hash appends the hashes of the keys of rows of side s.
func (j *windowJoin) hash(to []uint64, s int, b *column.Batch, rows []int32) []uint64 {
	to = append(to, make([]uint64, len(rows))...)
	for k, c := range j.side[s].Keys {
		rowdata.MixColumn(to[len(to)-len(rows):], &b.Columns[c], j.side[s].key[k], rows)
	}
	return to
}

// index makes the hash table of side s, which has each key once.
func (j *windowJoin) index(s int, rows chunks) {
	j.hashes = j.hashes[:0]
	for i := range rows {
		b := j.readers[s].read(&rows[i])
		j.unique.Gather(j.side[s].rows.Form, b, rowdata.RowsOf(b))
		j.hashes = j.hash(j.hashes, s, b, rowdata.RowsOf(b))
	}
	j.slots = rowdata.Resize(j.slots, 1<<bits.Len(uint(2*j.unique.N)))
	clear(j.slots)
	for r, h := range j.hashes {
		at := j.home(h)
		for j.slots[at] != 0 {
			at = (at + 1) & (len(j.slots) - 1)
		}
		j.slots[at] = int32(r + 1)
	}
}

// home is the first slot to try for a hash.
func (j *windowJoin) home(hash uint64) int { return int(hash >> 32 * uint64(len(j.slots)) >> 32) }

// probe sets matched to the rows of a chunk of side s that have a partner, and partners to a row of unique for each row of the chunk.
func (j *windowJoin) probe(s int, b *column.Batch) {
	rows, oneKey := rowdata.RowsOf(b), true
	for k, c := range j.side[s].Keys {
		oneKey = oneKey && rowdata.IsUniform(&b.Columns[c], j.side[s].key[k], rows)
	}
	if oneKey {
		rows = rows[:1]
	}
	j.probes, j.partners, j.matched = j.hash(j.probes[:0], s, b, rows), rowdata.Resize(j.partners, b.N), j.matched[:0]
	clear(j.partners)
	for r, h := range j.probes {
		for at := j.home(h); j.slots[at] != 0; at = (at + 1) & (len(j.slots) - 1) {
			if partner := j.slots[at] - 1; j.hashes[partner] == h && j.equalKeys(s, b, int32(r), partner) {
				j.partners[r], j.matched = partner, append(j.matched, int32(r))
				break
			}
		}
	}
	if oneKey && len(j.matched) > 0 {
		j.matched = append(j.matched[:0], rowdata.RowsOf(b)...)
		for r := range j.partners {
			j.partners[r] = j.partners[0]
		}
	}
}

// equalKeys compares a row of side s with one of unique.
func (j *windowJoin) equalKeys(s int, b *column.Batch, row, partner int32) bool {
	for k, p := range j.side[s].key {
		c := &b.Columns[j.side[s].Keys[k]]
		if !rowdata.EqualValues(c, &j.unique.Columns[j.side[1-s].Keys[k]], p, row, partner) || c.Null(int(row)) && (j.spec.NullSafe == nil || !j.spec.NullSafe[k]) {
			return false
		}
	}
	return true
}

// Watermark implements operators.Operator.
func (j *windowJoin) Watermark(w flow.Watermark) bool {
	if !j.symmetricJoin.Watermark(w) {
		return false
	}
	for ; len(j.held) > 0 && j.held[0].due <= w.Time; j.dropFirst() {
		if first := j.held[0]; len(first.sides[0]) > 0 && len(first.sides[1]) > 0 {
			j.joinWindow(first)
		}
	}
	return true
}

// Snapshot implements operators.Operator.
func (j *windowJoin) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	j.store()
	return j.symmetricJoin.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all rows go there.
func (j *windowJoin) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	j.store()
	j.symmetricJoin.Trace(t, input, v, at)
}
