package workpool

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Waking a sleeping process costs more than the task of a small job: threads and goroutines start, and the caches are cold. So all
// timers for the same millisecond share one timer of the clock.

const (
	// sameTick is how far apart, in nanoseconds, two deadlines for one processing time may be. Beyond it, the clock was set in between.
	sameTick = int64(2 * time.Millisecond)
	// firstGroup is how many timers fire before the tasks that they have scheduled get to run. A task that has nothing to do with
	// these timers thus finds a short queue.
	firstGroup = 8
	// lateTick is from how many nanoseconds after the deadline each group doubles, so that a busy pool does not delay timers for long.
	lateTick = int64(2 * time.Millisecond)
)

// ticks are the pending timers of a pool, by processing time.
type ticks struct {
	mu     sync.Mutex // guards byTime, and the ticks in it
	byTime map[flow.Time]*tick
}

type tick struct {
	deadline int64 // in Clock.Nanos
	timers   []*timer
}

// timer implements timeservice.Alarm. Its function is nil once it has fired or was stopped.
type timer struct{ f atomic.Pointer[func()] }

func (t *timer) Stop() bool { return t.f.Swap(nil) != nil }

// At calls f once, on any goroutine, at processing time t. It ignores later changes of the machine's clock. f must not block.
func (p *Pool) At(t flow.Time, f func()) timeservice.Alarm {
	wait := time.Duration(max(0, t-p.clock.Now())) * time.Millisecond
	deadline, added := p.clock.Nanos()+int64(wait), new(timer)
	added.f.Store(&f)
	p.ticks.mu.Lock()
	defer p.ticks.mu.Unlock()
	if k := p.ticks.byTime[t]; k != nil && max(k.deadline-deadline, deadline-k.deadline) < sameTick {
		k.timers = append(k.timers, added)
		return added
	}
	k := &tick{deadline, []*timer{added}}
	p.ticks.byTime[t] = k
	p.clock.AfterFunc(wait, func() { p.fire(p.ticks.take(t, k), deadline, firstGroup, 0) })
	return added
}

// take returns the timers of k, which gets no more.
func (all *ticks) take(t flow.Time, k *tick) []*timer {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byTime[t] == k {
		delete(all.byTime, t)
	}
	return k.timers
}

// fire calls a group of timers, and leaves the rest to a task of a worker.
func (p *Pool) fire(timers []*timer, deadline int64, group, worker int) {
	for _, t := range timers[:min(group, len(timers))] {
		if f := t.f.Swap(nil); f != nil {
			(*f)()
		}
	}
	if len(timers) <= group {
		return
	}
	p.Worker(worker).Schedule(func() {
		next := group
		if p.clock.Nanos()-deadline > lateTick {
			next = 2 * group
		}
		p.fire(timers[group:], deadline, next, worker+1)
	})
}
