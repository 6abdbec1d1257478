package multijoin

import "math/bits"

// This file applies the changes of a round to state: the retractions when it begins, and the insertions when it ends.

// takeChanges turns the pending rows of an input into its delta, and starts their paths.
func (o *operator) takeChanges(in *input) {
	if len(in.pending) == 0 {
		return
	}
	if hasRetractions(in.pending) {
		o.consolidate(in)
		clear(in.pending)
		in.pending = in.pending[:0]
	} else {
		in.pending, in.delta[insertion].changes = in.delta[insertion].changes, in.pending
	}
	for s := range in.delta {
		in.delta[s].link()
		for _, c := range in.delta[s].changes {
			o.start(o.rowPaths[s][in.number], c.row, c.count)
		}
	}
	if in.Outer {
		o.changePadding(in, retraction)
		o.changePadding(in, insertion)
	}
}

func hasRetractions(changes []change) bool {
	for i := range changes {
		if changes[i].sign == retraction {
			return true
		}
	}
	return false
}

// start puts a changed row at the start of a path.
func (o *operator) start(p *path, row string, count int64) {
	t := o.local(p.first)
	t.rows, t.heads = append(t.rows, row), append(t.heads, tupleHead{count: count})
}

// netChange is the effect of all pending changes of one row: so many retractions, followed by so many insertions.
type netChange struct {
	row                 string
	hash                uint32
	retracted, inserted int64
}

// consolidate cancels the pending insertions and retractions of equal rows, and removes the retracted rows from state.
func (o *operator) consolidate(in *input) {
	// slots is an open-addressing table, at most half full. A slot has a position in all plus 1, or 0.
	slots, all := make([]int32, 2<<bits.Len(uint(len(in.pending)))), make([]netChange, 0, len(in.pending))
	mask := uint32(len(slots) - 1)
	for _, c := range in.pending {
		at := entryHash(c.row) & mask
		for slots[at] != 0 && (all[slots[at]-1].hash != c.hash || all[slots[at]-1].row != c.row) {
			at = (at + 1) & mask
		}
		if slots[at] == 0 {
			all = append(all, netChange{row: c.row, hash: c.hash})
			slots[at] = int32(len(all))
		}
		switch n := &all[slots[at]-1]; {
		case c.sign == insertion:
			n.inserted++
		case n.inserted > 0:
			n.inserted--
		default:
			n.retracted++
		}
	}
	in.rows.readAhead(len(all), func(i int) uint32 { return all[i].hash })
	for _, n := range all {
		if n.retracted > 0 {
			o.retract(in, &n)
		}
		if n.inserted > 0 {
			d := &in.delta[insertion]
			d.changes = append(d.changes, change{n.row, n.hash, insertion, n.inserted})
		}
	}
}

// retract removes the copies of a row that are not inserted again, and reduces n.inserted by those that are.
func (o *operator) retract(in *input, n *netChange) {
	o.trim(1)
	stored := int64(0)
	if n.inserted > 0 {
		stored = in.rows.count(n.hash, n.row)
	}
	kept := min(stored, n.retracted, n.inserted)
	n.retracted, n.inserted = n.retracted-kept, n.inserted-kept
	if n.retracted == 0 {
		return
	}
	removed := min(n.retracted, stored-kept)
	if kept == 0 {
		stored = in.rows.remove(n.hash, n.row, n.retracted)
		removed = min(n.retracted, stored)
	} else if removed > 0 {
		in.rows.remove(n.hash, n.row, removed)
	}
	if removed > 0 {
		d := &in.delta[retraction]
		d.changes = append(d.changes, change{n.row, n.hash, retraction, removed})
		if removed == stored {
			o.updateIndexes(in, n.hash, n.row, retraction)
		}
	}
	// A job that began in the middle of a changelog sees retractions of rows that it never had. A sink may have their results,
	// so they are retracted as a join of two inputs would. They affect no other result.
	if removed < n.retracted && !in.Outer {
		o.start(o.rowPaths[retraction][in.number], n.row, n.retracted-removed)
	}
}

// changePadding handles the keys of an outer input that have changes of one sign only, and no unchanged rows. Such a key
// has lost its last row or gained its first one, so its padding changes with the opposite sign.
func (o *operator) changePadding(in *input, s sign) {
	d := &in.delta[s]
	in.rows.readAhead(len(d.changes), func(i int) uint32 { return d.changes[i].hash })
	for i, c := range d.changes {
		o.trim(1)
		o.value = in.format.value(o.value, c.row, in.key)
		isFirstOfKey := int(d.find(in, c.hash, o.value, 0)) == i+1
		if isFirstOfKey && !in.isChanged(1-s, c.hash, o.value) && !in.hasUnchanged(c.hash, o.value) {
			o.start(o.paddingPaths[1-s][in.number], c.row, 1)
		}
	}
}

// storeInsertions adds the inserted rows of the round to state.
func (o *operator) storeInsertions(in *input) {
	changes := in.delta[insertion].changes
	in.rows.readAhead(len(changes), func(i int) uint32 { return changes[i].hash })
	for i, c := range changes {
		if i%probeGroup == 0 {
			for _, later := range changes[i:min(i+probeGroup, len(changes))] {
				o.touch(in.rows, later.hash)
			}
		}
		if in.rows.add(c.hash, c.row, c.count) {
			o.updateIndexes(in, c.hash, c.row, insertion)
		}
		o.trim(1)
	}
	in.delta[retraction].reset()
	in.delta[insertion].reset()
}

// touch loads a bucket into the processor's cache.
func (o *operator) touch(b *buckets, hash uint32) {
	if entries := b.read(hash, 0).entries; entries != "" {
		o.touched += entries[0]
	}
}

// updateIndexes notes that a row has been added to a bucket or removed from it, for the last step of the round.
func (o *operator) updateIndexes(in *input, hash uint32, row string, s sign) {
	if len(in.indexes) == 0 {
		return
	}
	l := in.locatorOf(hash, row)
	for _, x := range in.indexes {
		if hasNull(row, x.key) {
			continue
		}
		u := indexUpdate{l, in.format.hash(row, x.key), uint16(x.number), s}
		p := &o.peers[o.subtaskOf(u.hash)]
		p.updates = append(p.updates, u)
	}
}

// applyUpdates changes the indexes of this subtask.
func (o *operator) applyUpdates(updates []indexUpdate) {
	for _, x := range o.indexes {
		own := o.selected[:0]
		for _, u := range updates {
			if int(u.index) == x.number {
				own = append(own, u)
			}
		}
		o.selected = own
		x.locators.readAhead(len(own), func(i int) uint32 { return own[i].hash })
		var room [8]byte
		for _, u := range own {
			if entry := u.locator.entry(&room, x.locators.width); u.sign == insertion {
				x.locators.add(u.hash, entry, 1)
			} else {
				x.locators.remove(u.hash, entry, 1)
			}
			o.trim(1)
		}
	}
}

// trim keeps state within its memory budget during a long step, after so many more accesses. No pointer to a page may be in use.
func (o *operator) trim(accesses int) {
	o.accesses += accesses
	if o.store.NeedsTrim(o.accesses) {
		o.accesses = 0
		o.store.Trim()
	}
}
