package multijoin

import (
	"errors"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// message is what one subtask sends to another in one step of a round. The receiver takes over its memory.
type message struct {
	from int
	status
	tuples  []*tuples
	moves   []move
	updates []indexUpdate // only in the last step
	traces  []traceNews
}

// status is the part of a message that is the same for all receivers. Each derives the next step from all of them.
type status struct {
	// By sign: whether the sender has tuples left or has just sent some, and its highest level with too many of them.
	busy      [2]bool
	congested [2]int
	// moving says that the sender has just sent moves, or has rows left to release.
	moving bool
	// inheriting says that the sender has read rows of the predecessor for the next round.
	inheriting bool
	// waiting has the sides at which the sender may have waiting rows: when the round began, or in the last step.
	waiting sideSet
	// stop is where the sender's input stood when it began the round.
	stop inputStop
	// workNanos is how long the sender has worked on the round, or waited for its outputs.
	workNanos int64
	// taken is how many rows the sender has brought into the round.
	taken int
}

// inputStop says why a subtask gets no more input. It is zero while input may come.
type inputStop struct {
	barrier flow.CheckpointID
	ended   bool
}

// merge combines the status of another subtask with s.
func (s *status) merge(other *status) {
	for i := range s.busy {
		s.busy[i], s.congested[i] = s.busy[i] || other.busy[i], max(s.congested[i], other.congested[i])
	}
	if s.stop.barrier != other.stop.barrier {
		s.stop.barrier = 0
	}
	s.stop.ended, s.workNanos = s.stop.ended && other.stop.ended, max(s.workNanos, other.workNanos)
	s.taken, s.moving, s.waiting = max(s.taken, other.taken), s.moving || other.moving, s.waiting|other.waiting
	s.inheriting = s.inheriting || other.inheriting
}

// indexUpdate adds a locator to a bucket of an index, or removes it.
type indexUpdate struct {
	locator locator
	hash    uint32
	index   uint16
	sign    sign
}

// Feedback describes the feedback edge of a join with so many inputs, which carries its messages.
func Feedback(inputs int) *jobgraph.Feedback {
	c := messageCodec{}
	record := jobgraph.Record{Batches: codec.BatchOf[message](c), Format: c.Fingerprint()}
	return &jobgraph.Feedback{Input: inputs, Record: record, Streaming: true}
}

// messageCodec is the flow.Codec of messages between nodes. No checkpoint contains them.
type messageCodec struct{}

// Fingerprint implements flow.Codec. It is part of the fingerprint of released jobs, and all nodes of a job have the same build, so it
// does not change with the encoding.
func (messageCodec) Fingerprint() string { return "multijoin1" }

// ReadsCopies implements codec.Copier.
func (messageCodec) ReadsCopies() {}

func appendInts(buf []byte, all ...int64) []byte {
	for _, v := range all {
		buf = rowdata.AppendInt(buf, v)
	}
	return buf
}

func bit(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// Append implements flow.Codec.
func (messageCodec) Append(buf []byte, m *message) ([]byte, error) {
	buf = appendInts(buf, int64(m.from), int64(m.stop.barrier), bit(m.stop.ended), m.workNanos, int64(m.taken))
	buf = appendInts(buf, bit(m.moving), int64(m.waiting), bit(m.inheriting))
	for s := range m.busy {
		buf = appendInts(buf, bit(m.busy[s]), int64(m.congested[s]))
	}
	buf = appendInts(buf, int64(len(m.tuples)))
	for _, t := range m.tuples {
		buf = appendInts(buf, int64(t.stage), int64(len(t.heads)))
		for _, h := range t.heads {
			buf = appendInts(buf, int64(h.target), h.count)
		}
		buf = appendInts(buf, int64(len(t.rows)))
		for _, row := range t.rows {
			buf = rowdata.AppendText(buf, row)
		}
	}
	buf = appendInts(buf, int64(len(m.moves)))
	for _, v := range m.moves {
		buf = appendInts(buf, int64(v.origin)<<16|int64(v.kind)<<8|int64(v.side), int64(v.hash), v.count, int64(v.arrival))
		buf = rowdata.AppendText(buf, v.row)
	}
	buf = appendInts(buf, int64(len(m.updates)))
	for _, u := range m.updates {
		buf = appendInts(buf, int64(u.locator), int64(u.hash), int64(u.index)<<1|int64(u.sign))
	}
	return appendTraceNews(buf, m.traces), nil
}

var errDamagedMessage = errors.New("a message between the subtasks of a multi-way join is damaged")

// Read implements flow.Codec.
func (messageCodec) Read(buf []byte, m *message) ([]byte, error) {
	d, memory := rowdata.Decoder{Buf: buf}, arena{make([]byte, 0, min(len(buf), arenaChunk))}
	*m = message{from: int(d.Int())}
	m.stop, m.workNanos, m.taken = inputStop{flow.CheckpointID(d.Int()), d.Int() != 0}, d.Int(), int(d.Int())
	m.moving, m.waiting, m.inheriting = d.Int() != 0, sideSet(d.Int()), d.Int() != 0
	for s := range m.busy {
		m.busy[s], m.congested[s] = d.Int() != 0, int(d.Int())
	}
	for n := d.Count(); n > 0 && !d.Damaged; n-- {
		t := &tuples{stage: int(d.Int())}
		t.heads = make([]tupleHead, d.Count())
		for i := range t.heads {
			t.heads[i] = tupleHead{locator(d.Int()), d.Int()}
		}
		t.rows = make([]string, d.Count())
		for i := range t.rows {
			t.rows[i] = memory.add(d.Bytes())
		}
		m.tuples = append(m.tuples, t)
	}
	m.moves = make([]move, d.Count())
	for i := range m.moves {
		tag, hash, count, arrival := d.Int(), d.Int(), d.Int(), flow.Time(d.Int())
		m.moves[i] = move{memory.add(d.Bytes()), count, uint32(hash), uint8(tag), moveKind(tag >> 8), origin(tag >> 16), arrival}
	}
	m.updates = make([]indexUpdate, d.Count())
	for i := range m.updates {
		l, hash, kind := d.Int(), d.Int(), d.Int()
		m.updates[i] = indexUpdate{locator(l), uint32(hash), uint16(kind >> 1), sign(kind & 1)}
	}
	m.traces = readTraceNews(&d)
	if d.Damaged {
		return buf, errDamagedMessage
	}
	return d.Buf, nil
}
