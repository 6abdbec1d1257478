package capture

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/flow"
	columnar "github.com/weirstream/weir/sql/column"
)

// A follower pauses while this many events or rows, or this many bytes of values, wait for the subtask.
const queueEvents, queueBytes = 8192, 16 << 20

// When changes arrive more slowly than they are read, waking a goroutine for each would cost more than decoding it. So
// Capture lets them gather, in two places:
//
//   - After it has emptied the queue, the subtask waits for GatherTime, or until gatherEvents are queued.
//   - After it has emptied the socket, the follower of PostgreSQL waits for GatherTime.
//
// If the job has waves (connectors.Waves), the other sources gather in the queue too, and a PacedConn does the waiting
// at the socket.
const GatherTime, gatherEvents = 4 * time.Millisecond, 1024

// Item is an element of a Queue. It holds the data of an Event, a gap or a new position. A gap reports that rows have
// changed which the log does not list. An event or a gap may also carry, in At, the position that follows it.
type Item struct {
	Kind     EventKind // 0 for a gap or a position
	Whole    bool      // see Event
	Replaces bool      // see Event
	Repeats  bool      // see Event
	Gone     bool      // see Event
	Group    string    // see Event
	Row      []*string // the selection's columns. Only Capture has a deleted row in Before instead.
	Before   []*string
	// batch has several rows of a snapshot, and Row then only the key of the last.
	batch *rowBatch
	// Undivided marks an event that must not be emitted twice and that no position describes, so a checkpoint waits for the next position.
	Undivided bool
	From      *RowOrigin
	Previous  *TableSchema
	Time      flow.Time
	origin    *Origin
	Gap       *connectors.Reject // rows have changed that the log does not list
	Truncated bool               // the Gap is the deletion of all rows
	At        *Position
}

// rowBatch is an Event.Batch with the memory that it takes.
type rowBatch struct {
	rows  *columnar.Batch
	bytes int
}

// rows is the number of records that an event stands for.
func (e *Item) rows() int {
	if e.batch == nil {
		return 1
	}
	return e.batch.rows.N
}

// RowOrigin holds the metadata that the rows of one table share.
type RowOrigin struct {
	QualifiedName
	Encodings  []mysqltype.Encoding
	Of         *Selection
	Definition *TableSchema // only for Capture
}

// Queue carries events from a follower to its subtask, which takes all waiting events at once.
type Queue struct {
	wake   func()
	room   chan struct{} // signals that the queue was emptied
	closed chan struct{}

	// CreatesSlot is set while the follower waits for the server to create its replication slot.
	CreatesSlot atomic.Bool

	// mu guards the fields below.
	mu      sync.Mutex
	events  []Item
	batched int // the rows of their batches
	bytes   int
	err     error
	gathers bool   // the subtask polls again by itself
	stall   string // why the follower is connecting again
	// warnings are those of cdcprogress.Progress.
	warnings []string
}

func newChangeQueue(wake func()) *Queue {
	return &Queue{wake: wake, room: make(chan struct{}, 1), closed: make(chan struct{})}
}

// push adds an item, and reports whether the follower should now wait for room. It never blocks. A mere position is
// attached to the last waiting item, where it replaces any earlier position, so positions do not fill the queue.
//
// push wakes the subtask if the queue was empty. If the subtask is gathering, it does so only for a full queue, for
// gatherEvents items or for a batch.
func (q *Queue) push(e Item) (full bool) {
	q.mu.Lock()
	n := len(q.events)
	if n > 0 && e.Kind == 0 && e.Gap == nil {
		q.events[n-1].At = e.At
	} else {
		q.events, q.bytes = append(q.events, e), q.bytes+RowBytes(e.Row)+RowBytes(e.Before)
	}
	if e.batch != nil {
		q.batched, q.bytes = q.batched+e.rows(), q.bytes+e.batch.bytes
	}
	full = len(q.events)+q.batched >= queueEvents || q.bytes >= queueBytes
	if full && len(q.room) > 0 {
		<-q.room // a signal from before the queue filled up
	}
	wakes := n == 0
	if q.gathers {
		wakes = full || n+1 >= gatherEvents || e.batch != nil
		q.gathers = !wakes
	}
	q.mu.Unlock()
	if wakes {
		q.wake()
	}
	return full
}

// take returns all waiting items, and tells the follower that there is room. used is the result of the previous call,
// whose memory is reused. The error is the one that has ended the follower, and the caller must act on it only when no
// items are returned.
//
// gather promises that, if there are no items, the caller polls again after GatherTime. push then does not wake it for
// just a few.
func (q *Queue) take(used []Item, gather bool) (events []Item, _ error) {
	clear(used)
	q.mu.Lock()
	defer q.mu.Unlock()
	events, q.events, q.bytes, q.batched = q.events, used[:0], 0, 0
	q.gathers = gather && len(events) == 0
	if len(q.room) == 0 {
		q.room <- struct{}{}
	}
	return events, q.err
}

// setStall records why the follower is connecting again, or with "" that it is connected.
func (q *Queue) setStall(reason string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stall = reason
}

func (q *Queue) stalled() string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.stall
}

func (q *Queue) SetWarnings(warnings []string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.warnings = warnings
}

func (q *Queue) Warned() []string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.warnings
}

// close ends the queue with the follower's error.
func (q *Queue) close(err error) {
	q.mu.Lock()
	q.err = err
	q.mu.Unlock()
	q.wake()
	close(q.closed)
}
