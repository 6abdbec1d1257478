package multijoin

import "github.com/weirstream/weir/sql/column"

// This file has the queues of the stages, and moves tuples into them.

// tuples is a batch of partial results on their way to one stage.
type tuples struct {
	stage int
	rows  []string // stage.width for each tuple
	heads []tupleHead
}

// tupleHead holds the fields of a tuple other than its rows.
type tupleHead struct {
	// target has the hash of the stage's join key in its upper half. For a stageFetch it is a locator.
	target locator
	count  int64 // of equal tuples
}

func (h tupleHead) hash() uint32 { return uint32(h.target >> 32) }

// queue has the tuples that wait for a stage in this subtask.
type queue struct {
	batches []*tuples
	taken   int // tuples of the first batch that are finished
}

// level has the stages of one sign at one position of their paths.
type level struct {
	stages []*stage
	queued int // tuples in their queues
}

func (o *operator) levelOf(s *stage) *level { return &o.levels[s.path.sign][s.level] }

// maxFree is how many batches are kept for reuse, and firstTuples for how many tuples a new one has room.
const maxFree, firstTuples = 64, 32

func (o *operator) newTuples(s *stage) *tuples {
	if len(o.free) == 0 {
		return &tuples{stage: s.number, rows: make([]string, 0, firstTuples*s.width), heads: make([]tupleHead, 0, firstTuples)}
	}
	t := o.free[len(o.free)-1]
	o.free, t.stage = o.free[:len(o.free)-1], s.number
	return t
}

// enqueue takes over a batch from another subtask.
func (o *operator) enqueue(t *tuples) {
	s := o.stages[t.stage]
	s.queue.batches = append(s.queue.batches, t)
	o.levelOf(s).queued += len(t.heads)
}

// finish removes n tuples from the front of a stage's queue. They are all in its first batch.
func (o *operator) finish(s *stage, n int) {
	q := &s.queue
	q.taken += n
	o.levelOf(s).queued -= n
	t := q.batches[0]
	if q.taken < len(t.heads) {
		return
	}
	last := copy(q.batches, q.batches[1:])
	q.batches[last] = nil
	q.batches, q.taken = q.batches[:last], 0
	if len(o.free) < maxFree {
		clear(t.rows)
		t.rows, t.heads = t.rows[:0], t.heads[:0]
		o.free = append(o.free, t)
	}
}

// local returns the batch in this subtask's queue of a stage that takes one more tuple.
func (o *operator) local(s *stage) *tuples {
	q := &s.queue
	o.levelOf(s).queued++
	if n := len(q.batches); n == 0 || len(q.batches[n-1].heads) >= column.BatchRows {
		q.batches = append(q.batches, o.newTuples(s))
	}
	return q.batches[len(q.batches)-1]
}

// remote returns the batch for a stage in the next message to another subtask.
func (o *operator) remote(s *stage, subtask int) *tuples {
	if s.outgoing == nil {
		s.outgoing = make([]*tuples, o.ctx.Parallelism)
	}
	if t := s.outgoing[subtask]; t == nil || len(t.heads) >= column.BatchRows {
		s.outgoing[subtask] = o.newTuples(s)
		m := &o.peers[subtask].next
		m.tuples, o.sent[s.path.sign] = append(m.tuples, s.outgoing[subtask]), true
	}
	return s.outgoing[subtask]
}

// subtaskOf returns the subtask that owns the bucket of a hash.
func (o *operator) subtaskOf(hash uint32) int {
	return int(o.subtaskOfGroup[uint64(hash)*uint64(len(o.subtaskOfGroup))>>32])
}

// send passes a tuple to the stage s, in the subtask that has its target. The tuple has rows, followed by one more if
// the stage is wider.
func (o *operator) send(s *stage, rows []string, more string, head tupleHead) {
	o.budget--
	var t *tuples
	if subtask := o.subtaskOf(head.hash()); subtask == o.ctx.Subtask {
		t = o.local(s)
	} else {
		t = o.remote(s, subtask)
		size := len(more)
		for _, row := range rows {
			size += len(row)
		}
		o.budget -= size / budgetBytes
	}
	t.heads = append(t.heads, head)
	t.rows = append(t.rows, rows...)
	if s.width > len(rows) {
		t.rows = append(t.rows, more)
	}
}

// forward is send for a tuple whose target is its join key for s.
func (o *operator) forward(s *stage, rows []string, more string, count int64) {
	row := more
	if s.slot < 0 {
		row = ""
	} else if s.slot < len(rows) {
		row = rows[s.slot]
	}
	hash := o.ownHash // any subtask can pad a tuple whose key is NULL, and a single one emits all results
	if s.kind == stageEmit && o.ctx.Parallelism > 1 || s.kind != stageEmit && !hasNull(row, s.sourceKey) {
		hash = s.source.format.hash(row, s.sourceKey)
	}
	o.send(s, rows, more, tupleHead{locator(hash) << 32, count})
}
