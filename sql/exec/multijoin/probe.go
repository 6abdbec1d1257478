package multijoin

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
)

// This file runs the stages. Each call works on the first batch of a stage's queue, until that is finished or the step's
// budget is used up. State does not change meanwhile, so a stage can pause anywhere in the bucket of a hot key.

// cursor is how far a stage has come with the first tuple of its queue.
type cursor struct {
	active  bool
	entries string // the rest of the current page
	// number is the current page, and last the last one to read.
	number, last uint32
	matched      bool      // a row has been found
	change       int32     // the last result of delta.find
	locators     []locator // of a stageIndex: the rest of the current page
	emitted      int64     // of a stageEmit: copies of the tuple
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

// probeGroup is for how many tuples the buckets are looked up in a row, so that their cache misses overlap.
const probeGroup = 32

// probe runs a stage that reads state, and returns how many tuples it has finished.
func (o *operator) probe(s *stage, heads []tupleHead, rows []string) (done int) {
	table := s.target.rows
	if s.kind == stageIndex {
		table = s.index.locators
	}
	if !s.cursor.active {
		table.readAhead(len(heads), func(i int) uint32 { return heads[i].hash() })
	}
	var found [probeGroup]page
	for done < len(heads) && o.budget > 0 {
		group := heads[done:min(done+probeGroup, len(heads))]
		for i, h := range group {
			found[i] = table.read(h.hash(), 0)
		}
		for i := range group {
			if found[i].entries != "" {
				o.touched += found[i].entries[0]
			}
		}
		for i, h := range group {
			if !o.probeTuple(s, h, rows[done*s.width:][:s.width], &found[i]) {
				return done
			}
			done++
		}
		o.trim(len(group))
	}
	return done
}

// probeTuple sends the results of one tuple on, and reports whether it got through all. bucket is page 0 at its target.
func (o *operator) probeTuple(s *stage, h tupleHead, rows []string, bucket *page) bool {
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
	c := &s.cursor
	if !c.active {
		c.active, c.entries, c.number, c.last, c.matched, c.change = true, bucket.entries, 0, bucket.pages, false, 0
		if s.kind == stageFetch && !s.target.Unique && bucket.pages > 0 { // the locator names one page
			c.last = pageOf(uint32(h.target), bucket.pages)
			c.number = c.last - 1
		}
	}
	if s.kind == stageIndex {
		c.active = !o.sendLocators(s, h, rows)
	} else {
		o.value = s.source.format.value(o.value, rows[s.slot], s.sourceKey)
		c.active = !o.joinUnchanged(s, h, rows) || !o.joinChanged(s, h, rows)
	}
	return !c.active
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
	}
	return true
}

// joinUnchanged extends a tuple by each stored row that has the key o.value, and reports whether it got through all.
func (o *operator) joinUnchanged(s *stage, h tupleHead, rows []string) bool {
	c, in := &s.cursor, s.target
	byRowHash := s.kind == stageFetch && !in.Unique
	for o.turnPage(c, in.rows, h.hash()) {
		if o.budget <= 0 {
			return false
		}
		row, count, rest := in.rows.next(c.entries)
		c.entries = rest
		if in.format.matches(row, s.targetKey, o.value) && (!byRowHash || entryHash(row) == uint32(h.target)) {
			c.matched = true
			o.forward(s.next, rows, row, h.count*count)
		}
	}
	return true
}

// joinChanged continues joinUnchanged with the rows that the round changes, and pads a tuple without a match.
func (o *operator) joinChanged(s *stage, h tupleHead, rows []string) bool {
	c, in := &s.cursor, s.target
	if s.seesDelta {
		d := &in.delta[s.path.sign]
		for at := d.find(in, h.hash(), o.value, c.change); at > 0; at = d.find(in, h.hash(), o.value, at) {
			if o.budget <= 0 {
				return false
			}
			c.change, c.matched = at, true
			o.forward(s.next, rows, d.changes[at-1].row, h.count*d.changes[at-1].count)
		}
	}
	// A stage that does not see the delta finds only what is the same before and after the round. That includes padding.
	if s.outer && !c.matched && (s.seesDelta || !in.isChanged(retraction, h.hash(), o.value) && !in.isChanged(insertion, h.hash(), o.value)) {
		o.forward(s.next, rows, "", h.count)
	}
	return true
}

// emit emits complete tuples, and returns how many it has finished.
func (o *operator) emit(s *stage, heads []tupleHead, rows []string) (done int) {
	c, r := &s.cursor, &o.result
	for done < len(heads) && o.budget > 0 {
		o.budget--
		r.add(o.inputs, s.path, rows[done*s.width:])
		c.emitted++
		if c.emitted == heads[done].count {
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
