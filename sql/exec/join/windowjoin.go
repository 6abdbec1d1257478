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

// These limits bound the memory outside of keyed state, and the output of one watermark.
const (
	maxHeldValues  = 1 << 21
	maxHeldWindows = 16
	maxFreeWindows = 2
)

// heldWindow buffers the rows of both sides of one window.
type heldWindow struct {
	due   flow.Time // the watermark at which the window is joined
	sides [2]chunks
}

// windowJoin is an inner window join in which one side has unique keys.
//
// The inputs of such a join often come from window aggregates, which emit a whole window just before the watermark that
// ends it. Those rows are held as columns, and joined by a hash join over the whole window. They move to the keyed
// state of the embedded symmetricJoin only if a checkpoint comes first or a limit is exceeded.
type windowJoin struct {
	*symmetricJoin
	held        []*heldWindow // sorted by due; all are later than storedUntil
	free        []*heldWindow // for reuse
	heldValues  int           // the number of values in held
	storedUntil flow.Time     // no window in keyed state is due later

	// The hash join of one window. The build side is the one with unique keys.
	readers              [2]chunkReader
	build                column.Batch // all rows of the build side
	hashes               []uint64     // the key hash of each row of build
	slots                []int32      // an open-addressing table of row numbers in build, plus 1; 0 is empty
	probeHashes          []uint64     // the key hashes of the current chunk of the probe side
	partners, matched    []int32      // for each row of that chunk, its row in build; the rows that have one
	buildColumns, result column.Batch // the build side's columns for the current chunk; both sides' columns
}

// Open implements operators.Operator. It redirects both inputs to hold, unless state has a memory budget.
func (j *windowJoin) Open(ctx *operators.Context) error {
	err := j.symmetricJoin.Open(ctx)
	if err != nil || ctx.State().Budgeted() { // held rows would be outside the budget
		return err
	}
	j.storedUntil = flow.MinTime
	j.table.ForEach(func(_ string, v *joinState) { j.storedUntil = max(j.storedUntil, v.due) })
	j.result.Columns = make([]column.Column, len(j.out.Form))
	for s := range j.in {
		j.in[s].Record = func(b *column.Batch, _ flow.Time) { j.hold(s, b) }
	}
	return nil
}

// hold buffers a batch from side s by window. Rows that are late, or whose window may already be in keyed state, go to
// processBatch of the symmetricJoin instead.
func (j *windowJoin) hold(s int, b *column.Batch) {
	side, part := &j.side[s], *b
	ends := b.Columns[side.Rowtime].Ints // the end of each row's window
	for rows := rowdata.RowsOf(b); len(rows) > 0; rows = rows[len(part.Rows):] {
		n := rowdata.RunLength(ends, rows) // the leading rows that belong to one window
		part.Rows = rows[:n]
		due := rowdata.EpochTime(ends[rows[0]], side.unit, side.ToEpoch).Add(side.Keep)
		if due <= max(j.storedUntil, j.wm) {
			j.processBatch(s, &part)
			continue
		}
		j.window(due).sides[s].add(side.layout.Form, b, part.Rows)
		j.heldValues += n * len(b.Columns)
		if j.heldValues > maxHeldValues || len(j.held) > maxHeldWindows {
			j.moveToState()
		}
	}
}

// window returns the held window that is due at the given time, and creates it if necessary.
func (j *windowJoin) window(due flow.Time) *heldWindow {
	at, found := slices.BinarySearchFunc(j.held, due, func(w *heldWindow, t flow.Time) int { return cmp.Compare(w.due, t) })
	if !found {
		w := &heldWindow{}
		if n := len(j.free); n > 0 {
			w, j.free = j.free[n-1], j.free[:n-1]
		}
		w.due = due
		j.held = slices.Insert(j.held, at, w)
	}
	return j.held[at]
}

// dropFirst removes the earliest held window, and keeps its memory for reuse.
func (j *windowJoin) dropFirst() {
	w := j.held[0]
	for s, side := range w.sides {
		for i := range side {
			j.heldValues -= side[i].N * len(side[i].Columns)
			rowdata.Reset(&side[i])
		}
		w.sides[s] = side[:0]
	}
	j.held = slices.Delete(j.held, 0, 1)
	if len(j.free) < maxFreeWindows {
		j.free = append(j.free, w)
	}
}

// moveToState moves all held rows to keyed state.
func (j *windowJoin) moveToState() {
	wm := j.wm
	j.wm = flow.MinTime // held rows arrived on time, and must not be dropped as late
	for ; len(j.held) > 0; j.dropFirst() {
		j.storedUntil = j.held[0].due
		for s, side := range j.held[0].sides {
			for i := range side {
				j.processBatch(s, j.readers[s].read(&side[i]))
			}
		}
	}
	j.wm = wm
}

