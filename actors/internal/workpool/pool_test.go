package workpool

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// Every task runs once, whether another goroutine or another task schedules it.
func TestEveryTaskRunsOnce(t *testing.T) {
	pool := New(timeservice.Wall{}, 1)
	const posters, each = 8, 2000
	var done sync.WaitGroup
	var ran [posters * each]atomic.Int32
	done.Add(2 * posters * each)
	for p := range posters {
		go func() {
			for i := range each {
				at, again := p*each+i, pool.Worker(p+i%3+1)
				pool.Worker(p + i%2).Schedule(func() {
					ran[at].Add(1)
					again.Schedule(func() { ran[at].Add(1); done.Done() })
					done.Done()
				})
			}
		}()
	}
	done.Wait()
	for i := range ran {
		if n := ran[i].Load(); n != 2 {
			t.Fatalf("task %d ran %d times of 2", i, n)
		}
	}
	wait.Until(t, "all workers are idle", func() bool { return pool.idle.Load() == int32(len(pool.workers)) })
}

// Queued tasks run even if a blocked task occupies every worker.
func TestBlockedWorkers(t *testing.T) {
	pool := New(timeservice.Wall{}, 1)
	release, began := make(chan struct{}), make(chan struct{})
	for range 3 { // three times as many as there are workers
		for i := range pool.workers {
			pool.Worker(i).Schedule(func() { began <- struct{}{}; <-release })
		}
		for range pool.workers {
			<-began
		}
	}
	ran := make(chan struct{})
	pool.Worker(0).Schedule(func() { ran <- struct{}{} })
	<-ran
	close(release)
	pool.Worker(0).Schedule(func() { ran <- struct{}{} })
	<-ran
}

// A task may call runtime.Goexit.
func TestGoexit(t *testing.T) {
	pool := New(timeservice.Wall{}, 1)
	ran := make(chan struct{})
	for i := range pool.workers {
		pool.Worker(i).Schedule(runtime.Goexit)
		pool.Worker(i).Schedule(func() { ran <- struct{}{} })
	}
	for range pool.workers {
		<-ran
	}
}

// While the other workers are busy, one worker's tasks run in order.
func TestOrderOfOneWorker(t *testing.T) {
	pool := New(timeservice.Wall{}, 1)
	busy, release := make(chan struct{}), make(chan struct{})
	for i := range pool.workers[1:] {
		pool.Worker(i + 1).Schedule(func() { busy <- struct{}{}; <-release })
		<-busy
	}
	ran := make(chan int, 100)
	for n := range 100 {
		pool.Worker(0).Schedule(func() { ran <- n })
	}
	for n := range 100 {
		if got := <-ran; got != n {
			t.Fatalf("task %d ran as number %d", got, n)
		}
	}
	close(release)
}
