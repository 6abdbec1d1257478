package workpool

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// virtualClock is the clock of a synctest bubble. It counts its long timers, which leaves out the watchdogs.
type virtualClock struct {
	start  time.Time
	ahead  atomic.Int64
	timers int
}

func (c *virtualClock) Now() flow.Time {
	return flow.Duration(time.Since(c.start)) + flow.Time(c.ahead.Load())
}
func (c *virtualClock) Nanos() int64 { return int64(time.Since(c.start)) }

func (c *virtualClock) AfterFunc(d time.Duration, f func()) timeservice.Alarm {
	if d > blockedAfter {
		c.timers++
	}
	return time.AfterFunc(d, f)
}

func TestTimersShareAWakeUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := &virtualClock{start: time.Now()}
		pool := New(clock, 1)
		var fired [10 * firstGroup]atomic.Int64
		var last timeservice.Alarm
		for i := range fired {
			last = pool.At(500, func() { fired[i].Add(int64(clock.Now())) })
			if i%2 == 0 && !last.Stop() {
				t.Errorf("timer %d cannot be stopped", i)
			}
			wait.Elapse(time.Millisecond) // each timer is set at another time
		}
		wait.Elapse(time.Second) // past their time
		for i := range fired {
			if got, want := fired[i].Load(), int64(i%2*500); got != want {
				t.Errorf("timer %d has fired at %d, want %d", i, got, want)
			}
		}
		if stopped := last.Stop(); stopped || clock.timers != 1 || len(pool.ticks.byTime) > 0 {
			t.Errorf("%d timers of the clock, %d ticks left; stopped after firing: %v", clock.timers, len(pool.ticks.byTime), stopped)
		}
	})
}

func TestTimerAfterTheClockWasSetForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := &virtualClock{start: time.Now()}
		pool, fired := New(clock, 1), make(chan flow.Time, 2)
		pool.At(5000, func() { fired <- clock.Now() })
		clock.ahead.Store(4000)
		pool.At(5000, func() { fired <- clock.Now() })
		if first, second := <-fired, <-fired; first != 5000 || second != 9000 {
			t.Errorf("the timers have fired at %d and %d", first, second)
		}
	})
}

func TestManyTimersDoNotDelayOtherTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := New(&virtualClock{start: time.Now()}, 1)
		pool.workers = pool.workers[:1]
		pool.idle.Store(1)
		const timers, other = 1000, -1
		w, ran := pool.Worker(0), make(chan int, timers+1)
		for i := range timers {
			pool.At(10, func() {
				w.Schedule(func() {
					if ran <- i; i == timers/2 {
						w.Schedule(func() { ran <- other })
					}
				})
			})
		}
		var order []int
		for range timers + 1 {
			order = append(order, <-ran)
		}
		if waited := slices.Index(order, other) - timers/2; waited > firstGroup {
			t.Errorf("a task has waited for %d others", waited)
		}
	})
}
