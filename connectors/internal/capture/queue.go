package capture

import (
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/flow"
	columnar "github.com/weirstream/weir/sql/column"
)

// A follower pauses while this many events or rows, or this many bytes of values, wait for the subtask.
const queueEvents, queueBytes = 8192, 16 << 20

// While changes come more slowly than it reads them, Capture lets them gather, because waking for each would cost more than decoding it.
// The subtask waits for GatherTime or gatherEvents after it has emptied the queue, and the follower of PostgreSQL for GatherTime after it
// has emptied the socket. With waves, all sources gather in the queue, and a PacedConn does the waiting at the socket.
const GatherTime, gatherEvents = 4 * time.Millisecond, 1024

// Item holds the data of an Event, a gap or a new position. The first two may also carry the position that follows them.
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

// push adds an event, and reports whether the follower should now wait for room.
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

// take returns the waiting events, and reuses the memory of used. The error applies once there are no more events. If there
// are none, gather says that the caller comes back after GatherTime, and need not be woken for a few.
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
