package database

import (
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	columnar "github.com/weirstream/weir/sql/column"
)

// A follower pauses while this many events or rows, or this many bytes of values, wait for the subtask.
const queueEvents, queueBytes = 8192, 16 << 20

// While changes come more slowly than it reads them, Capture lets them gather, because waking for each would cost more than decoding it.
// The subtask waits for gatherTime or gatherEvents after it has emptied the queue, and the follower of PostgreSQL for gatherTime after it
// has emptied the socket.
const gatherTime, gatherEvents = 4 * time.Millisecond, 1024

// event holds the data of an Event, a gap or a new position. The first two may also carry the position that follows them.
type event struct {
	kind     EventKind // 0 for a gap or a position
	whole    bool      // see Event
	replaces bool      // see Event
	repeats  bool      // see Event
	gone     bool      // see Event
	group    string    // see Event
	row      []*string // the selection's columns. Only Capture has a deleted row in before instead.
	before   []*string
	// batch has several rows of a snapshot, and row then only the key of the last.
	batch *rowBatch
	// undivided marks an event that must not be emitted twice and that no position describes, so a checkpoint waits for the next position.
	undivided bool
	from      *rowOrigin
	previous  *TableSchema
	time      flow.Time
	origin    *Origin
	gap       *connectors.Reject // rows have changed that the log does not list
	at        *logPosition
}

// rowBatch is an Event.Batch with the memory that it takes.
type rowBatch struct {
	rows  *columnar.Batch
	bytes int
}

// rows is the number of records that an event stands for.
func (e *event) rows() int {
	if e.batch == nil {
		return 1
	}
	return e.batch.rows.N
}

// rowOrigin holds the metadata that the rows of one table share.
type rowOrigin struct {
	tableName
	encodings []Encoding
	of        *selection
	schema    *TableSchema // only for Capture
}

// changeQueue carries events from a follower to its subtask, which takes all waiting events at once.
type changeQueue struct {
	wake   func()
	room   chan struct{} // signals that the queue was emptied
	closed chan struct{}

	// mu guards the fields below.
	mu      sync.Mutex
	events  []event
	batched int // the rows of their batches
	bytes   int
	err     error
	gathers bool   // the subtask polls again by itself
	stall   string // why the follower is connecting again
	// warnings are those of cdcprogress.Progress.
	warnings []string
}

func newChangeQueue(wake func()) *changeQueue {
	return &changeQueue{wake: wake, room: make(chan struct{}, 1), closed: make(chan struct{})}
}

// push adds an event, and reports whether the follower should now wait for room.
func (q *changeQueue) push(e event) (full bool) {
	q.mu.Lock()
	n := len(q.events)
	if n > 0 && e.kind == 0 && e.gap == nil {
		q.events[n-1].at = e.at
	} else {
		q.events, q.bytes = append(q.events, e), q.bytes+rowBytes(e.row)+rowBytes(e.before)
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
// are none, gather says that the caller comes back after gatherTime, and need not be woken for a few.
func (q *changeQueue) take(used []event, gather bool) (events []event, _ error) {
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
func (q *changeQueue) setStall(reason string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stall = reason
}

func (q *changeQueue) stalled() string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.stall
}

func (q *changeQueue) setWarnings(warnings []string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.warnings = warnings
}

func (q *changeQueue) warned() []string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.warnings
}

// close ends the queue with the follower's error.
func (q *changeQueue) close(err error) {
	q.mu.Lock()
	q.err = err
	q.mu.Unlock()
	q.wake()
	close(q.closed)
}

func rowBytes(row []*string) (n int) {
	for _, v := range row {
		if v != nil {
			n += len(*v)
		}
	}
	return n
}
