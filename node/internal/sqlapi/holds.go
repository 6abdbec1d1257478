package sqlapi

import (
	"strings"
	"sync"
	"time"
)

// holdTime is how long a checkpoint is kept after a scan, for the further reads of the same query.
const holdTime = 10 * time.Second

// lingeringHolds keep checkpoints from being deleted after their reads have ended. Each checkpoint has one, however many
// queries read it.
type lingeringHolds struct {
	mu  sync.Mutex // guards all
	all map[string]*lingeringHold
}

type lingeringHold struct {
	release func()
	expiry  *time.Timer
}

// keep calls release after holdTime, or when a later hold on the same checkpoint replaces it.
func (l *lingeringHolds) keep(location string, release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all == nil {
		l.all = map[string]*lingeringHold{}
	}
	l.drop(location)
	h := &lingeringHold{release: release}
	l.all[location] = h
	h.expiry = time.AfterFunc(holdTime, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.all[location] == h {
			l.drop(location)
		}
	})
}

func (l *lingeringHolds) drop(location string) {
	if h := l.all[location]; h != nil {
		h.expiry.Stop()
		h.release()
		delete(l.all, location)
	}
}

// releaseJob ends the holds on the checkpoints of a job.
func (l *lingeringHolds) releaseJob(job string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for location := range l.all {
		if strings.HasPrefix(location, job+"/") {
			l.drop(location)
		}
	}
}
