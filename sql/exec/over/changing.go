package over

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file implements the mode OnEveryChange, in which a row may be inserted or retracted anywhere in the order. The
// partition's history has all its rows, sorted, each with the result that was emitted for it. Serial numbers count the
// rows in the order of arrival.
//
// The results are those of one pass over the sorted partition. To avoid repeating that pass, some rows carry a mark:
// the accumulators as they were before the row. A change is replayed from the preceding mark, until the accumulators
// agree with a later mark again. So the work is proportional to the number of results that change, not to the size of
// the partition.
//
// spec.Top is set if the query keeps only the rows up to some rank, as in WHERE rank <= 3. Rows beyond that limit have
// no result, and a replay stops at the first of them.

// These prefix the sort key of a waiting row, and say which kind of change it is.
const insertPrefix, retractPrefix = '+', '-'

// maxIdleChanges bounds the capacity that resultChanges keeps between batches, in rows.
const maxIdleChanges = 1 << 19

// resultChanges are the changes of the result that a batch causes in one partition.
type resultChanges struct {
	retracted, added []overRow
	dirty            []rowKey // the keys of the rows that were inserted or removed
	lastOldSerial    int64    // higher serial numbers belong to the current batch
	// See pagedchanges.go: the retractions that were emitted early, the additions in the tree, and the rows that have stayed last time.
	early, inTree, left int
}

// applyChanges applies changes to a partition, replays the affected rows, and emits the results that differ.
func (o *overAggregate) applyChanges(key string, v *partition, changes []rowdata.SortedRow) {
	c := &o.changes
	if v.history == nil { // the partition is new, or was just decoded
		v.history = &history{}
		for i, r := range v.frame {
			v.history.serial++
			v.history.rows.Push(overRow{rowKey: rowKey{r.SortKey, v.history.serial}, row: r.Row, result: v.results[i]})
		}
		v.frame, v.results = nil, nil
		c.dirty = append(c.dirty, rowKey{}) // replay from the first row
	}
	h := v.history
	c.lastOldSerial = h.serial
	paged, computed := h.paged != nil, o.results
	if paged {
		o.pagesOf(key, h).apply(changes)
	} else {
		o.applyInMemory(h, changes)
	}
	if rows := (o.results - computed) / max(len(changes), 1); rows >= operators.CostlyRows {
		opstate.NoteCostlyKey(o.ctx, o.spec.Types, o.spec.Partition, key, rows)
	}
	work := max(weightOf(changes), c.early+len(c.retracted))
	o.emitChanges(key)
	switch size := v.size(); {
	case size == 0:
		*v = partition{}
	case !paged && size <= o.limit:
	case o.traffic.Busy(o.pages.Tree(key, byOrder), work, size, paged):
		if paged {
			o.pagesOf(key, h).pageIn()
		}
	case !paged:
		o.pagesOf(key, h).pageOut()
	}
}

// weightOf returns how much changes count towards a busy partition. A retraction also counts for the rows that an update replays. An
// insert does not, so that a table is paged while it fills, and not by its first small change.
func weightOf(changes []rowdata.SortedRow) int {
	weight := len(changes)
	for _, r := range changes {
		if r.SortKey[0] == retractPrefix {
			weight += 2 * minMarkSpacing
		}
	}
	return weight
}

// applyInMemory applies changes to a history that is not paged, and records the results that differ.
func (o *overAggregate) applyInMemory(h *history, changes []rowdata.SortedRow) {
	c := &o.changes
	for _, r := range changes {
		if r.SortKey[0] == insertPrefix {
			c.dirty = append(c.dirty, h.insert(r.SortKey[1:], r.Row))
			continue
		}
		removed, ok := h.remove(r.SortKey[1:], r.Row)
		if ok {
			c.dirty = append(c.dirty, removed.rowKey)
			c.retract(&removed)
		}
	}
	dirty := o.dirty[:0]
	for _, key := range c.dirty {
		dirty = append(dirty, h.find(key))
	}
	slices.Sort(dirty)
	o.dirty = dirty
	for len(dirty) > 0 {
		dirty = o.replay(h, dirty)
	}
}

// retract records the retraction of a row's result, if it has one.
func (c *resultChanges) retract(r *overRow) {
	if r.result != "" {
		c.retracted = append(c.retracted, *r)
		r.result = ""
	}
}

// exclude retracts the result of a row that is beyond the limit of spec.Top, and reports whether the row was beyond it before.
func (c *resultChanges) exclude(r *overRow) (wasBeyond bool) {
	wasBeyond = r.result == "" && r.serial <= c.lastOldSerial
	r.mark = nil
	c.retract(r)
	return wasBeyond
}

// update gives a row a result, and records the change if that is new.
func (c *resultChanges) update(r *overRow, result string) {
	if r.result != result {
		c.retract(r)
		r.result = result
		c.added = append(c.added, *r)
	}
}

