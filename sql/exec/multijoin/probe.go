package multijoin

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
)

// This file runs the stages. Each call works on the first batch of a stage's queue, until that is finished or the step's
// budget is used up. A stage can pause anywhere in the bucket of a hot key: meanwhile, state only loses rows that have no results.

// cursor records the progress of a stage within the first tuple of its queue, so that the stage can pause and resume.
type cursor struct {
	active  bool   // the tuple is started but not finished
	entries string // the rest of the current page
	// number is the current page, and last the last one to read.
	number, last uint32
	matched      bool // a row has been found
	visited      int  // the stored rows or locators that have been found
	// lastChange is the 1-based position in delta.changes of the last change that was joined, or 0 if there is none.
	lastChange int32
	locators   []locator // of a stageIndex: the rest of the current page
	emitted    int64     // of a stageEmit: copies of the tuple
}

// run processes tuples of a stage.
func (o *operator) run(s *stage) {
	t := s.queue.batches[0]
	heads, rows := t.heads[s.queue.taken:], t.rows[s.queue.taken*s.width:]
	done := 0
	switch s.kind {
	case stageStart:
		for ; done < len(heads) && o.budget > 0; done++ {
			o.forward(s.next, rows[done:done+1], "", heads[done].count)
		}
	case stageEmit:
		done = o.emit(s, heads, rows)
	default:
		done = o.probe(s, heads, rows)
	}
	o.finish(s, done)
}

// table returns the state that a stage reads.
func (s *stage) table() *buckets {
	if s.kind == stageIndex {
		return s.index.locators
	}
	return s.target.rows
}

// probe runs a stage that reads state, and returns how many tuples it has finished.
func (o *operator) probe(s *stage, heads []tupleHead, rows []string) (done int) {
	table := s.table()
	if s.cursor.active {
		heads = heads[:1] // its bucket may shrink before the next tuple reads it
	} else {
		table.readAhead(len(heads), func(i int) uint32 { return heads[i].hash() })
	}
	var group []tupleHead
	var entry func(i int) uint32
	if s.fetchesByRow() {
		entry = func(i int) uint32 { return uint32(group[i].target) }
	}
	for done < len(heads) && o.budget > 0 {
		group = heads[done:min(done+accessGroup, len(heads))]
		o.group.load(table, len(group), true, func(i int) uint32 { return group[i].hash() }, entry)
		for i, h := range group {
			if !o.probeTuple(s, h, rows[done*s.width:][:s.width], i) {
				return done
			}
			done++
		}
		// The reads may have loaded pages from disk, so the state backend gets a chance to evict some.
		o.trim(len(group))
	}
	return done
}

// fetchesByRow reports whether the locators that a stage follows have the entryHash of their rows.
func (s *stage) fetchesByRow() bool { return s.kind == stageFetch && !s.target.Unique }

// probeTuple sends the results of one tuple to the next stage, and reports whether the tuple is finished. If the budget
// runs out first, the next call must pass the same tuple, and resumes at s.cursor.
//
// s.target is the input whose rows the stage looks for, whereas h.target says where to look: it has the hash of a
// bucket, or a whole locator for a stageFetch. access is the tuple's position in o.group, which has the pages.
func (o *operator) probeTuple(s *stage, h tupleHead, rows []string, access int) bool {
	if o.budget <= 0 {
		return false
	}
	o.budget--
	if hasNull(rows[s.slot], s.sourceKey) {
		if s.outer {
			o.forward(s.next, rows, "", h.count)
		}
		return true
	}
	c, bucket := &s.cursor, &o.group.heads[access]
	isEmpty := bucket.entries == "" && bucket.pages == 0 && !c.active
	if isEmpty && !s.outer && (!s.seesDelta || !s.target.delta[s.path.sign].hasBucket(h.hash())) {
		if s.evicts != nil {
			o.deadEnd(s, rows[s.slot], h.hash())
		} else if s.watches != nil {
			s.watches.countMiss(s.target)
		}
		return true
	}
	if !c.active {
		if s.watches != nil {
			s.watches.countPartners(1)
		}
		c.active = true
		c.matched, c.lastChange, c.visited = false, 0, 0
		// A small bucket has all its entries in page 0. A large one has them in the pages 1 to bucket.pages.
		c.entries = bucket.entries
		c.number, c.last = 0, bucket.pages
		if s.fetchesByRow() && bucket.pages > 0 {
			// The lower half of the locator selects one page, which is the only one to read.
			c.entries, c.number = o.group.further[o.group.places[access]].entries, c.last
			o.trim(1)
		}
	}
	var finished bool
	if s.kind == stageIndex {
		finished = o.sendLocators(s, h, rows)
	} else {
		// o.value is a reused buffer that passes the tuple's join key to the two calls below.
		o.value = s.source.format.value(o.value, rows[s.slot], s.sourceKey)
		finished = o.joinUnchanged(s, h, rows) && o.joinChanged(s, h, rows)
	}
	c.active = !finished
	if finished && c.visited >= operators.CostlyRows {
		o.noteCost(s, rows[s.slot])
	}
	return finished
}

