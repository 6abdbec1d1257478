package multijoin

import (
	"math/bits"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file applies the changes of a round to state: the retractions when it begins, and the insertions when it ends.

// takeChanges turns the pending rows of an input into its delta.
func (o *operator) takeChanges(in *input) {
	in.grace /= 2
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
	in.delta[retraction].link()
	// While the other inputs load, each visits a row once, and all but the last in vain. That is no reason to evict it.
	o.tolerate((len(o.inputs) - 2) * len(in.delta[insertion].changes))
	if growth := len(in.delta[insertion].changes) - len(in.delta[retraction].changes); growth > 0 {
		in.grace, in.hasGrown = min(in.grace+gracePerRow*int64(growth), maxTolerance), true
		for _, s := range in.sides {
			for _, needing := range s.neededBy {
				needing.countPartners(growth)
			}
		}
	}
}

// startPaths starts the paths of the changes of an input, once no row that they may need is waiting.
func (o *operator) startPaths(in *input) {
	in.delta[insertion].link()
	for s := range in.delta {
		o.startAll(o.rowPaths[s][in.number], in.delta[s].changes)
	}
	o.startTransients(in)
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
	t.rows = append(t.rows, row)
	t.heads = append(t.heads, tupleHead{count: count})
}

// startAll is start for many rows. If the path continues by the key with which they have arrived, they skip its first stage.
func (o *operator) startAll(p *path, changes []change) {
	first := p.first
	if slices.Equal(first.next.sourceKey, o.inputs[p.start].key) {
		first = first.next
	}
	for _, c := range changes {
		t := o.local(first)
		t.rows = append(t.rows, c.row)
		t.heads = append(t.heads, tupleHead{locator(c.hash) << 32, c.count})
	}
}

// startTransients starts the paths of the transient rows. The padding of a key that has no other rows is retracted and inserted again.
func (o *operator) startTransients(in *input) {
	in.transient.link()
	for i, c := range in.transient.changes {
		o.start(o.transientPaths[in.number], c.row, 1)
		if !in.Outer {
			continue
		}
		o.trim(1)
		o.value = in.format.value(o.value, c.row, in.key)
		isFirstOfKey := int(in.transient.find(in, c.hash, in.key, o.value, 0)) == i+1
		isChanged := in.isChanged(retraction, c.hash, o.value) || in.isChanged(insertion, c.hash, o.value)
		if isFirstOfKey && !isChanged && !in.hasUnchanged(c.hash, o.value) {
			o.start(o.paddingPaths[retraction][in.number], c.row, 1)
			o.start(o.paddingPaths[insertion][in.number], c.row, 1)
		}
	}
}

// netChange is the effect of all pending changes of one row: so many retractions, followed by so many insertions.
type netChange struct {
	row                 string
	hash, entry         uint32 // of the key, and the entryHash
	retracted, inserted int64
}

// netChanges cancels the pending insertions and retractions of equal rows. The result is valid until the next call.
func (o *operator) netChanges(in *input) []netChange {
	// slots is an open-addressing table, at most half full. A slot has a position in all plus 1, or 0.
	slots, all := rowdata.Resize(o.slots, 2<<bits.Len(uint(len(in.pending)))), slices.Grow(o.net[:0], len(in.pending))
	o.slots, o.net = slots, all
	clear(slots)
	mask := uint32(len(slots) - 1)
	for _, c := range in.pending {
		entry := entryHash(c.row)
		at := entry & mask
		for slots[at] != 0 && (all[slots[at]-1].entry != entry || all[slots[at]-1].row != c.row) {
			at = (at + 1) & mask
		}
		if slots[at] == 0 {
			all = append(all, netChange{row: c.row, hash: c.hash, entry: entry})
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
	return all
}

// consolidate turns the net changes of an input into its delta, and removes the retracted rows from state.
func (o *operator) consolidate(in *input) {
	all, inserted := o.netChanges(in), &in.delta[insertion]
	retracted := all[:0]
	for _, n := range all {
		switch {
		case n.retracted > 0:
			retracted = append(retracted, n)
		case n.inserted > 0:
			inserted.changes = append(inserted.changes, change{n.row, n.hash, insertion, n.inserted})
		case o.rewrites:
			in.transient.changes = append(in.transient.changes, change{row: n.row, hash: n.hash})
		}
	}
	inserted.link() // for retract
	in.rows.readAhead(len(retracted), func(i int) uint32 { return retracted[i].hash })
	for group := range slices.Chunk(retracted, accessGroup) {
		o.group.load(in.rows, len(group), true, func(i int) uint32 { return group[i].hash }, func(i int) uint32 { return group[i].entry })
		for _, n := range group {
			o.retract(in, &n)
			if n.inserted > 0 {
				inserted.changes = append(inserted.changes, change{n.row, n.hash, insertion, n.inserted})
			}
		}
		o.trim(len(group))
	}
	clear(all)
}

// retract removes the copies of a row that are not inserted again, and reduces n.inserted by those that are. An operator
// that rewrites removes those too.
func (o *operator) retract(in *input, n *netChange) {
	stored := int64(0)
	if n.inserted > 0 && !o.rewrites {
		stored = in.rows.count(n.hash, n.row)
	}
	kept := min(stored, n.retracted, n.inserted)
	n.retracted, n.inserted = n.retracted-kept, n.inserted-kept
	if kept > 0 && in.TTL > 0 {
		in.rows.renew(n.hash, n.row, in.arrival(o.now))
	}
	if n.retracted == 0 {
		return
	}
	wanted, removed := n.retracted, int64(0)
	if kept > 0 {
		wanted = min(wanted, stored-kept)
	}
	for removed < wanted {
		refills := in.Unique && in.delta[insertion].hasBucket(n.hash) && o.phase == joining
		had, _ := in.rows.remove(n.hash, n.row, wanted-removed, refills)
		if had == 0 {
			break
		}
		if had <= wanted-removed {
			o.updateIndexes(in, n.hash, n.row, retraction)
		}
		removed = min(removed+had, wanted)
	}
	if removed > 0 {
		d := &in.delta[retraction]
		d.changes = append(d.changes, change{n.row, n.hash, retraction, removed})
	}
	if removed < n.retracted {
		o.withdraw(in, in.guarded, n.row, n.retracted-removed)
	}
}

// changePadding handles the keys of an outer input that have changes of one sign only, and no unchanged rows. Such a key
// has lost its last row or gained its first one, so its padding changes with the opposite sign. If the operator rewrites, a key whose
// rows are all replaced has transient padding: an earlier attempt may have seen it without rows.
func (o *operator) changePadding(in *input, s sign) {
	d := &in.delta[s]
	in.rows.readAhead(len(d.changes), func(i int) uint32 { return d.changes[i].hash })
	for i, c := range d.changes {
		o.trim(1)
		o.value = in.format.value(o.value, c.row, in.key)
		p := o.paddingPaths[1-s][in.number]
		if in.isChanged(1-s, c.hash, o.value) {
			if s == insertion || !o.rewrites {
				continue
			}
			p = o.transientPaddingPaths[in.number]
		}
		if isFirstOfKey := int(d.find(in, c.hash, in.key, o.value, 0)) == i+1; isFirstOfKey && !in.hasUnchanged(c.hash, o.value) {
			o.start(p, c.row, 1)
		}
	}
}

// storeInsertions adds the inserted rows of the round to state.
func (o *operator) storeInsertions(in *input) {
	changes, arrival := in.delta[insertion].changes, in.arrival(o.now)
	in.rows.readAhead(len(changes), func(i int) uint32 { return changes[i].hash })
	for group := range slices.Chunk(changes, accessGroup) {
		o.group.load(in.rows, len(group), !in.Distinct,
			func(i int) uint32 { return group[i].hash }, func(i int) uint32 { return entryHash(group[i].row) })
		var more [accessGroup]int // the bytes of the rows that directly follow with the same hash
		for i := len(group) - 1; i > 0; i-- {
			if group[i].hash == group[i-1].hash {
				more[i-1] = more[i] + 1 + len(group[i].row)
			}
		}
		for i, c := range group {
			if in.rows.add(c.hash, c.row, c.count, arrival, more[i]) {
				o.updateIndexes(in, c.hash, c.row, insertion)
			}
		}
		o.trim(len(group))
	}
	in.delta[retraction].reset()
	in.delta[insertion].reset()
	in.transient.reset()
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
		if x.locators.width < 8 { // a wider locator changes with the row
			own = o.cancelUpdates(own)
		}
		x.locators.readAhead(len(own), func(i int) uint32 { return own[i].hash })
		var room [8]byte
		for group := range slices.Chunk(own, accessGroup) {
			entry := func(i int) string { return group[i].locator.entry(&room, x.locators.width) }
			o.group.load(x.locators, len(group), group[0].sign == retraction,
				func(i int) uint32 { return group[i].hash }, func(i int) uint32 { return entryHash(entry(i)) })
			for i, u := range group {
				if u.sign == insertion {
					x.locators.add(u.hash, entry(i), 1, 0, 0)
				} else {
					x.locators.remove(u.hash, entry(i), 1, false)
				}
			}
			o.trim(len(group))
		}
	}
}

// cancelUpdates drops the pairs of updates that remove a locator from a bucket and add it again, as an update of a row does that keeps
// its keys. The removals of a round precede its additions.
func (o *operator) cancelUpdates(updates []indexUpdate) []indexUpdate {
	removals := slices.IndexFunc(updates, func(u indexUpdate) bool { return u.sign == insertion })
	if removals <= 0 {
		return updates
	}
	// slots is an open-addressing table, at most half full. A slot has the position of a removal plus 1, or 0.
	o.slots = rowdata.Resize(o.slots, 2<<bits.Len(uint(removals)))
	clear(o.slots)
	slots, mask := o.slots, uint32(len(o.slots)-1)
	home := func(u indexUpdate) uint32 { return uint32(flow.HashUint64(uint64(u.locator)|uint64(u.hash))) & mask }
	for i, u := range updates[:removals] {
		at := home(u)
		for slots[at] != 0 {
			at = (at + 1) & mask
		}
		slots[at] = int32(i + 1)
	}
	const cancelled = insertion + 1
	for i := removals; i < len(updates); i++ {
		u := &updates[i]
		for at := home(*u); slots[at] != 0 && u.sign == insertion; at = (at + 1) & mask {
			if r := &updates[slots[at]-1]; r.sign == retraction && r.hash == u.hash && r.locator == u.locator {
				r.sign, u.sign = cancelled, cancelled
			}
		}
	}
	return slices.DeleteFunc(updates, func(u indexUpdate) bool { return u.sign == cancelled })
}

// trim keeps state within its memory budget during a long step, after so many more accesses. No pointer to a page may be in use.
func (o *operator) trim(accesses int) {
	o.accesses, o.visits = o.accesses+accesses, o.visits+int64(accesses)
	if o.store.NeedsTrim(o.accesses) {
		o.accesses = 0
		o.store.Trim()
	}
}
