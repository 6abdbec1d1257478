package database

import (
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// A follower pauses while this many events, or this many bytes of values, wait for the subtask.
const queueEvents, queueBytes = 8192, 16 << 20

// event is a row, a gap or a new position. A row or a gap may also carry the position that follows it.
type event struct {
	row  []*string // the follower's columns
	from *rowOrigin
	time flow.Time
	kind rowKind
	gap  *connectors.Reject // rows have changed that the log does not list
	at   *logPosition
}

// rowKind says what has happened to a row.
type rowKind uint8

const (
	rowInserted rowKind = iota
	rowUpdated
	rowDeleted
	rowCopied // by a snapshot
)

// rowOrigin holds the metadata that the rows of one table share.
type rowOrigin struct {
	tableName
	encodings []Encoding
}

// changeQueue carries events from a follower to its subtask, which takes all waiting events at once.
type changeQueue struct {
	wake   func()
	room   chan struct{} // signals that the queue was emptied
	closed chan struct{}

	// mu guards the fields below.
	mu     sync.Mutex
	events []event
	bytes  int
	err    error
}

func newChangeQueue(wake func()) *changeQueue {
	return &changeQueue{wake: wake, room: make(chan struct{}, 1), closed: make(chan struct{})}
}

// push adds an event, and reports whether the follower should now wait for room.
func (q *changeQueue) push(e event) (full bool) {
	q.mu.Lock()
	n := len(q.events)
	if n > 0 && e.row == nil && e.gap == nil {
		q.events[n-1].at = e.at
	} else {
		q.events, q.bytes = append(q.events, e), q.bytes+rowBytes(e.row)
	}
	if full = len(q.events) >= queueEvents || q.bytes >= queueBytes; full && len(q.room) > 0 {
		<-q.room // a signal from before the queue filled up
	}
	q.mu.Unlock()
	if n == 0 {
		q.wake()
	}
	return full
}

// take returns the waiting events, and reuses the memory of used. The error applies once there are no more events.
func (q *changeQueue) take(used []event) (events []event, _ error) {
	clear(used)
	q.mu.Lock()
	defer q.mu.Unlock()
	events, q.events, q.bytes = q.events, used[:0], 0
	if len(q.room) == 0 {
		q.room <- struct{}{}
	}
	return events, q.err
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
