package actors

import (
	"sync"
	"time"

	"github.com/weirstream/weir/timeservice"
)

// lifetime is the life of one incarnation of an actor. When it ends, its timers are stopped: a pending one would keep the
// subtask's state in memory.
type lifetime struct {
	over chan struct{} // closed at the end

	// mu guards what follows.
	mu     sync.Mutex
	alarms map[int]timeservice.Alarm // those that have not come, nil for one that is being set; all nil when life is over
	number int                       // of the newest
}

func newLifetime() *lifetime {
	return &lifetime{over: make(chan struct{}), alarms: map[int]timeservice.Alarm{}}
}

// end may be called by any goroutine, and again: an actor may be told to restart again while it waits for its children to stop.
func (l *lifetime) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.alarms == nil {
		return
	}
	close(l.over)
	for _, a := range l.alarms {
		if a != nil {
			a.Stop()
		}
	}
	l.alarms = nil
}

// ended reports whether end was called. An actor that is being stopped still gets messages, and must not make children
// then: nobody would stop them, and it would wait for them forever.
func (l *lifetime) ended() bool {
	select {
	case <-l.over:
		return true
	default:
		return false
	}
}

// after calls f on any goroutine when d has passed, unless l is over then.
func (l *lifetime) after(clock timeservice.Clock, d time.Duration, f func()) {
	l.arm(func(f func()) timeservice.Alarm { return clock.AfterFunc(d, f) }, f)
}

// arm is after for the timer that set starts.
func (l *lifetime) arm(set func(func()) timeservice.Alarm, f func()) {
	l.mu.Lock()
	if l.alarms == nil {
		l.mu.Unlock()
		return
	}
	l.number++
	n := l.number
	l.alarms[n] = nil
	l.mu.Unlock()
	a := set(func() {
		l.mu.Lock()
		delete(l.alarms, n)
		ended := l.alarms == nil
		l.mu.Unlock()
		if !ended {
			f()
		}
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, waits := l.alarms[n]; waits {
		l.alarms[n] = a
	} else if l.alarms == nil {
		a.Stop()
	}
}

// unless is f, but nothing once l is over: a message that was sent before a restart reaches the next incarnation.
func (l *lifetime) unless(f func()) func() {
	return func() {
		select {
		case <-l.over:
		default:
			f()
		}
	}
}
