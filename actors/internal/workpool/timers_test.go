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
	spent  atomic.Int64 // nanoseconds of work, which takes no time in a bubble
}

func (c *virtualClock) Now() flow.Time {
	return flow.Duration(time.Since(c.start)) + flow.Time(c.ahead.Load())
}
func (c *virtualClock) Nanos() int64 { return int64(time.Since(c.start)) + c.spent.Load() }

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

func oneWorker(clock *virtualClock) *Pool {
	pool := New(clock, 1)
	pool.workers = pool.workers[:1]
	pool.idle.Store(1)
	return pool
}

func TestManyTimersDoNotDelayOtherTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := oneWorker(&virtualClock{start: time.Now()})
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

// Each group of timers waits for less than lateTick, but the waits add up.
func TestBusyPoolDoesNotDelayManyTimers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := &virtualClock{start: time.Now()}
		pool, delay := oneWorker(clock), make(chan time.Duration)
		const timers = 1000
		fired := 0
		var work func()
		work = func() {
			if spent := clock.spent.Add(lateTick / 2); fired == timers {
				delay <- time.Duration(spent)
				return
			}
			pool.Worker(0).Schedule(work)
		}
		for range timers {
			pool.At(10, func() {
				if fired++; fired == firstGroup+1 { // the first that fires on the worker
					pool.Worker(0).Schedule(work)
				}
			})
		}
		if got := <-delay; got > 12*time.Millisecond {
			t.Errorf("the last timer is %v late", got)
		}
	})
}

func TestWorkerKeepsItsShareAmongManyGoroutines(t *testing.T) {
	for others, want := range map[time.Duration]int{100 * time.Microsecond: 500, 5 * time.Millisecond: 10, time.Second: 10} {
		synctest.Test(t, func(t *testing.T) {
			clock, yields := &virtualClock{start: time.Now()}, 0
			pool := oneWorker(clock)
			pool.yield = func() { yields++; clock.spent.Add(int64(others)) }
			w := pool.Worker(0)
			w.Schedule(func() {
				for range 1000 {
					w.Schedule(func() { clock.spent.Add(int64(100 * time.Microsecond)) })
				}
			})
			if synctest.Wait(); yields != want {
				t.Errorf("%d yields of %v in 100 ms of work, want %d", yields, others, want)
			}
		})
	}
}
