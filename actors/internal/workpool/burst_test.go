package workpool

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// afterPause runs a test with a pool that has had no task for a while.
func afterPause(t *testing.T, test func(*Pool, *virtualClock)) {
	synctest.Test(t, func(*testing.T) {
		clock := &virtualClock{start: time.Now()}
		wait.Elapse(time.Second) // the pause
		test(New(clock, 1), clock)
		wait.Elapse(time.Second) // the last timers fire
	})
}

// workersStarted counts the goroutines that the workers have had.
func workersStarted(p *Pool) (n int) {
	for _, w := range p.workers {
		w.mu.Lock()
		n += w.generation
		w.mu.Unlock()
	}
	return n
}

func TestBurstTakesOneTimerAndNoWorker(t *testing.T) {
	afterPause(t, func(pool *Pool, clock *virtualClock) {
		var ran atomic.Int32
		for range 3 {
			for i := range 20 {
				join(pool, i, "job").ScheduleInBurst(func() { join(pool, i+1, "job").ScheduleInBurst(func() { ran.Add(1) }) })
			}
			wait.Elapse(2 * BurstTime) // the time between waves
		}
		if n := workersStarted(pool); ran.Load() != 60 || n != 0 || clock.timers != 3 {
			t.Errorf("%d tasks have taken %d workers and %d timers", ran.Load(), n, clock.timers)
		}
	})
}

func TestBurstDelaysTasksOnlyForItsTime(t *testing.T) {
	for name, first := range map[string]func(){
		"blocks": func() { wait.Elapse(10 * BurstTime) }, // longer than the burst
		"exits":  runtime.Goexit,
	} {
		afterPause(t, func(pool *Pool, _ *virtualClock) {
			w, began, delay := join(pool, 0, "job"), time.Now(), make(chan time.Duration)
			report := func() { delay <- time.Since(began) }
			w.ScheduleInBurst(first)
			w.ScheduleInBurst(report)
			w.Schedule(report)
			if urgent, other := <-delay, <-delay; urgent != 0 || other != BurstTime {
				t.Errorf("after a task that %s, an urgent one has waited for %v, and another for %v", name, urgent, other)
			}
		})
	}
}

func TestLongWorkLeavesItsBurst(t *testing.T) {
	afterPause(t, func(pool *Pool, clock *virtualClock) {
		inBurst := make(chan bool, 100)
		var work func()
		work = func() {
			inBurst <- pool.bursts.current.Load() != nil
			clock.spent.Add(int64(BurstTime / 2))
			if len(inBurst) < cap(inBurst) {
				join(pool, 0, "job").ScheduleInBurst(work)
			}
		}
		join(pool, 0, "job").ScheduleInBurst(work)
		synctest.Wait()
		for i := range cap(inBurst) {
			if got := <-inBurst; got != (i < 2) {
				t.Errorf("task %d has run in a burst: %v", i, got)
			}
		}
	})
}

func TestNoTaskIsLostWhenABurstEnds(t *testing.T) {
	for range 100 {
		pool := New(timeservice.Wall{}, 1)
		pool.bursts.offeredAt.Store(-burstPause)
		var done sync.WaitGroup
		done.Add(100)
		for i := range 100 {
			go join(pool, i, "job").ScheduleInBurst(done.Done)
		}
		if b := pool.burst(pool.clock.Nanos()); b != nil {
			b.end()
		}
		done.Wait()
		wait.Until(t, "all workers are idle", pool.allIdle)
	}
}
