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
	maxHeldWindows = 1024
	maxFreeWindows = 2
	maxWindowPairs = 1 << 18 // where neither side has unique keys
)

// heldWindow buffers the rows of both sides of one window.
type heldWindow struct {
	due   flow.Time // the watermark at which the window is joined
	sides [2]chunks
}

// windowJoin is an inner window join.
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

	// The hash join of one window. The build side is the one with unique keys, or else the right.
	readers              [2]chunkReader
	build                column.Batch // all rows of the build side
	hashes               []uint64     // the key hash of each row of build
	slots                []int32      // an open-addressing table of the first row of each hash, plus 1; 0 is empty
	chains               []chainLink  // for each row of build
	heads                []int32      // of joinMany: for each left row, the start of its chain
	probeColumns         column.Batch // of joinMany: the left columns of the result
	probeHashes          []uint64     // the key hashes of the current chunk of the probe side
	partners, matched    []int32      // for each row of that chunk, its row in build; the rows that have one
	buildColumns, result column.Batch // the build side's columns for the current chunk; both sides' columns
}

// chainLink links the rows of the build side that have the same hash, in their order.
type chainLink struct {
	next   int32 // -1 at the end
	length int32 // of the chain from this row on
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

// joinUnique emits the pairs of a window in which one side has unique keys.
func (j *windowJoin) joinUnique(w *heldWindow) {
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
		j.emitPartners(probeSide, b, j.matched)
	}
	rowdata.Reset(&j.build)
}

// emitPartners emits some rows of b, or all for nil, each with its row of j.partners. b is of the probe side s, and
// shares its columns with the result.
func (j *windowJoin) emitPartners(s int, b *column.Batch, rows []int32) {
	rowdata.CopyRows(&j.buildColumns, &j.build, j.side[1-s].layout.Form, j.partners)
	copy(j.result.Columns[j.side[1-s].firstColumn:], j.buildColumns.Columns)
	copy(j.result.Columns[j.side[s].firstColumn:], b.Columns)
	j.result.N, j.result.Rows = b.N, rows
	j.emit.Emit(&j.result) // applies the condition
}

// joinMany emits the pairs of a window in which both sides may repeat a key. Those of one key have the order of
// closeWindow. It cannot pause, so it does nothing and returns false if there are more than maxWindowPairs.
func (j *windowJoin) joinMany(w *heldWindow) bool {
	j.buildTable(1, w.sides[1])
	defer rowdata.Reset(&j.build)
	j.heads = j.heads[:0]
	pairs := int64(0)
	for i := range w.sides[0] {
		b := j.readers[0].read(&w.sides[0][i])
		j.probeHashes = j.hash(j.probeHashes[:0], 0, b, rowdata.RowsOf(b))
		for _, h := range j.probeHashes {
			head := *j.slot(h) - 1
			j.heads = append(j.heads, head)
			if head >= 0 {
				pairs += int64(j.chains[head].length)
			}
		}
	}
	if pairs > maxWindowPairs {
		return false
	}
	heads := j.heads
	for i := range w.sides[0] {
		b := j.readers[0].read(&w.sides[0][i])
		j.emitChains(b, heads[:b.N])
		heads = heads[b.N:]
	}
	return true
}

// emitChains emits each row of a left chunk with the matching rows of the chain that begins at its head.
func (j *windowJoin) emitChains(b *column.Batch, heads []int32) {
	flush := func() {
		rowdata.CopyRows(&j.probeColumns, b, j.side[0].layout.Form, j.matched)
		j.emitPartners(0, &j.probeColumns, nil)
		j.matched, j.partners = j.matched[:0], j.partners[:0]
	}
	for r, partner := range heads {
		for ; partner >= 0; partner = j.chains[partner].next {
			if j.equalKeys(0, b, int32(r), partner) {
				j.matched, j.partners = append(j.matched, int32(r)), append(j.partners, partner)
			}
			if len(j.matched) == column.BatchRows {
				flush()
			}
		}
	}
	if len(j.matched) > 0 {
		flush()
	}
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
	j.chains = rowdata.Resize(j.chains, len(j.hashes))
	for r, h := range slices.Backward(j.hashes) {
		slot := j.slot(h)
		link := chainLink{next: *slot - 1, length: 1}
		if link.next >= 0 {
			link.length += j.chains[link.next].length
		}
		j.chains[r], *slot = link, int32(r+1)
	}
}

// slot returns the slot of a hash, or the free one where it belongs. Linear probing starts at the upper 32 bits of the
// hash, scaled to the table's size.
func (j *windowJoin) slot(hash uint64) *int32 {
	at := int(hash >> 32 * uint64(len(j.slots)) >> 32)
	for j.slots[at] != 0 && j.hashes[j.slots[at]-1] != hash {
		at = (at + 1) & (len(j.slots) - 1)
	}
	return &j.slots[at]
}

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
		for partner := *j.slot(h) - 1; partner >= 0; partner = j.chains[partner].next {
			if j.equalKeys(s, b, int32(r), partner) {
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
	for joined := false; len(j.held) > 0 && j.held[0].due <= w.Time; joined = true {
		switch first := j.held[0]; {
		case joined && j.ctx.Task.Full():
			return false
		case len(first.sides[0]) == 0 || len(first.sides[1]) == 0:
		case j.spec.Left.Unique || j.spec.Right.Unique:
			j.joinUnique(first)
		case !j.joinMany(first):
			j.moveToState()
			return j.symmetricJoin.Watermark(w)
		}
		j.dropFirst()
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
