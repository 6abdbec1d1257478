package sqlapi

import (
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/node/internal/tables"
)

// holdTime is how long a checkpoint is kept after a read, for the further reads of the same query.
const holdTime = tables.HoldTime

// readHolds keep checkpoints from being deleted while they are read, and for holdTime afterwards. The reads of a checkpoint
// share one hold.
type readHolds struct {
	mu  sync.Mutex // guards all, and their fields
	all map[string]*readHold
}

type readHold struct {
	release func()
	readers int
	until   time.Time // holdTime after the end of the last read
}

// use holds a checkpoint for a read, which must call done. It calls hold unless the checkpoint is held already.
func (l *readHolds) use(location string, hold func() (release func(), _ error)) (done func(), _ error) {
	h := l.join(location, nil)
	if h == nil {
		release, err := hold() // it may wait
		if err != nil {
			return nil, err
		}
		h = l.join(location, release)
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		h.readers, h.until = h.readers-1, time.Now().Add(holdTime)
	}, nil
}

// join adds a reader to the hold of a checkpoint. If there is none, it makes one of release, or returns nil without that.
func (l *readHolds) join(location string, release func()) *readHold {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.all[location]
	switch {
	case h == nil && release == nil:
		return nil
	case h == nil:
		h = &readHold{release: release}
		l.all[location] = h
		l.expire(location, h, holdTime)
	case release != nil: // another read was faster
		release()
	}
	h.readers++
	return h
}

// expire ends a hold after a delay, or later if it has been used meanwhile.
func (l *readHolds) expire(location string, h *readHold, delay time.Duration) {
	time.AfterFunc(delay, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		switch left := time.Until(h.until); {
		case l.all[location] != h:
		case h.readers > 0:
			l.expire(location, h, holdTime)
		case left > 0:
			l.expire(location, h, left)
		default:
			h.release()
			delete(l.all, location)
		}
	})
}

// releaseJob ends the holds on those checkpoints of a job that are not being read.
func (l *readHolds) releaseJob(job string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for location, h := range l.all {
		if strings.HasPrefix(location, job+"/") && h.readers == 0 {
			h.release()
			delete(l.all, location)
		}
	}
}
