package over

import (
	"math"
	"slices"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file is the replay of changing.go and changingspan.go for a partition in pages (pages.go). It computes the same
// changes, but finds rows by their keys, because a tree has no positions. marks.go defines passes and marks.
//
// A dirty key is that of an inserted or removed row. The zero rowKey stands for the start of the partition. For the
// first dirty key, a replay resumes a pass at the nearest mark before it. It recomputes results until the pass agrees
// with a later mark, and the next replay takes the dirty keys that remain. Each replay starts no earlier than where the
// previous one has stopped, so the writes of all can be flushed together.
//
// A frame with FOLLOWING has no marks. For it, replayAround loads the rows around the change into memory.

// apply applies changes to the rows, and records the results that differ.
func (t *pagedPartition) apply(changes []rowdata.SortedRow) {
	c := &t.changes
	if t.h.paged.basis != t.basis { // the query has changed
		for r := range t.from(rowKey{}) {
			r.mark = nil
			t.rewrite(&r)
		}
		t.h.paged.basis = t.basis
		c.dirty = append(c.dirty, rowKey{}) // replay from the first row
	}
	t.applyRows(changes)
	slices.SortFunc(c.dirty, rowKey.compare)
	for dirty := c.dirty; len(dirty) > 0; {
		if t.spec.Span != nil {
			dirty = t.replayAround(dirty)
		} else {
			dirty = t.replayFrom(dirty)
		}
	}
	t.rows.Flush()
}

// resumeBefore returns a pass that starts at or before a dirty key, and the key at which it starts. The pass is nil if
// the dirty key is beyond the limit of spec.Top.
//
// It scans backwards to the nearest row with a mark, and then further, to collect the rows of that mark's frame.
// Without a mark, the pass starts at the first row.
func (t *pagedPartition) resumeBefore(dirty rowKey) (*pass, rowKey) {
	var marked storedRow
	var frame []rowdata.SortedRow
	nearest := true
	for r := range t.before(dirty) {
		switch {
		case nearest && t.spec.Top != nil && r.result == "":
			return nil, dirty
		case nearest && t.tailEndsWith(&r, dirty):
			return t.h.tail, dirty
		case marked.mark == nil:
			marked, nearest = r, false
		default:
			frame = append(frame, rowdata.SortedRow{SortKey: r.sortKey, Row: r.row})
		}
		if m := marked.mark; m != nil && len(frame) == m.frame {
			slices.Reverse(frame)
			return t.passAt(m, frame), marked.rowKey
		}
	}
	return t.newPass(), rowKey{}
}

// tailEndsWith reports whether history.tail can continue at a dirty key, given the row before it.
func (t *pagedPartition) tailEndsWith(last *storedRow, dirty rowKey) bool {
	if t.h.tail == nil || last.serial != t.h.tailOf {
		return false
	}
	next, found := first(t.from(dirty))
	return t.spec.Rows || !found || next.sortKey != last.sortKey
}

// replayFrom is overAggregate.replay. It returns the dirty keys that it has not reached.
func (t *pagedPartition) replayFrom(dirty []rowKey) []rowKey {
	p, start := t.resumeBefore(dirty[0])
	if p == nil {
		return nil
	}
	peers := make([]storedRow, 0, 1) // the rows that enter the frame next
	at, changed := 0, math.MaxInt    // the positions of this row and of the last dirty one, counted from start
	for r := range t.from(start) {
		if at > 0 && (t.spec.Rows || r.sortKey != peers[0].sortKey) {
			if !t.advancePeers(p, peers) {
				return nil
			}
			peers = peers[:0]
			t.pageOutBefore(r.sortKey)
		}
		for ; len(dirty) > 0 && dirty[0].compare(r.rowKey) <= 0; dirty = dirty[1:] {
			changed = at
		}
		if at == 0 && start == (rowKey{}) {
			r.mark = nil // it is stale if the rows before it were retracted
		}
		if len(peers) == 0 && t.updateMark(p, &r.overRow, changed < at-len(p.frame)) {
			return dirty
		}
		peers = append(peers, r)
		at++
	}
	t.h.tail = nil
	if at > 0 && t.advancePeers(p, peers) {
		t.h.tail, t.h.tailOf = p, peers[len(peers)-1].serial
	}
	return nil
}

// advancePeers slides the frame over rows that enter it together, and stores their results. If they are beyond the
// limit of spec.Top, it retracts their results and those of all later rows, and returns false.
func (t *pagedPartition) advancePeers(p *pass, peers []storedRow) bool {
	t.peerRows = t.peerRows[:0]
	for i := range peers {
		t.peerRows = append(t.peerRows, rowdata.SortedRow{SortKey: peers[i].sortKey, Row: peers[i].row})
	}
	p.unmarked += len(peers)
	t.advance(&p.partition, t.peerRows, func(_, result string) {
		if !t.beyondLimit() {
			t.changes.update(&peers[0].overRow, result)
			t.rewrite(&peers[0])
			peers = peers[1:]
		}
	})
	if len(peers) == 0 {
		return true
	}
	t.h.tail = nil
	for r := range t.from(peers[0].rowKey) {
		wasBeyond := t.changes.exclude(&r.overRow)
		t.rewrite(&r)
		if wasBeyond {
			break
		}
		t.pageOutBefore(r.sortKey)
	}
	return false
}

// replayAround loads the rows that replaySpan reads for the first dirty key, and for those near it. It returns the other keys.
func (t *pagedPartition) replayAround(dirty []rowKey) []rowKey {
	t.rows.Flush() // unlike passes, these ranges may overlap
	var rows []storedRow
	var m margin
	for r := range t.before(dirty[0]) {
		if m.endsBefore(t.overAggregate, r.overRow) {
			break
		}
		rows = append(rows, r)
	}
	slices.Reverse(rows)
	var positions []int
	atEnd := true
	for r := range t.from(dirty[0]) {
		for ; len(dirty) > 0 && dirty[0].compare(r.rowKey) <= 0; dirty = dirty[1:] {
			positions, m = append(positions, len(rows)), margin{}
		}
		if m.endsBefore(t.overAggregate, r.overRow) {
			atEnd = false
			break
		}
		rows = append(rows, r)
	}
	if atEnd && len(dirty) > 0 {
		positions, dirty = append(positions, len(rows)), nil
	}
	var loaded history
	for _, r := range rows {
		loaded.rows.Push(r.overRow)
	}
	for len(positions) > 0 {
		positions = t.replaySpan(&loaded, positions)
	}
	for i := range rows {
		rows[i].result = loaded.rows.At(i).result
		t.rewrite(&rows[i])
	}
	if added := t.changes.added; len(added) > 0 {
		t.pageOutBefore(added[len(added)-1].sortKey)
	}
	return dirty
}

// margin tells a scan that moves away from a change when it has read enough. A reach is a run of rows that is as long
// as the frame's longer offset. The scan needs two reaches: the rows whose results the change may affect, and then the
// rows in the frames of those.
type margin struct {
	reaches  int     // how many reaches of the frame have begun
	origin   overRow // the first row of the current one
	distance int64   // in rows, from origin
}

// endsBefore takes the next row, and reports whether it is no longer needed.
func (m *margin) endsBefore(o *overAggregate, r overRow) bool {
	if o.spec.Span.From.Unbounded || o.spec.Span.To.Unbounded {
		return false
	}
	m.distance++
	if m.reaches == 0 || o.spec.Rows && m.distance > o.reach() || !o.spec.Rows && !o.near(&m.origin, &r) {
		*m = margin{reaches: m.reaches + 1, origin: r}
	}
	return m.reaches > 2
}