// joinWindow emits the pairs of a window.
func (j *windowJoin) joinWindow(w *heldWindow) {
	buildSide, probeSide := 0, 1
	if j.spec.Right.Unique {
		buildSide, probeSide = 1, 0
	}
	j.buildTable(buildSide, w.sides[buildSide])
	for i := range w.sides[probeSide] {
		b := j.readers[probeSide].read(&w.sides[probeSide][i])
		j.probe(probeSide, b)
		if len(j.matched) == 0 {
			continue
		}
		rowdata.CopyRows(&j.buildColumns, &j.build, j.side[buildSide].layout.Form, j.partners)
		copy(j.result.Columns[j.side[buildSide].firstColumn:], j.buildColumns.Columns)
		copy(j.result.Columns[j.side[probeSide].firstColumn:], b.Columns)
		// The result shares the probe chunk's columns, and selects only the matched rows. Emit applies the condition.
		j.result.N, j.result.Rows = b.N, j.matched
		j.emit.Emit(&j.result)
	}
	rowdata.Reset(&j.build)
}

// hash appends the hashes of the keys of rows of side s.
func (j *windowJoin) hash(to []uint64, s int, b *column.Batch, rows []int32) []uint64 {
	to = append(to, make([]uint64, len(rows))...)
	for k, c := range j.side[s].Keys {
		rowdata.MixColumn(to[len(to)-len(rows):], &b.Columns[c], j.side[s].key[k], rows)
	}
	return to
}

// buildTable builds the hash table from the rows of side s.
func (j *windowJoin) buildTable(s int, rows chunks) {
	j.hashes = j.hashes[:0]
	for i := range rows {
		b := j.readers[s].read(&rows[i])
		j.build.Gather(j.side[s].layout.Form, b, rowdata.RowsOf(b))
		j.hashes = j.hash(j.hashes, s, b, rowdata.RowsOf(b))
	}
	j.slots = rowdata.Resize(j.slots, 1<<bits.Len(uint(2*j.build.N))) // a power of two, less than half full
	clear(j.slots)
	for r, h := range j.hashes {
		at := j.firstSlot(h)
		for j.slots[at] != 0 {
			at = (at + 1) & (len(j.slots) - 1)
		}
		j.slots[at] = int32(r + 1)
	}
}

// firstSlot returns the slot at which linear probing for a hash starts. It scales the upper 32 bits to the table's
// size.
func (j *windowJoin) firstSlot(hash uint64) int { return int(hash >> 32 * uint64(len(j.slots)) >> 32) }

// probe looks up a chunk of side s. It sets matched to the chunk's rows that have a partner, and partners[r] to the row
// of build for row r.
func (j *windowJoin) probe(s int, b *column.Batch) {
	rows, oneKey := rowdata.RowsOf(b), true
	for k, c := range j.side[s].Keys {
		oneKey = oneKey && rowdata.IsUniform(&b.Columns[c], j.side[s].key[k], rows)
	}
	if oneKey { // one lookup serves the whole chunk
		rows = rows[:1]
	}
	j.probeHashes = j.hash(j.probeHashes[:0], s, b, rows)
	j.partners = rowdata.Resize(j.partners, b.N)
	j.matched = j.matched[:0]
	clear(j.partners)
	for r, h := range j.probeHashes {
		for at := j.firstSlot(h); j.slots[at] != 0; at = (at + 1) & (len(j.slots) - 1) {
			partner := j.slots[at] - 1
			if j.hashes[partner] == h && j.equalKeys(s, b, int32(r), partner) {
				j.partners[r] = partner
				j.matched = append(j.matched, int32(r))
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

// equalKeys reports whether a row of side s and a row of build have matching keys.
func (j *windowJoin) equalKeys(s int, b *column.Batch, row, partner int32) bool {
	for k, p := range j.side[s].key {
		c := &b.Columns[j.side[s].Keys[k]]
		if !rowdata.EqualValues(c, &j.build.Columns[j.side[1-s].Keys[k]], p, row, partner) ||
			c.Null(int(row)) && (j.spec.NullSafe == nil || !j.spec.NullSafe[k]) {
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
		first := j.held[0]
		if len(first.sides[0]) > 0 && len(first.sides[1]) > 0 {
			j.joinWindow(first)
		}
	}
	return true
}

// Snapshot implements operators.Operator.
func (j *windowJoin) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	j.moveToState()
	return j.symmetricJoin.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all rows go there.
func (j *windowJoin) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	j.moveToState()
	j.symmetricJoin.Trace(t, input, v, at)
}