// replay recomputes results, starting at the first dirty position and stopping once they can no longer differ. A dirty
// position is that of an inserted row, or of the successor of a removed one. replay returns the dirty positions that it
// has not reached.
func (o *overAggregate) replay(h *history, dirty []int) []int {
	if o.spec.Span != nil {
		return o.replaySpan(h, dirty)
	}
	if o.spec.Top != nil && dirty[0] > 0 && h.rows.At(dirty[0]-1).result == "" { // all remaining rows are beyond the limit
		return nil
	}
	// p is the pass, with its frame and accumulators, as it was just before the row at position at.
	p, at := o.resume(h, dirty[0])
	changed := dirty[0] // the last dirty position that was reached, or else the first one
	for at < h.rows.Len() {
		for ; len(dirty) > 0 && dirty[0] <= at; dirty = dirty[1:] {
			changed = dirty[0]
		}
		frameUnchanged := changed < at-len(p.frame)         // the last change lies before the first row of the frame
		if o.updateMark(p, h.rows.At(at), frameUnchanged) { // the accumulators agree with the row's mark
			return dirty
		}
		peers := o.peers(h, at)
		p.unmarked += len(peers)
		beyondLimit := false
		o.advance(&p.partition, peers, func(_, result string) {
			if o.beyondLimit() {
				beyondLimit = true
				return
			}
			o.changes.update(h.rows.At(at), result)
			at++
		})
		if beyondLimit {
			o.retractFrom(h, at)
			return nil
		}
	}
	h.tail = nil
	// Keep the pass that has reached the end, so that appending a row needs no replay. A short partition is not worth it.
	if at >= fewRows {
		h.tail, h.tailOf = p, h.rows.At(at-1).serial
	}
	return nil
}

// beyondLimit reports whether the rank in the latest result exceeds that of spec.Top.
func (o *overAggregate) beyondLimit() bool {
	top := o.spec.Top
	return top != nil && o.value.Columns[top.Aggregate].Ints[0] > top.Last
}

// peers returns the rows that enter the frame together, starting at a position: all peers for RANGE, and one row for
// ROWS.
func (o *overAggregate) peers(h *history, at int) []rowdata.SortedRow {
	isRange := !o.spec.Rows
	first := h.rows.At(at)
	o.peerRows = append(o.peerRows[:0], rowdata.SortedRow{SortKey: first.sortKey, Row: first.row})
	for at++; isRange && at < h.rows.Len(); at++ {
		r := h.rows.At(at)
		if r.sortKey != first.sortKey {
			break
		}
		o.peerRows = append(o.peerRows, rowdata.SortedRow{SortKey: r.sortKey, Row: r.row})
	}
	return o.peerRows
}

// retractFrom retracts the results from position at on, which are beyond the limit of opspec.OverSpec.Top.
func (o *overAggregate) retractFrom(h *history, at int) {
	h.tail = nil
	for r := range h.rows.From(at) {
		if o.changes.exclude(r) {
			break
		}
	}
}

// emitChanges emits the retractions and then the additions of a partition, except for those that cancel each other.
func (o *overAggregate) emitChanges(key string) {
	c := &o.changes
	c.sortRetracted()
	o.emitRetractions(c.retracted, c.added)
	if c.inTree > 0 {
		o.emitFromTree(key)
	}
	for _, r := range c.added {
		if r.result != "" {
			o.emitRow(operators.Insert, r.row, r.result)
		}
	}
	clear(c.retracted)
	clear(c.added)
	clear(c.dirty)
	*c = resultChanges{retracted: c.retracted[:0], added: c.added[:0], dirty: c.dirty[:0]}
	if cap(c.retracted)+cap(c.added)+cap(c.dirty) > maxIdleChanges {
		*c = resultChanges{}
	}
}

func (c *resultChanges) sortRetracted() {
	slices.SortFunc(c.retracted, func(a, b overRow) int { return a.compare(b.rowKey) })
}

// emitRetractions emits the retractions that no addition cancels, and clears the results of the additions that do.
func (o *overAggregate) emitRetractions(retracted, added []overRow) {
	// Both lists are sorted. Only rows with the same sort key can cancel each other.
	rest := added
	for from := 0; from < len(retracted); {
		sortKey := retracted[from].sortKey
		to := from + 1
		for to < len(retracted) && retracted[to].sortKey == sortKey {
			to++
		}
		for len(rest) > 0 && rest[0].sortKey < sortKey {
			rest = rest[1:]
		}
		n := 0
		for n < len(rest) && rest[n].sortKey == sortKey {
			n++
		}
		cancelPairs(retracted[from:to], rest[:n])
		from, rest = to, rest[n:]
	}
	for _, r := range retracted {
		if r.result != "" {
			o.emitRow(operators.Delete, r.row, r.result)
		}
	}
}

// cancelPairs finds the pairs of a retracted and an added row that are equal, and clears their results so that neither
// is emitted.
func cancelPairs(retracted, added []overRow) {
	// Avoid the map in the common cases that have no pair.
	if len(added) == 0 || len(retracted) == 1 && len(added) == 1 && retracted[0].result != added[0].result {
		return
	}
	unpaired := map[[2]string][]int{}
	for i, r := range retracted {
		key := [2]string{r.row, r.result}
		unpaired[key] = append(unpaired[key], i)
	}
	for i, r := range added {
		key := [2]string{r.row, r.result}
		if len(unpaired[key]) > 0 {
			retracted[unpaired[key][0]].result, added[i].result = "", ""
			unpaired[key] = unpaired[key][1:]
		}
	}
}