// noteCost reports the key of a row for which a stage has found many partners.
func (o *operator) noteCost(s *stage, row string) {
	f, columns := s.source.format, make([]int, len(s.sourceKey))
	for i, cell := range s.sourceKey {
		columns[i] = f.columns[cell]
	}
	opstate.NoteCostlyKey(o.ctx, s.source.Types, columns, string(f.appendKey(nil, row, s.sourceKey)), s.cursor.visited)
}

// turnPage moves a cursor to the next page that has entries, unless it still has some. It reports false at the end.
func (o *operator) turnPage(c *cursor, table *buckets, hash uint32) bool {
	for c.entries == "" && c.number < c.last {
		c.number++
		c.entries = table.read(hash, c.number).entries
		o.trim(1)
	}
	return c.entries != ""
}

// sendLocators sends a tuple to each place that the index has for its key, and reports whether it got through all.
func (o *operator) sendLocators(s *stage, h tupleHead, rows []string) bool {
	c, table := &s.cursor, s.index.locators
	for len(c.locators) > 0 || o.turnPage(c, table, h.hash()) {
		if len(c.locators) == 0 {
			for ; c.entries != ""; c.entries = c.entries[table.width:] {
				c.locators = append(c.locators, locatorFrom(c.entries[:table.width]))
			}
			// Rows may share a locator, which finds them all. Equal locators are in the same page.
			slices.Sort(c.locators)
			c.locators = slices.Compact(c.locators)
		}
		if o.budget <= 0 {
			return false
		}
		last := len(c.locators) - 1
		o.send(s.next, rows, "", tupleHead{c.locators[last], h.count})
		c.locators = c.locators[:last]
		c.visited++
	}
	return true
}

// joinUnchanged extends a tuple by each stored row that has the key o.value, and reports whether it got through all.
func (o *operator) joinUnchanged(s *stage, h tupleHead, rows []string) bool {
	c, in := &s.cursor, s.target
	byRowHash := s.fetchesByRow()
	for o.turnPage(c, in.rows, h.hash()) {
		if o.budget <= 0 {
			return false
		}
		if byRowHash { // the page has many rows with other keys
			c.entries = in.rows.skipTo(c.entries, o.value[0])
			if c.entries == "" {
				continue
			}
		}
		row, count, rest := in.rows.next(c.entries)
		c.entries = rest
		if in.format.matches(row, s.targetKey, o.value) && (!byRowHash || entryHash(row) == uint32(h.target)) {
			c.matched = true
			c.visited++
			o.forward(s.next, rows, row, h.count*count)
		}
	}
	return true
}

// joinChanged continues joinUnchanged with the rows that the round changes, and pads a tuple without a match.
func (o *operator) joinChanged(s *stage, h tupleHead, rows []string) bool {
	c, in := &s.cursor, s.target
	if s.seesDelta && (!s.fetchesByRow() || !c.matched) {
		d, k := &in.delta[s.path.sign], s.targetKey
		// find returns 1-based positions, so that 0 can mean that there is no further change.
		for at := d.find(in, h.hash(), k, o.value, c.lastChange); at > 0; at = d.find(in, h.hash(), k, o.value, at) {
			if s.fetchesByRow() && entryHash(d.changes[at-1].row) != uint32(h.target) {
				continue
			}
			if o.budget <= 0 {
				return false
			}
			c.lastChange, c.matched = at, true
			o.forward(s.next, rows, d.changes[at-1].row, h.count*d.changes[at-1].count)
		}
	}
	if s.outer && !c.matched && o.seesPadding(s, h) {
		o.forward(s.next, rows, "", h.count)
	}
	return true
}

// seesPadding reports whether an outer stage that has found no row for the key o.value pads the tuple with NULLs. A
// stage that does not see the delta finds only rows that exist both before and after the round. Padding counts as such
// a row only if the round neither retracts nor inserts a row with the key.
func (o *operator) seesPadding(s *stage, h tupleHead) bool {
	if s.seesDelta {
		return true
	}
	in, hash := s.target, h.hash()
	return !in.isChanged(retraction, hash, o.value) && !in.isChanged(insertion, hash, o.value) &&
		in.transient.find(in, hash, in.key, o.value, 0) == 0
}

// emit emits complete tuples, and returns how many it has finished.
func (o *operator) emit(s *stage, heads []tupleHead, rows []string) (done int) {
	c, r := &s.cursor, &o.result
	for done < len(heads) && o.budget > 0 {
		o.budget--
		next, changes := s.path.sign, heads[done].count
		if s.path.kind&ofTransients != 0 {
			next, changes = [...]sign{insertion, retraction}[c.emitted], 2
		}
		if o.traces.Any() {
			o.noteCandidates(s.path, next, rows[done*s.width:])
		}
		r.add(o.inputs, s.path, next, rows[done*s.width:])
		for _, p := range o.pairs {
			p.note(s.path, rows[done*s.width:])
		}
		c.emitted++
		if c.emitted == changes {
			c.emitted = 0
			done++
		}
		if r.all.N == column.BatchRows {
			r.flush()
			if o.ctx.Task.Full() {
				o.budget = 0
			}
		}
	}
	return done
}
