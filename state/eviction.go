package state

import "math"

// A hand goes round the shards of a table. It writes the unsaved rows of one to the disk, and then takes all its rows out of memory.

const (
	// evictedBytes is about how much is written between two calls of operators, while there is time: a millisecond or two.
	evictedBytes = 128 << 10
	// evictedRowCost is what the work for a row counts as, in bytes, besides its own.
	evictedRowCost = 16
)

// makeRoom evicts whole shards while memory is short. Pointers to rows are not valid any more.
func (c *coldRows) makeRoom() {
	c.measureIfDue()
	for range c.shards {
		if c.pinned || !c.short() || !c.aim() {
			return
		}
		c.evict()
	}
}

// evictAhead does a piece of the work of makeRoom before memory is short, so that a large shard causes no long pause. It reports
// whether that was due.
func (c *coldRows) evictAhead() bool {
	const (
		slackShare  = 32 // of the room
		copiesShare = 4  // of the room: for the rows that are copied while a snapshot is written
		pace        = 4  // so many times as fast as rows come they are written
	)
	room, own, before := c.budget.room(), c.reading.Memory, c.rowsSeen
	if c.rowsSeen = math.MaxInt; c.pinned || !c.budget.above(room-room/(pace-1), own) {
		return false
	}
	c.rowsSeen = c.keys.Len()
	rowBytes, largest := own/int64(max(c.rowsSeen, 1)), c.largestShard()
	slack := max(room/slackShare, int64(c.keys.rowsOf(largest))*rowBytes/(pace-1)) // what comes while that shard is written
	if c.squeezed {
		slack = max(slack, room/copiesShare)
	}
	if !c.budget.above(room-slack, own) {
		return false
	}
	if c.cursor == 0 && 2*c.keys.rowsOf(largest) > c.rowsSeen { // the others would free too little
		c.hand = largest
	}
	if !c.aim() {
		return false
	}
	if c.cursor = c.writeBack(c.cursor, max(evictedBytes, pace*max(c.rowsSeen-before, 0)*int(rowBytes+evictedRowCost))); c.cursor == none {
		c.evict()
	}
	return true
}

func (c *coldRows) largestShard() (largest int) {
	for i := range c.shards {
		if c.keys.rowsOf(i) > c.keys.rowsOf(largest) {
			largest = i
		}
	}
	return largest
}

// aim moves the hand to a shard that has anything, if there is one.
func (c *coldRows) aim() bool {
	for range c.shards {
		if c.keys.rowsOf(c.hand) > 0 && (c.hand != c.huge || c.reading.Lookups >= c.until) {
			return true
		}
		c.hand, c.cursor = (c.hand+1)%c.shards, 0
	}
	return false
}

func (c *coldRows) evict() {
	c.squeezed = c.snapshotted || c.Periodic
	c.writeBack(0, math.MaxInt)
	if d, ok := c.disk.(EvictionDisk); ok {
		d.Evicted()
	}
	c.rows.drop(c.hand)
	c.spilled, c.mirrored, c.hand, c.cursor = true, true, (c.hand+1)%c.shards, 0
	c.measure()
}

// writeBack writes about size bytes of the unsaved rows at the hand, from a row on. It returns the row to go on with, or none.
func (c *coldRows) writeBack(from uint32, size int) (next uint32) {
	s, shard := c.keys, c.hand
	t, encode := &s.shards[shard], c.rows.encoder(shard, from == 0)
	for r := from; r < t.rows.end; r++ {
		if size <= 0 {
			return r
		}
		if !t.rows.live.has(r) || !t.unsaved(r) {
			continue
		}
		k := s.key(shard, r, s.scratch)
		c.key = s.keyOn(c.key, s.keys.hash(k), k)
		value, ok, err := encode(c.value[:0], shard, r)
		if mustDisk(err); ok {
			mustDisk(c.disk.Put(c.key, value))
		} else {
			c.forget()
		}
		if t.clean(r); c.saving != nil {
			c.saving.written.set(uint32(shard))
		}
		c.value, c.mirrored, size = value, true, size-len(c.key)-len(value)-evictedRowCost
	}
	return none
}

// forget deletes c.key on the disk, and reports whether it was there.
func (c *coldRows) forget() bool {
	ok, err := c.disk.Get(c.key, func([]byte) error { return nil })
	if err == nil && ok {
		err = c.disk.Delete(c.key)
	}
	mustDisk(err)
	return ok
}

// dropDisk deletes all that the table has on the disk.
func (c *coldRows) dropDisk() {
	if c.mirrored {
		mustDisk(c.disk.Drop(c.prefix, c.end))
	}
	c.spilled, c.mirrored, c.saving, c.cursor = false, false, nil, 0
}
